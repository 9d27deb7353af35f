package compose

import (
	"cmp"
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
)

// describeProgram sets the command of a service. A command without an entry point in the file is either a program, or
// the arguments of the entry point of the image, which is not known (compose-spec, 05-services.md: command).
func (c *conversion) describeProgram(s *service) {
	argv := s.argv()
	switch {
	case len(argv) == 0:
		c.note(s.Name, ToDo, "command", "what the image starts by itself is not in the file: write it into %s",
			s.script())
	case len(s.Entrypoint) == 0 && strings.HasPrefix(argv[0], "-"):
		s.arguments = c.words(s, argv)
		c.note(s.Name, ToDo, "command", "%s are arguments of the entry point of the image, which is not in the file: "+
			"write that into %s", strings.Join(argv, " "), s.script())
	default:
		s.program = s.env() + c.words(s, argv)
		if s.Entrypoint == nil && !s.job {
			c.note(s.Name, Changed, "command", "run.sh runs it, without the entry point that the image may have")
		} else if s.Entrypoint == nil {
			c.note(s.Name, Changed, "command", "start.sh runs it to its end, without the entry point that the image may have")
		} else if len(s.Command) > 0 {
			c.note(s.Name, Kept, "command", "%s runs it", s.script())
		}
	}
	if len(s.Entrypoint) > 0 {
		c.note(s.Name, Kept, "entrypoint", "%s runs it", s.script())
	}
	if s.WorkingDir != "" {
		c.note(s.Name, Kept, "working_dir", "%s runs the program in %s", s.script(), s.WorkingDir)
	}
	for _, e := range c.entries(s.WorkingDir) {
		c.ask(s, "working_dir", "it", e)
	}
	for _, text := range argv {
		for _, e := range c.entries(text) {
			c.ask(s, "command", "it", e)
		}
	}
	c.describeRestart(s)
}

// describeRestart converts restart policies to settings of the recipe (compose-spec, 05-services.md: restart;
// deploy.md: restart_policy).
func (c *conversion) describeRestart(s *service) {
	key, condition, limit := "restart", c.vault.spelled(s.Restart), ""
	if d := s.Deploy; d != nil && d.RestartPolicy != nil {
		p := d.RestartPolicy
		key, condition = "deploy.restart_policy", cmp.Or(p.Condition, "any")
		if p.MaxAttempts != nil {
			limit = fmt.Sprint(*p.MaxAttempts)
		}
		if delay := duration(p.Delay, 0); delay > 0 {
			s.setting(load.KeyRestartDelay, delay.String())
		}
		if p.Window != nil {
			c.note(s.Name, Left, key+".window", "a start has succeeded when the service is ready")
		}
	}
	if policy, tries, found := strings.Cut(condition, ":"); found {
		condition, limit = policy, tries
	}
	value := load.RestartOnFailure
	if limit != "" && limit != "0" {
		value += ":" + limit
	}
	switch condition {
	case types.RestartPolicyNo, "none":
		value = load.RestartNo
	case "":
		if !s.job {
			return // the default of every recipe
		}
		value = load.RestartNo
	}
	s.setting(load.KeyRestart, value)
	if condition != "" {
		c.note(s.Name, Kept, key, "restart = %s in %s", value, load.RecipeFile)
	}
}

// script returns the name of the script that runs the program.
func (s *service) script() string {
	if s.job {
		return "start.sh"
	}
	return "run.sh"
}

// setting adds a line to recipe.properties.
func (s *service) setting(key, value string) { s.settings = append(s.settings, key+" = "+value) }

// jobTimeout is the time limit of a job. Compose has no limit, but recipes have a default of 15 minutes.
const jobTimeout = 24 * time.Hour

// describeLimits sets when a start has succeeded, and the time that it may take.
func (c *conversion) describeLimits(s *service) {
	switch {
	case s.job:
		s.setting(load.KeyJob, "true")
		s.setting(load.KeyTimeout+"start", jobTimeout.String())
	case s.health != nil:
		s.setting(load.KeyReady, `exec sh "${ROBOCONF_FILES_DIR%/*}/scripts/health.sh"`)
		s.setting(load.KeyTimeout+"start", min(time.Duration(s.health.Limit)*time.Second, model.MaxDuration).String())
	case len(s.ports) > 0 && s.program != "":
		s.setting(load.KeyReady, string(model.ReadyNone)) // Compose does not wait for a port, which may also be UDP
	}
}

// stays reports whether the program of a service should run forever: Compose restarts it after any exit code.
func (s *service) stays() bool {
	if s.Deploy != nil && s.Deploy.RestartPolicy != nil {
		return cmp.Or(s.Deploy.RestartPolicy.Condition, "any") == "any"
	}
	return s.Restart == types.RestartPolicyAlways || s.Restart == types.RestartPolicyUnlessStopped
}

// test returns the health check of a service; none if it is missing or disabled.
func (s *service) test() []string {
	h := s.HealthCheck
	if h == nil || h.Disable || len(h.Test) == 0 || h.Test[0] == "NONE" {
		return nil
	}
	return h.Test
}

// health is the condition under which a service is ready.
type health struct {
	Test  string // for a shell
	Limit int    // seconds until the start fails
	Each  int    // limit of one test, in seconds
}

// The defaults of Compose (compose-spec, 05-services.md: healthcheck, after Docker's HEALTHCHECK).
const (
	healthInterval = 30 * time.Second
	healthTimeout  = 30 * time.Second
	healthRetries  = 3
)

// describeHealth lets a start wait as long as Compose waits until a service is unhealthy.
func (c *conversion) describeHealth(s *service) {
	test := s.test()
	switch {
	case len(test) < 2:
		return
	case s.job:
		c.note(s.Name, Left, "healthcheck", "its work ends: the success of that counts")
		return
	}
	for _, text := range test {
		for _, e := range c.entries(text) {
			c.ask(s, "healthcheck", "it", e)
		}
	}
	command := test[1:]
	if test[0] == "CMD-SHELL" {
		command = []string{"sh", "-c", test[1]}
	}
	h := s.HealthCheck
	retries := uint64(healthRetries)
	if h.Retries != nil {
		retries = *h.Retries
	}
	limit := duration(h.StartPeriod, 0) + time.Duration(min(retries, 1000))*duration(h.Interval, healthInterval)
	each := duration(h.Timeout, healthTimeout)
	s.health = &health{Test: s.env() + c.words(s, command), Limit: seconds(limit), Each: seconds(each)}
	c.note(s.Name, Kept, "healthcheck", "it is ready when health.sh succeeds, within %d s: "+
		"services that depend on it start after that", s.health.Limit)
}

func duration(d *types.Duration, otherwise time.Duration) time.Duration {
	if d == nil || *d == 0 {
		return otherwise
	}
	return time.Duration(*d)
}

func seconds(d time.Duration) int { return int(max(1, math.Ceil(d.Seconds()))) }

// describeStop adds a note about the way in which the program is stopped.
func (c *conversion) describeStop(s *service) {
	if s.StopSignal != "" && !s.job {
		c.note(s.Name, Kept, "stop_signal", "the program gets SIG%s", cmp.Or(s.signal(), "TERM"))
	}
	if s.StopGracePeriod != nil && !s.job {
		s.setting(load.KeyTimeout+"stop", min(time.Duration(s.grace())*time.Second, model.MaxDuration).String())
		c.note(s.Name, Kept, "stop_grace_period", "the program is killed after %d s", s.grace())
	}
}

// signal returns the name of the stop signal, as shells write it; "" for that of the agent, and for a job.
func (s *service) signal() string {
	name := strings.TrimPrefix(strings.ToUpper(s.vault.spelled(s.StopSignal)), "SIG")
	if name == "TERM" || s.job {
		return ""
	}
	return name
}

// grace returns the number of seconds that the program has to end.
func (s *service) grace() int { return seconds(duration(s.StopGracePeriod, 10*time.Second)) }
