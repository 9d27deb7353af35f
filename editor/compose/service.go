package compose

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
)

// convertService sets the recipe keys of a service, and adds notes about them.
func (c *conversion) convertService(s *service) {
	c.note(s.Name, Kept, "service", "component %s on %s", s.component, s.machine)
	c.convertImage(s)
	c.convertWatch(s)
	s.setNonEmpty(image.KeyEntrypoint, formatCommand(s.Entrypoint))
	s.setNonEmpty(image.KeyCommand, formatCommand(s.Command))
	s.setNonEmpty(image.KeyWorkdir, s.WorkingDir)
	s.setNonEmpty(load.KeyUser, s.User)
	s.setFlag(image.KeyTTY, s.Tty)
	s.setFlag(image.KeyStdin, s.StdinOpen)
	c.convertEnvironment(s)
	c.convertProgramVariables(s)
	c.convertPorts(s)
	c.convertVolumes(s)
	c.convertFiles(s)
	s.setNonEmpty(image.KeyVolumes, formatList(s.volumes))
	s.setNonEmpty(image.KeyHostname, s.Hostname)
	s.setNonEmpty(image.KeyAliases, formatList(c.networkAliases(s)))
	c.convertIsolation(s)
	c.convertHealth(s)
	c.convertLifecycle(s)
	c.convertFailureAction(s)

	for _, written := range sortedKeys(s.Labels) {
		name, inlineValue, _ := strings.Cut(c.resolveVariables(written), "=")
		s.setKey(image.KeyLabel+name, cmp.Or(s.Labels[written], escapeDollars(inlineValue)))
		if inlineValue != "" {
			c.note(s.Name, Changed, "labels", "%s: %s", written, resolvedNowNote)
		}
	}

	if s.program != nil && s.program.isGenerated() {
		c.convertDevelopment(s)
	}

	c.convertFields(s, serviceTreatments, "", reflect.ValueOf(s.ServiceConfig))
	c.refuseInvalid(s)
}

// composeKeys maps the first part of a recipe key to the Compose key, where their names differ.
var composeKeys = map[string]string{
	image.KeyWorkdir:    "working_dir",
	image.KeyHealth:     "healthcheck",
	image.KeyStopSignal: "stop_signal",
	image.KeyAliases:    "networks",
	image.KeyCapDrop:    "cap_drop",
	"network":           "networks",
	"post-start":        "post_start",
}

// refuseInvalid refuses the values that no recipe may have, because roboconf check could not name a line of the project
// for them.
func (c *conversion) refuseInvalid(s *service) {
	f := properties.Parse(c.recipeText(s))
	_, problems := load.CheckPolicy(load.RecipeFile, f)
	for _, p := range problems {
		at := slices.IndexFunc(f.Entries, func(e properties.Entry) bool { return f.LineOf(e).End > p.Place.Span.Start })
		if p.Level() == diag.Severe && at >= 0 {
			key, _, _ := strings.Cut(f.Entries[at].Key, ".")
			c.refuse(s, cmp.Or(composeKeys[key], key), diag.Translatable(p.Message))
			s.keyOrder = slices.DeleteFunc(s.keyOrder, func(key string) bool { return key == f.Entries[at].Key })
		}
	}
}

func (s *service) setFlag(key string, on bool) {
	if on {
		s.setKey(key, "true")
	}
}

// setVariableKeys sets a key with the prefix for each variable that has a value, and lists the other variables under
// passKey. Names are part of the model's structure, so variables within them are replaced.
func (c *conversion) setVariableKeys(s *service, prefix, passKey string, variables types.MappingWithEquals) {
	var passed []string
	for _, written := range sortedKeys(variables) {
		name, included := strings.CutSuffix(written, passMark)
		name, inlineValue, assigned := strings.Cut(c.resolveVariables(name), "=")
		switch value := variables[written]; {
		case name == "" || (included && variables[name] != nil):
			// The name is empty, or another entry gives the variable a value.
		case value != nil:
			s.setKey(prefix+name, strings.TrimSuffix(*value, passMark))
		case assigned:
			s.setKey(prefix+name, escapeDollars(inlineValue))
		default:
			passed = append(passed, name)
			if _, known := c.lookupVariable(name); included && !known && c.variableFiles(s) == nil {
				c.noteIncludedVariable(c.lines.findKey(s.Name, "environment"), name)
			}
		}

		if hasVariable(written) {
			c.note(s.Name, Changed, "environment", "%s: %s", written, resolvedNowNote)
		}
	}

	s.setNonEmpty(passKey, formatList(passed))
}

// jsonArray formats items as a JSON array of strings.
func jsonArray(items []string) string {
	quoted := make([]string, len(items))
	for i, item := range items {
		var b strings.Builder
		e := json.NewEncoder(&b)
		e.SetEscapeHTML(false)
		_ = e.Encode(item) // strings can be encoded
		quoted[i] = strings.TrimSpace(b.String())
	}

	return "[" + strings.Join(quoted, ", ") + "]"
}

// formatList formats items as a value that image.Items splits into the same items.
func formatList(items []string) string {
	if plain := strings.Join(items, ", "); slices.Equal(image.Items(plain), items) {
		return plain
	}
	return jsonArray(items)
}

// formatCommand formats a command or an entry point for a recipe. An empty result keeps the image's default.
func formatCommand(words types.ShellCommand) string {
	switch {
	case words == nil:
		return ""
	case len(words) == 2 && words[0] == lineMark:
		return cmp.Or(strings.TrimSpace(words[1]), jsonArray(nil))
	}
	return jsonArray(words)
}

// convertEnvironment sets the recipe keys of a service from its Compose keys "environment" and "env_file". It adds a
// note for each required file that is missing on disk. A file named .env applies only to the lab, unless the source or
// the program keeps it everywhere.
func (c *conversion) convertEnvironment(s *service) {
	var files []string
	for _, f := range s.EnvFiles {
		name, onDisk := c.recipePath(f.Path)
		name = trimDotSlash(name)
		if f.Format == "raw" {
			name = image.Raw + name
		}

		if !f.Required {
			name = image.Optional + name
		} else if onDisk != "" && !isFile(onDisk) {
			c.note(s.Name, ToDo, "env_file", "%s is missing; %s",
				c.lines.displayName(onDisk), c.missingEnvAdvice(onDisk))
			c.markNotesLocal(len(c.app.Notes) - 1)
			c.addEnvSample(onDisk)
		}

		keepsDotenv := c.source.DotenvEverywhere || (s.program != nil && s.program.KeepsDotenv)
		isLocal := s.program != nil && filepath.Base(onDisk) == localDotenv
		if isLocal || (filepath.Base(onDisk) == ".env" && !keepsDotenv) {
			name = image.Lab + name
		}

		files = append(files, name)
	}

	s.setNonEmpty(image.KeyEnvFiles, formatList(files))
	s.setNonEmpty(image.KeyVariableFiles, formatList(c.variableFiles(s)))
	c.setVariableKeys(s, image.KeyEnv, image.KeyEnvPass, s.Environment)
	s.setNonEmpty(image.KeyEnvLiteral, formatList(c.literalVariables(s)))
}

// idleCommand matches the commands that only keep a container alive.
var idleCommand = regexp.MustCompile(`^(?:(?:/\S*/)?(?:ba|a)?sh -c )?(?:exec )?(?:/\S*/)?` +
	`(?:sleep (?:infinity|inf|[0-9]+[smhd]?)|tail -[fF] /dev/null)$`)

// convertPorts sets the published ports, and finds the first port of the container.
func (c *conversion) convertPorts(s *service) {
	for _, p := range s.Ports {
		item, isShort := p.Extensions[shortSyntax].(string)
		if !isShort {
			item = formatShortPort(p)
		}

		s.port = cmp.Or(s.port, int(p.Target))
		parts := splitAtColons(item)
		hasFixedHostPort := p.Published != "" && !strings.Contains(p.Published, "-")
		if n := len(parts); s.GetScale() > 1 && hasFixedHostPort && n > 1 {
			c.noteAt(c.lines.findItem(s.Name, "ports", item), s.Name, Changed, "ports",
				"%d replicas cannot share the port %s of the host, so each gets a free one", s.GetScale(), parts[n-2])
			parts[n-2] = ""
			item = strings.TrimPrefix(strings.Join(parts, ":"), ":")
		}

		if _, err := image.ParsePorts(item); err != nil && !hasVariable(item) {
			c.note(s.Name, Left, "ports", "%s is left out: it is not a valid port, or its range is too large", item)
			continue
		}

		s.publishedPorts = append(s.publishedPorts, item)
	}

	c.publishPorts(s)

	for _, exposed := range s.Expose {
		s.port = cmp.Or(s.port, portNumber(exposed))
	}

	line := strings.Join(slices.Concat(s.Entrypoint, s.Command), " ")
	line = strings.Join(strings.Fields(strings.NewReplacer(`"`, "", "'", "", lineMark, "").Replace(line)), " ")
	if len(s.Ports)+len(s.Expose) > 0 && idleCommand.MatchString(line) && s.HealthCheck == nil {
		s.setNonEmpty(load.KeyReady, "none")
	}
}

// portNumber returns the first port of PORT[-LAST][/PROTOCOL], or 0 if there is none.
func portNumber(text string) int {
	text, _, _ = strings.Cut(text, "/")
	text, _, _ = strings.Cut(text, "-")
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}

	return int(n)
}

// formatShortPort returns the short syntax of a port.
func formatShortPort(p types.ServicePortConfig) string {
	item := strconv.Itoa(int(p.Target))
	if p.Published != "" || p.HostIP != "" {
		item = p.Published + ":" + item
	}

	if ip := strings.Trim(p.HostIP, "[]"); strings.Contains(ip, ":") {
		item = "[" + ip + "]:" + item
	} else if ip != "" {
		item = ip + ":" + item
	}

	if p.Protocol != "" && p.Protocol != "tcp" {
		item += "/" + p.Protocol
	}

	return item
}

// convertHealth sets the recipe keys of a service from its Compose section "healthcheck", if it has one. It refuses
// start_interval without start_period.
func (c *conversion) convertHealth(s *service) {
	h := s.HealthCheck
	switch {
	case h == nil:
		return
	case h.Disable || (len(h.Test) > 0 && h.Test[0] == "NONE"):
		s.setNonEmpty(image.KeyHealth, image.NoHealth)
		return
	case len(h.Test) > 1 && h.Test[0] == "CMD":
		s.setNonEmpty(image.KeyHealth, jsonArray(h.Test[1:]))
	case len(h.Test) > 1:
		line := strings.TrimSpace(strings.Join(h.Test[1:], " "))
		if line == image.NoHealth || strings.HasPrefix(line, `["`) || len(h.Test) > 2 {
			line = jsonArray(append([]string{"/bin/sh", "-c"}, h.Test[1:]...))
		}
		s.setNonEmpty(image.KeyHealth, line)
	}

	if h.StartInterval != nil && h.StartPeriod == nil {
		c.refuse(s, "healthcheck.start_interval",
			"healthcheck.start_interval requires healthcheck.start_period to be set")
	}

	s.setNonEmpty(image.KeyHealthInterval, formatDuration(h.Interval))
	s.setNonEmpty(image.KeyHealthTimeout, formatDuration(h.Timeout))

	if h.Retries != nil && *h.Retries > 0 {
		s.setNonEmpty(image.KeyHealthRetries, fmt.Sprint(*h.Retries))
	}

	s.setNonEmpty(image.KeyHealthStartPeriod, formatDuration(h.StartPeriod))
	s.setNonEmpty(image.KeyHealthStartInterval, formatDuration(h.StartInterval))
}

// formatDuration formats a duration for a recipe. It returns "" for a missing or zero duration, which means the
// default. A duration above the limit of recipes is capped, because Compose files use such values to mean "never".
func formatDuration(d *types.Duration) string {
	switch {
	case d == nil || *d <= 0:
		return ""
	case time.Duration(*d)%time.Second == 0:
		return fmt.Sprintf("%ds", min(time.Duration(*d), model.MaxDuration)/time.Second)
	}
	return fmt.Sprintf("%dms", max(time.Duration(*d).Milliseconds(), 1))
}

// convertLifecycle sets the keys that define when the program starts, restarts and stops.
func (c *conversion) convertLifecycle(s *service) {
	var after []string
	for _, d := range s.imports {
		if d.startOnly {
			after = append(after, d.service.component)
		}
	}

	s.setNonEmpty(image.KeyStartAfter, formatList(after))
	s.setFlag(load.KeyJob, s.isJob)

	restart := s.Restart
	delay := ""
	if s.Deploy != nil && s.Deploy.RestartPolicy != nil { // it takes precedence in Compose too
		p := s.Deploy.RestartPolicy
		restart = cmp.Or(p.Condition, "any")
		delay = formatDuration(p.Delay)
		if restart == load.RestartOnFailure && p.MaxAttempts != nil {
			restart += fmt.Sprint(":", *p.MaxAttempts)
		}
	}

	switch kind, limit, _ := strings.Cut(restart, ":"); kind {
	case "", "no", "none", "false":
		restart = load.RestartNo
	case "always", "unless-stopped", "any":
		restart = image.RestartAlways
	case load.RestartOnFailure:
		if n, err := strconv.Atoi(limit); err != nil || n <= 0 || n > maxRetries {
			restart = kind
		}
	default:
		c.refuse(s, "restart", i18n.Textf("restart must be no, always, unless-stopped or on-failure, not %s", restart))
		restart = load.RestartNo
	}

	if s.isJob && restart == image.RestartAlways {
		restart = load.RestartNo
		c.note(s.Name, Changed, "restart", "other services wait for its end, so it is a job, which runs once")
	}

	s.setNonEmpty(image.KeyRestart, restart)
	s.setNonEmpty(load.KeyRestartDelay, delay)
	s.setNonEmpty(image.KeyStopSignal, s.StopSignal)

	if d := s.StopGracePeriod; d != nil {
		s.setNonEmpty(load.KeyTimeout+"stop", cmp.Or(formatDuration(d), "1ms"))
	}
}

// maxRetries is the highest limit that the key restart accepts.
const maxRetries = 1000
