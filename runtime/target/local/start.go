package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/boot"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	restartWindow   = 10 * time.Minute       // older starts are ignored
	firstRestartGap = 200 * time.Millisecond // before the first restart; it doubles
	maxRestartGap   = 30 * time.Second
	maxLogBytes     = 8 << 20 // bytes of agent.log, checked when the agent starts
)

// Advance starts an agent that has not run yet, or restarts a crashed one with growing pauses and a limit (TG-110). It
// returns whether the machine is ready, and otherwise when to observe it again. It reads the current state and ignores
// the state that the caller observed.
func (h *Handler) Advance(
	ctx context.Context, s target.Spec, _ target.Machine,
) (done bool, again time.Duration, err error) {
	done, again, err = h.advance(ctx, s)
	return done, again, classifyError("advance the machine", s, err)
}

// advance reports whether the agent of a machine has run for its settle time, and otherwise returns how long to wait.
// It records an agent that runs but is not in run.json yet. If no agent runs, it starts one, unless the pause between
// restarts is not over or the limit of restarts is reached.
func (h *Handler) advance(ctx context.Context, s target.Spec) (bool, time.Duration, error) {
	config, _ := h.readSettings(s.Properties) // the settings are in the record of the machine
	f := config.folder(s.Key)
	unlock, err := lockFolder(ctx, string(f))
	if errors.Is(err, errGone) {
		return false, 0, &target.Error{
			Op:     i18n.Key("advance the machine"),
			Target: Name,
			Scope:  s.Key.Scope,
			Class:  target.NotFound,
			Err:    err,
		}
	}

	if err != nil {
		return false, 0, err
	}

	defer unlock()

	rec, err := f.ownRecord(s.Key)
	if err != nil {
		return false, 0, err
	}

	if f.isDestroying() {
		return false, 0, &target.Error{
			Op:     i18n.Key("advance the machine"),
			Target: Name,
			Scope:  s.Key.Scope,
			Class:  target.Conflict,
			Retry:  true,
			Err:    i18n.Errorf("it is being destroyed"),
		}
	}

	last, err := f.readRunState()
	if err != nil {
		return false, 0, err
	}

	p, adopted, err := h.findAgentProcess(f, rec, last)
	if err != nil {
		return false, 0, err
	}

	if p.pid != 0 {
		if adopted {
			last.Pid, last.Start, last.Boot, last.First = p.pid, p.start, boot.ID(), cmp.Or(last.oldestStart(), p.start)
			h.beforeStep("adopt the agent")
			err = writeJSON(f.path("run.json"), last)
		}

		lived := time.Duration(0)
		if n := len(last.Starts); n > 0 {
			lived = h.now().Sub(last.Starts[n-1])
		}

		if lived < 0 { // the clock was set back
			lived = rec.Settle
		}

		return err == nil && lived >= rec.Settle, max(0, rec.Settle-lived), err
	}

	recent := startsSince(last.Starts, h.now().Add(-restartWindow))
	if wait := restartDelay(recent, h.now(), h.restartGap); wait > 0 {
		return false, wait, nil
	}

	if len(recent) > rec.Restarts {
		return false, maxRestartGap, nil // Observe reports the failure
	}

	last.Starts = recent

	if rec, err = f.relocateAgent(rec, config); err != nil {
		return false, 0, err
	}

	return false, max(time.Millisecond, rec.Settle), h.startAgent(f, rec, last, s)
}

// relocateAgent returns the record with an agent program that exists, and stores the record if that has changed it. The
// recorded program is gone if another version was installed elsewhere, and the target then names the new one. If
// neither exists, the record is returned unchanged, and the start fails with the recorded name.
func (f folder) relocateAgent(rec record, config settings) (record, error) {
	if _, err := resolveProgram(rec.Agent[0]); !errors.Is(err, fs.ErrNotExist) {
		return rec, nil
	}

	moved, err := resolveProgram(config.agent)
	if err != nil {
		return rec, nil
	}

	rec.Agent = append([]string{moved}, config.args...)
	text, err := rec.marshal()
	if err == nil {
		err = atomicfile.Write(f.path("machine.json"), text, 0o600)
	}

	return rec, err
}

func startsSince(starts []time.Time, from time.Time) []time.Time {
	i := slices.IndexFunc(starts, func(t time.Time) bool { return t.After(from) })
	if i < 0 {
		return nil
	}
	return starts[i:]
}

// restartDelay returns how long to wait before the next start. There is no wait before the first start, or if the clock
// was set back.
func restartDelay(starts []time.Time, now time.Time, gap time.Duration) time.Duration {
	if len(starts) == 0 || starts[len(starts)-1].After(now) {
		return 0
	}

	for range min(len(starts)-1, 20) {
		gap = min(2*gap, maxRestartGap)
	}

	return starts[len(starts)-1].Add(gap).Sub(now)
}

// startAgent starts the agent. The caller must hold the lock. It stores the intent first, so that the agent is found by
// its marker if this process dies before it stores the pid.
func (h *Handler) startAgent(f folder, rec record, last runState, s target.Spec) error {
	rec, err := h.revealSecrets(rec, s)
	if err != nil {
		return err
	}

	last = runState{
		First:  last.oldestStart(),
		Boot:   boot.ID(),
		Starts: append(slices.Clip(last.Starts), h.now().UTC()),
		Cuts:   last.Cuts,
	}

	h.beforeStep("write the intent to start")

	if err := writeJSON(f.path("run.json"), last); err != nil {
		return err
	}

	log, err := openLog(f.path("agent.log"))
	if err != nil {
		return err
	}

	cmd := exec.Command(rec.Agent[0], rec.Agent[1:]...) // no context: the agent outlives this process
	cmd.Dir = string(f)

	cmd.Env = agentEnvironment(f, rec)
	if last.Cuts > 0 {
		cmd.Env = append(cmd.Env, fmt.Sprintf("ROBOCONF_AGENT_BOOT_ID=%s.%d", last.Boot, last.Cuts))
	}

	cmd.Stdout = log
	cmd.Stderr = log
	cmd.SysProcAttr = newSessionAttr()
	h.beforeStep("start the agent")

	err = cmd.Start()
	if closed := log.Close(); err == nil {
		err = closed
	}

	if cmd.Process == nil {
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			err = i18n.Errorf("%w: %w", errNoProgram, err)
		}
		return i18n.Errorf("start %s: %w", rec.Agent[0], err)
	}

	last.Pid = cmd.Process.Pid
	if p, there := inspectProcess(last.Pid); there {
		last.Start = p.start
		last.First = cmp.Or(last.First, p.start)
	}

	_ = cmd.Process.Release() // later calls find it by pid, start time and marker
	h.beforeStep("write the process")
	return errors.Join(err, writeJSON(f.path("run.json"), last))
}

func openLog(path string) (*os.File, error) {
	if info, err := os.Stat(path); err == nil && info.Size() > maxLogBytes {
		if err := os.Rename(path, path+".1"); err != nil {
			return nil, err
		}
	}
	return os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
}

// agentEnvironment returns the complete environment of the agent. From the manager it inherits only PATH, HOME, the
// user and LANG.
func agentEnvironment(f folder, rec record) []string {
	env := map[string]string{
		"PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
	}
	for _, name := range []string{"PATH", "HOME", "USER", "LOGNAME", "LANG"} {
		if value := os.Getenv(name); value != "" {
			env[name] = value
		}
	}

	env["ROBOCONF_SHARED_HOST"] = "true" // not an agent setting, because older agents refuse unknown settings
	env["TMPDIR"] = f.path("tmp")

	env["ROBOCONF_AGENT_PARAMETERS"] = fileURL(f.path("user-data"))
	env["ROBOCONF_AGENT_DATA"] = f.path("data")
	env["ROBOCONF_AGENT_IP_ADDRESS_OF_THE_AGENT"] = rec.Address
	env["ROBOCONF_AGENT_SIMULATE_PLUGINS"] = fmt.Sprint(rec.Recipes != recipesRun)
	for name, value := range rec.Env {
		env[name] = value
	}

	env[Marker] = rec.ID
	list := make([]string, 0, len(env))
	for name, value := range env { // sorted for readability only
		list = append(list, name+"="+value)
	}

	slices.Sort(list)
	return list
}

func fileURL(path string) string {
	return (&url.URL{Scheme: "file", Path: filepath.ToSlash(path)}).String()
}

// lastOutput returns the last line that the agent printed, shortened. It usually says why the agent ended.
func lastOutput(path string) string {
	const limit = 4096

	f, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return ""
	}

	text := make([]byte, min(limit, info.Size()))
	if _, err := f.ReadAt(text, info.Size()-int64(len(text))); err != nil {
		return ""
	}

	lines := strings.Split(strings.TrimSpace(strings.ToValidUTF8(string(text), "?")), "\n")
	words := []rune(strings.Map(blankControlChar, strings.TrimSpace(lines[len(lines)-1])))
	if len(words) > 200 { // an error begins with what was tried and ends with the cause
		return string(words[:80]) + "…" + string(words[len(words)-119:])
	}

	return string(words)
}

func blankControlChar(r rune) rune {
	if r < ' ' || r == 0x7f {
		return ' '
	}
	return r
}
