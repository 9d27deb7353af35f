package tui

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/live"
)

// awaitMsg is the result of a command that only waits for the clock, the disk or a lab. It is the function that waits
// for the next message.
type awaitMsg func() tea.Msg

// markAsWaiting wraps a command that only waits, so that it does not count as pending.
func markAsWaiting(cmd tea.Cmd) tea.Cmd {
	if cmd == nil {
		return nil
	}
	return func() tea.Msg { return awaitMsg(cmd) }
}

// cmdResult is the message that a command has returned.
type cmdResult struct {
	msg tea.Msg
	// counted is true if the command is included in plainLoop.pending.
	counted bool
}

// plainLoop is the event loop of a Plain. It reads lines, executes commands and prints the output.
type plainLoop struct {
	plain   *Plain
	ctx     context.Context
	in      io.Reader
	out     io.Writer
	results chan cmdResult
	pending int // the number of running commands, except for commands that only wait
	err     error
}

// RunPlain runs a terminal without a screen until the user quits, the input ends, or ctx is cancelled. If interactive
// is set, each line is handled immediately, and events are printed in between. Otherwise the next line is read when the
// previous one is finished, and simulations run at full speed.
func RunPlain(ctx context.Context, cfg Config, in io.Reader, out io.Writer, interactive bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Getenv == nil {
		cfg.Getenv = os.Getenv
	}

	watch := cfg.Watch
	waitForUpdate := cfg.WaitForUpdate
	if watch == nil {
		watch = Watcher(ctx)
	}
	if waitForUpdate == nil {
		waitForUpdate = Listen
	}

	cfg.Watch = func(ws *workspace.Workspace) tea.Cmd { return markAsWaiting(watch(ws)) }
	cfg.WaitForUpdate = func(l live.Lab) tea.Cmd { return markAsWaiting(waitForUpdate(l)) }
	cfg.After = func(d time.Duration, make func(time.Time) tea.Msg) tea.Cmd { return markAsWaiting(tea.Tick(d, make)) }
	s := &plainLoop{plain: NewPlain(cfg), ctx: ctx, in: in, out: out, results: make(chan cmdResult)}
	s.plain.fullSpeed = !interactive
	defer s.plain.model.Shutdown()

	s.execute(s.plain.Begin())
	s.run(interactive)
	return s.err
}

// run is the event loop. It handles lines and results one at a time.
func (s *plainLoop) run(interactive bool) {
	lineRequests := make(chan struct{})
	lines := make(chan string)
	defer close(lineRequests)

	go readLines(s.ctx, s.in, lineRequests, lines)

	lineRequested := false
	inputEnded := false
	for !s.plain.Ended && s.err == nil {
		idle := s.pending == 0 && !s.plain.Busy()
		if inputEnded && idle {
			s.printUnsavedFiles()
			return
		}

		requests := lineRequests
		mustFinishFirst := !interactive && !idle
		if lineRequested || inputEnded || mustFinishFirst {
			requests = nil
		}

		select {
		case requests <- struct{}{}:
			lineRequested = true
		case line, open := <-lines:
			lineRequested = false
			if !open {
				inputEnded = true
				lines = nil
				continue
			}
			s.execute(s.plain.HandleLine(line))
		case r := <-s.results:
			s.handleResult(r)
		case <-s.ctx.Done():
			return
		}
	}
}

// readLines reads and sends one line for each request. In between, programs such as a shell can read the input.
func readLines(ctx context.Context, in io.Reader, requests <-chan struct{}, lines chan<- string) {
	defer close(lines)

	scanner := bufio.NewScanner(in)
	for range requests {
		if !scanner.Scan() {
			return
		}

		select {
		case lines <- scanner.Text():
		case <-ctx.Done():
			return
		}
	}
}

// execute prints the pending output and starts cmd, which may be nil. If a program waits for the terminal, execute runs
// it to its end.
func (s *plainLoop) execute(cmd tea.Cmd) {
	s.flushOutput()

	if cmd != nil {
		s.pending++
		s.startCmd(cmd, true)
	}

	if program := s.plain.program; program != nil {
		s.plain.program = nil
		program.cmd.Stdin = s.in
		program.cmd.Stdout = s.out
		program.cmd.Stderr = s.out
		s.execute(s.plain.Update(program.then(program.cmd.Run())))
	}
}

// startCmd runs a command in a goroutine and sends its result to the event loop.
func (s *plainLoop) startCmd(cmd tea.Cmd, counted bool) {
	go func() {
		select {
		case s.results <- cmdResult{cmd(), counted}:
		case <-s.ctx.Done():
		}
	}()
}

// handleResult handles the message that a command has returned.
func (s *plainLoop) handleResult(r cmdResult) {
	if r.counted {
		s.pending--
	}

	switch msg := r.msg.(type) {
	case tea.BatchMsg:
		for _, cmd := range msg {
			if cmd != nil {
				s.pending++
				s.startCmd(cmd, true)
			}
		}
	case awaitMsg:
		s.startCmd(tea.Cmd(msg), false)
	default:
		s.execute(s.plain.Update(msg))
	}
}

// flushOutput writes the lines that the terminal has collected.
func (s *plainLoop) flushOutput() {
	for _, line := range s.plain.TakeOutput() {
		if _, err := fmt.Fprintln(s.out, line); err != nil {
			s.err = i18n.Errorf("print an answer: %w", err)
			return
		}
	}
}
