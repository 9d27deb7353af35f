package manualtest

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// commandLimit is how long a command may take. The first push to a server installs an engine.
const commandLimit = 8 * wait.Limit

// Shell is the terminal of a reader. Its hooks may change its fields.
type Shell struct {
	Dir string
	Env []string
	// Actual has the values of the test for the examples of a page, such as a host name. No key contains another.
	Actual map[string]string
	// Answers has the input of commands, by what follows "asks for " in their comment.
	Answers map[string]string
	Before  func(command string)         // optional
	After   func(command, output string) // optional
}

// session is the state of a shell during one page.
type session struct {
	*Shell
	t       testing.TB
	folder  string   // below Dir, after cd
	exports string   // the export commands so far
	running *process // until Ctrl-C
}

// Type does the steps of a page, and reports whether all could be done. Missing output only fails the test.
func (s *Shell) Type(t testing.TB, page Page) bool {
	t.Helper()

	x := &session{Shell: s, t: t}
	defer x.interrupt()

	for _, step := range page.Steps {
		if err := x.do(step); err != nil {
			t.Errorf("%s: %s: %v", step.Place, step.Command+step.File, err)
			return false
		}
	}

	return true
}

func (x *session) actual(text string) string {
	for example, value := range x.Actual {
		text = strings.ReplaceAll(text, example, value)
	}
	return text
}

func (x *session) text(step Step) string { return x.actual(strings.Join(step.Lines, "\n")) }

func (x *session) do(step Step) (err error) {
	switch program, rest, _ := strings.Cut(step.Command, " "); {
	case step.File != "":
		return appendTo(filepath.Join(x.Dir, x.folder, step.File), x.text(step)+"\n")
	case program == "cd":
		x.folder = filepath.Join(x.folder, rest)
	case program == "export":
		x.exports += x.actual(step.Command) + "\n"
	case program == "":
		return x.await(step)
	case strings.Contains(step.Comment, "until Ctrl-C"):
		x.interrupt()
		x.running, err = x.start(step, "exec ")
		if err != nil {
			return err
		}
		return x.await(step)
	default:
		return x.run(step)
	}

	return nil
}

func appendTo(file, text string) error {
	before, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.MkdirAll(filepath.Dir(file), 0o755)
	}

	if err != nil {
		return err
	}

	return os.WriteFile(file, append(before, text...), 0o644)
}

func (x *session) run(step Step) error {
	begun := time.Now()

	p, err := x.start(step, "")
	if err != nil {
		return err
	}

	<-p.ended
	x.t.Logf("%s: %s: %s", step.Place, step.Command, time.Since(begun).Round(time.Millisecond))

	if state := p.cmd.ProcessState; state.ExitCode() != step.exitCode() {
		return fmt.Errorf("%s, want exit code %d:\n%s", state, step.exitCode(), p)
	}

	if x.After != nil {
		x.After(step.Command, p.String())
	}

	if err := shows(p.String(), x.text(step)); err != nil {
		x.t.Errorf("%s: %s: %v", step.Place, step.Command, err)
	}

	return nil
}

// process is a command that has started.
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

func (x *session) start(step Step, prefix string) (*process, error) {
	if x.Before != nil {
		x.Before(step.Command)
	}

	ctx, cancel := context.WithTimeout(x.t.Context(), commandLimit)
	x.t.Cleanup(cancel)

	cmd := exec.CommandContext(ctx, "sh", "-c", x.exports+prefix+x.actual(step.Command))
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

func (x *session) await(step Step) error {
	if x.running == nil || len(step.Lines) == 0 {
		return errors.New("a command that runs until Ctrl-C needs output, and output needs a command")
	}
	x.running.output.Until(x.t, 0, step.Place, func() error { return shows(x.running.String(), x.text(step)) })
	return nil
}

func (x *session) interrupt() {
	if x.running == nil {
		return
	}

	if err := x.running.cmd.Process.Signal(os.Interrupt); err != nil {
		x.t.Errorf("%s did not run until Ctrl-C: %v:\n%s", x.running.cmd, err, x.running)
	}

	<-x.running.ended
	x.running = nil
}

// shows checks that each wanted line is part of a line of the output, in order. "…" stands for any text, and the
// number of blanks does not count.
func shows(output, want string) error {
	squeeze := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	rest := strings.Split(output, "\n")
	for line := range strings.Lines(want) {
		line = squeeze(line)
		if line == "" || line == "…" {
			continue
		}

		pattern := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*"))
		at := slices.IndexFunc(rest, func(printed string) bool { return pattern.MatchString(squeeze(printed)) })
		if at < 0 {
			return fmt.Errorf("the output lacks %q at its place:\n%s", line, output)
		}

		rest = rest[at+1:]
	}

	return nil
}
