package managerd

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
)

const (
	scriptNameMarker = "dm.configure.script." // part of the script's file name, in any letter case
	scriptTimeout    = 10 * time.Minute
	scriptGrace      = 2 * time.Second // from SIGTERM to SIGKILL
	maxScriptOutput  = 4 << 10         // the number of bytes that are kept from the end of the output
)

// runConfigureScript runs the target's configuration script for a new machine (LC-81 step 8). If there are several
// scripts, it runs the first one by name. The script runs in its own folder, and is cancelled if the machine is
// undeployed.
func (w *machineWorkers) runConfigureScript(
	ctx context.Context, m manager.Machine, spec target.Spec, made target.Machine,
) error {
	dir := w.scriptsOf(m)
	if dir == "" {
		return nil
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		return i18n.Errorf("look for the script of the target %s: %w", m.Target, err)
	}

	for _, e := range entries {
		if !e.Type().IsRegular() || textfile.IsStray(e.Name()) ||
			!strings.Contains(strings.ToLower(e.Name()), scriptNameMarker) {
			continue
		}

		ctx, cancel := context.WithTimeout(ctx, scriptTimeout)
		defer cancel()

		out, err := runScript(ctx, filepath.Join(dir, e.Name()), []string{
			"PATH=" + os.Getenv("PATH"), "HOME=" + os.Getenv("HOME"), "LANG=" + os.Getenv("LANG"),
			"IP_ADDRESS=" + made.Address, "APPLICATION_NAME=" + m.App,
			"SCOPED_INSTANCE_PATH=" + m.Path, "DOMAIN=" + w.domain,
			"USER_DATA=" + spec.UserData,
		})

		w.log.Info("script of a target", "app", m.App, "instance",
			m.Path, "script", e.Name(), "output", out, "error", err)

		if err != nil {
			return i18n.Errorf("run %s of the target %s: %w%s", e.Name(), m.Target, err, lastLineSuffix(out))
		}

		return nil
	}

	return nil
}

// runScript runs a program until it exits or ctx is cancelled, which terminates its whole process group. It returns the
// end of the output.
func runScript(ctx context.Context, path string, env []string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}

	if info.Mode().Perm()&0o100 == 0 {
		if err := os.Chmod(path, info.Mode().Perm()|0o700); err != nil {
			return "", i18n.Errorf("make it executable: %w", err)
		}
	}

	var out tailWriter
	cmd := exec.CommandContext(ctx, path)
	cmd.Dir = filepath.Dir(path)
	cmd.Env = env
	cmd.Stdout = &out
	cmd.Stderr = &out
	setProcessGroup(cmd)
	cmd.WaitDelay = scriptGrace

	err = cmd.Run()
	switch {
	case ctx.Err() != nil:
		killProcessGroup(cmd) // processes that ignored SIGTERM
		err = i18n.Errorf("it was stopped: %w", context.Cause(ctx))
	case errors.Is(err, exec.ErrWaitDelay): // a child process still holds the output open
		err = nil
	}

	return out.String(), err
}

// tailWriter keeps the last bytes that are written to it. It needs no lock, because exec.Cmd uses one goroutine for
// both streams when they are the same writer.
type tailWriter struct{ kept bytes.Buffer }

func (t *tailWriter) Write(p []byte) (int, error) {
	t.kept.Write(p) // never fails
	if over := t.kept.Len() - maxScriptOutput; over > 0 {
		t.kept.Next(over)
	}
	return len(p), nil
}

func (t *tailWriter) String() string { return strings.ToValidUTF8(t.kept.String(), "?") }

// lastLineSuffix returns ": " and the last line of the output, or "" if the output is blank.
func lastLineSuffix(out string) string {
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if last := strings.TrimSpace(lines[len(lines)-1]); last != "" {
		return ": " + last
	}
	return ""
}
