package manualtest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// commandTimeout is how long a command may take. It is long, because the first push to a server installs an engine.
const commandTimeout = 8 * wait.Limit

// Shell simulates the terminal of someone who follows the manual. Its hooks may change its fields.
type Shell struct {
	Dir string
	Env []string
	// Actual maps example values in a page, such as a host name, to the values that the test uses. No key may contain
	// another key.
	Actual map[string]string
	// Answers contains the input for commands, keyed by what follows "asks for " in their comment.
	Answers map[string]string
	// Recorded contains the output of commands that several pages show, but that can run only once. Such a command is
	// not run again; what the page shows is compared with the recorded output.
	Recorded map[string]string
	Before   func(command string)         // optional
	After    func(command, output string) // optional
}

// session is the state of a shell during one page.
type session struct {
	*Shell
	t       testing.TB
	folder  string   // the working directory relative to Dir, changed by cd
	exports string   // the export commands so far
	running *process // the command that runs until Ctrl-C, if any
}

// Type runs the steps of a page, and returns whether all of them could be run. Other output fails the test, but does
// not stop the page.
func (s *Shell) Type(t testing.TB, page Page) bool {
	t.Helper()

	x := &session{Shell: s, t: t}
	defer x.interruptRunning()

	for _, step := range page.Steps {
		if err := x.runStep(step); err != nil {
			t.Errorf("%s: %s: %v", step.Place, step.Command+step.File, err)
			return false
		}
	}

	return true
}

// substituteExamples replaces the example values in a text with the values in Shell.Actual.
func (x *session) substituteExamples(text string) string {
	for example, value := range x.Actual {
		text = strings.ReplaceAll(text, example, value)
	}
	return text
}

// stepText returns the lines of a step as one text, with the example values replaced.
func (x *session) stepText(step Step) string {
	return x.substituteExamples(strings.Join(step.Lines, "\n"))
}

// runStep performs one step of the manual: it appends text to a file, records a cd or an export for later commands,
// waits for more output, or runs a command. A command that runs "until Ctrl-C" interrupts the previous such command,
// and keeps running in the background.
func (x *session) runStep(step Step) (err error) {
	switch program, rest, _ := strings.Cut(step.Command, " "); {
	case step.File != "":
		return appendToFile(filepath.Join(x.Dir, x.folder, step.File), x.stepText(step)+"\n")
	case program == "cd":
		x.folder = filepath.Join(x.folder, rest)
	case program == "export":
		x.exports += x.substituteExamples(step.Command) + "\n"
	case program == "":
		return x.awaitOutput(step)
	case strings.Contains(step.Comment, "until Ctrl-C"):
		x.interruptRunning()
		x.running, err = x.startCommand(step, "exec ")
		if err != nil {
			return err
		}
		return x.awaitOutput(step)
	default:
		return x.runToCompletion(step)
	}

	return nil
}

func appendToFile(file, text string) error {
	before, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.MkdirAll(filepath.Dir(file), 0o755)
	}

	if err != nil {
		return err
	}

	return os.WriteFile(file, append(before, text...), 0o644)
}

// runToCompletion runs the command of a step, and checks its exit code and its output.
func (x *session) runToCompletion(step Step) error {
	if output, recorded := x.Recorded[step.Command]; recorded {
		x.expectOutput(step, output)
		return nil
	}

	begun := time.Now()

	p, err := x.startCommand(step, "")
	if err != nil {
		return err
	}

	<-p.ended
	x.t.Logf("%s: %s: %s\n%s", step.Place, step.Command, time.Since(begun).Round(time.Millisecond), p)

	if state := p.cmd.ProcessState; state.ExitCode() != step.ExitCode() {
		return fmt.Errorf("%s, want exit code %d:\n%s", state, step.ExitCode(), p)
	}

	if x.After != nil {
		x.After(step.Command, p.String())
	}

	x.expectOutput(step, p.String())
	return nil
}

// expectOutput fails the test unless the output is what the step shows.
func (x *session) expectOutput(step Step, output string) {
	if err := CheckOutput(output, x.stepText(step)); err != nil {
		x.t.Errorf("%s: %s: %v", step.Place, step.Command, err)
	}
}

// process is a command that has been started.
type process struct {
	cmd    *exec.Cmd
	output wait.Log[string]
	ended  <-chan struct{}
}

func (p *process) Write(data []byte) (int, error) {
	p.output.Add(string(data))
	return len(data), nil
}

func (p *process) String() string { return strings.Join(p.output.Since(0), "") }

// startCommand starts the command of a step in a shell. prefix is inserted before the command.
func (x *session) startCommand(step Step, prefix string) (*process, error) {
	if x.Before != nil {
		x.Before(step.Command)
	}

	ctx, cancel := context.WithTimeout(x.t.Context(), commandTimeout)
	x.t.Cleanup(cancel)

	cmd := exec.CommandContext(ctx, "sh", "-c", x.exports+prefix+x.substituteExamples(step.Command))
	ended := make(chan struct{})
	p := &process{cmd: cmd, ended: ended}
	cmd.Dir = filepath.Join(x.Dir, x.folder)
	cmd.Env = x.Env
	cmd.Stdout = p
	cmd.Stderr = p
	cmd.WaitDelay = wait.Limit

	if _, question, asks := strings.Cut(step.Comment, "asks for "); asks {
		answer, known := x.Answers[question]
		if !known {
			return nil, fmt.Errorf("the test has no answer for %q", question)
		}
		cmd.Stdin = strings.NewReader(answer + "\n")
	}

	if err := cmd.Start(); err != nil {
		return nil, err
	}

	go func() {
		defer close(ended)
		p.output.End(errors.Join(errors.New("the command has ended"), cmd.Wait()))
	}()

	return p, nil
}

// awaitOutput waits until the running command has printed the lines of a step.
func (x *session) awaitOutput(step Step) error {
	if x.running == nil || len(step.Lines) == 0 {
		return errors.New("a command that runs until Ctrl-C needs output, and output needs a command")
	}

	// The command may print more, and a block without a command continues its earlier output.
	shown := x.stepText(step) + "\n" + cut
	if step.Command == "" {
		shown = cut + "\n" + shown
	}

	x.running.output.Until(x.t, 0, step.Place, func() error {
		return CheckOutput(x.running.String(), shown)
	})
	return nil
}

// interruptRunning sends Ctrl-C to the running command, if there is one, and waits until it exits.
func (x *session) interruptRunning() {
	if x.running == nil {
		return
	}

	if err := x.running.cmd.Process.Signal(os.Interrupt); err != nil {
		x.t.Errorf("%s did not run until Ctrl-C: %v:\n%s", x.running.cmd, err, x.running)
	}

	<-x.running.ended
	x.running = nil
}
