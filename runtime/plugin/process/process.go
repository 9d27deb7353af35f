// Package process runs one program of a recipe.
//
// The program gets its own session, an empty standard input and a time limit. Its output is read immediately, limited
// in size and forwarded in lines. When the time is over, the whole process group is stopped.
package process

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/plugin"
)

// These are the default durations of PL-70 and PL-71.
const (
	Grace = 10 * time.Second // the time between SIGTERM and SIGKILL
	Drain = 2 * time.Second  // the time to read output after the program has exited
)

// Command is a program to run.
type Command struct {
	Path string   // the absolute path of the program
	Args []string // without the program's name
	Dir  string   // working directory
	Env  []string // the complete environment
	// Grace and Drain default to the constants with the same names.
	Grace, Drain time.Duration
	// Output and Log get complete lines from one goroutine: at most 1 MiB for Output and 4 MiB for Log. A slow
	// function does not slow the program down. Nil discards the lines.
	Output, Log func(plugin.Line)
	// Warn gets problems that are not failures; nil discards them.
	Warn func(text string)
	// Secrets are masked in lines (PL-72).
	Secrets []string
	RunAs   string // user that runs the program (PL-73); "" for the user of this process
	Group   string // see plugin.Call.Group
	// Port is a port that a daemon may listen on although RunAs lacks the privilege, or 0.
	Port uint16
}

// Of returns a command with the settings of a call. The caller sets Path and Args, and may change Dir and Env.
func Of(c *plugin.Call) Command {
	return Command{
		Grace:   c.Grace,
		Output:  c.Output,
		Log:     c.Log,
		Warn:    c.Warn,
		Secrets: c.Secrets,
		RunAs:   c.RunAs,
		Group:   c.Group,
		Dir:     c.Dir,
		Env:     c.Environ,
	}
}

// Run runs a program until it exits or the context ends. At the end of the context, the whole process group is
// terminated, then killed (PL-70, PL-71). After a success, background processes continue. Output and Log are not called
// after Run returns.
//
// The result has the exit code of the program, or 128+N after signal N, and its error has the form of PL-34. If the
// program could not start or its time is over, the exit code is 0 and the error is not empty.
func Run(ctx context.Context, c Command) plugin.Result {
	begun := time.Now()

	if ctx.Err() != nil {
		return plugin.Fail(plugin.WhyOver(ctx, begun))
	}

	r, err := startProgram(ctx, c)
	if err != nil {
		return plugin.Fail(c.explainStartError(err))
	}

	var ended bool
	select {
	case err = <-r.waited:
	case <-ctx.Done():
		ended = true
		err = r.stop(c.grace())
	}

	if r.capture.close(c.drain()) && !ended {
		c.warn("a background process still uses the output of the recipe: its further output is lost and may end it; " +
			"redirect its output to a file")
	}

	r.removeGroupFile()

	if ended {
		text := plugin.WhyOver(ctx, begun)
		if errors.Is(err, errUnkillable) {
			text = i18n.Textf("%s; %w", text, err)
		}
		return plugin.Fail(text)
	}

	return c.exitResult(err)
}

func (c *Command) grace() time.Duration { return durationOr(c.Grace, Grace) }
func (c *Command) drain() time.Duration { return durationOr(c.Drain, Drain) }

// durationOr returns d if it is positive, and fallback otherwise.
func durationOr(d, fallback time.Duration) time.Duration {
	if d <= 0 {
		return fallback
	}
	return d
}

func (c *Command) warn(text string) {
	if c.Warn != nil {
		c.Warn(text)
	}
}

// runningProgram is a program that has been started.
type runningProgram struct {
	cmd             *exec.Cmd
	waited          chan error // receives the result of Wait
	capture         *capture
	removeGroupFile func() // removes the file with the process group
}

// startProgram starts a program in its own session, and begins to capture its output.
func startProgram(ctx context.Context, c Command) (*runningProgram, error) {
	cmd := &exec.Cmd{
		Path: c.Path,
		Args: append([]string{c.Path}, c.Args...),
		Dir:  c.Dir,
		Env:  append([]string{}, c.Env...),
	}

	if err := isolate(cmd, c.RunAs); err != nil {
		return nil, err
	}

	out, outEnd, err := os.Pipe()
	if err != nil {
		return nil, i18n.Errorf("create a pipe: %w", err)
	}

	errs, errsEnd, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(i18n.Errorf("create a pipe: %w", err), out.Close(), outEnd.Close())
	}

	cmd.Stdout = outEnd
	cmd.Stderr = errsEnd
	cmd, err = startWithRetry(ctx, cmd)

	// The program has its own copies of the writing ends.
	_ = outEnd.Close()
	_ = errsEnd.Close()

	if err != nil {
		// Nothing was written, so errors do not matter.
		_ = out.Close()
		_ = errs.Close()
		return nil, err
	}

	r := &runningProgram{cmd: cmd, waited: make(chan error, 1), removeGroupFile: recordGroup(&c, cmd.Process.Pid)}
	r.capture = newCapture(&c, out, errs)
	go func() { r.waited <- cmd.Wait() }()

	return r, nil
}

// startWithRetry starts a command. If the program's file is still open for writing, it tries again, because a process
// forked by another goroutine may have inherited the open file until it executes its own program.
func startWithRetry(ctx context.Context, cmd *exec.Cmd) (*exec.Cmd, error) {
	for pause := time.Millisecond; ; pause *= 2 {
		again := *cmd // a command can be started only once
		err := again.Start()
		if err == nil || !isTextFileBusy(err) || pause > time.Second {
			return &again, err
		}

		if retry.Sleep(ctx, pause) != nil {
			return &again, err
		}
	}
}

// errUnkillable means that a process of the group could not be killed.
var errUnkillable = i18n.Errorf("a process of the recipe cannot be killed, because it waits in the kernel, " +
	"for instance for a disk or a network drive")

// stop terminates the group, kills the remaining processes after the grace period, and waits until all have exited. It
// returns the result of Wait for the program, or errUnkillable.
func (r *runningProgram) stop(grace time.Duration) error {
	group := r.cmd.Process.Pid
	terminateGroup(group)
	var err error
	waited := false
	timeout := time.NewTimer(grace)
	defer timeout.Stop()

	for pause := time.Millisecond; !waited || isGroupAlive(group); pause = min(2*pause, 100*time.Millisecond) {
		look := time.NewTimer(pause)
		select {
		case err = <-r.waited:
			waited = true
			r.waited = nil
		case <-look.C:
		case <-timeout.C:
			look.Stop()
			return r.killAndWait(group, waited, err)
		}

		look.Stop()
	}

	return err
}

// killAndWait kills all processes of a group. waited tells whether the program has already exited, and err is then its
// result. killAndWait returns the result of the program, or errUnkillable if processes remain after five seconds.
func (r *runningProgram) killAndWait(group int, waited bool, err error) error {
	timeout := time.NewTimer(5 * time.Second)
	defer timeout.Stop()

	for pause := time.Millisecond; ; pause = min(2*pause, 100*time.Millisecond) {
		killGroup(group) // repeated, because a process may have forked just before
		look := time.NewTimer(pause)
		select {
		case err = <-r.waited:
			waited = true
			r.waited = nil
		case <-look.C:
		case <-timeout.C:
			look.Stop()
			return errUnkillable
		}

		look.Stop()

		if waited && !isGroupAlive(group) {
			return err
		}
	}
}
