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
type await func() tea.Msg

// markAsWaiting wraps a command that only waits, so that it does not count as pending.
func waiting(cmd tea.Cmd) tea.Cmd {
	if cmd == nil {
		return nil
	}
	return func() tea.Msg { return await(cmd) }
}

// cmdResult is the message that a command has returned.
type result struct {
	msg tea.Msg
	// the command is included in plainLoop.pending
	counted bool
}

// plainLoop is the event loop of a Plain. It reads lines, executes commands and prints the output.
type speech struct {
	p       *Plain
	ctx     context.Context
	in      io.Reader
	out     io.Writer
	results chan result
	pending int // the number of running commands, except for commands that only wait
	failure error
}

// Speak runs a terminal without a screen until the user quits, the input ends, or ctx is cancelled. If interactive is
// set, each line is handled immediately, and events are printed in between. Otherwise the next line is read when the
// previous one is finished, and simulations run at full speed.
func Speak(ctx context.Context, cfg Config, in io.Reader, out io.Writer, talks bool) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Getenv == nil {
		cfg.Getenv = os.Getenv
	}

	watch := cfg.Watch
	hear := cfg.WaitForUpdate
	if watch == nil {
		watch = Watcher(ctx)
	}
	if hear == nil {
		hear = Listen
	}

	cfg.Watch = func(ws *workspace.Workspace) tea.Cmd { return waiting(watch(ws)) }
	cfg.WaitForUpdate = func(l live.Lab) tea.Cmd { return waiting(hear(l)) }
	cfg.After = func(d time.Duration, make func(time.Time) tea.Msg) tea.Cmd { return waiting(tea.Tick(d, make)) }
	s := &speech{p: NewPlain(cfg), ctx: ctx, in: in, out: out, results: make(chan result)}
	s.p.hurry = !talks
	defer s.p.m.Abandon()

	s.do(s.p.Begin())
	s.run(talks)
	return s.failure
}

// run is the event loop. It handles lines and results one at a time.
func (s *speech) run(talks bool) {
	wanted := make(chan struct{})
	lines := make(chan string)
	defer close(wanted)

	go read(s.ctx, s.in, wanted, lines)

	asked := false
	over := false
	for !s.p.Ended && s.failure == nil {
		idle := s.pending == 0 && !s.p.Busy()
		if over && idle {
			s.unsaved()
			return
		}

		ask := wanted
		mustFinishFirst := !talks && !idle
		if asked || over || mustFinishFirst {
			ask = nil
		}

		select {
		case ask <- struct{}{}:
			asked = true
		case line, open := <-lines:
			asked = false
			if !open {
				over = true
				lines = nil
				continue
			}
			s.do(s.p.Type(line))
		case r := <-s.results:
			s.receive(r)
		case <-s.ctx.Done():
			return
		}
	}
}

// readLines reads and sends one line for each request. In between, programs such as a shell can read the input.
func read(ctx context.Context, in io.Reader, wanted <-chan struct{}, lines chan<- string) {
	defer close(lines)

	scanner := bufio.NewScanner(in)
	for range wanted {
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
func (s *speech) do(cmd tea.Cmd) {
	s.print()

	if cmd != nil {
		s.pending++
		s.start(cmd, true)
	}

	if program := s.p.program; program != nil {
		s.p.program = nil
		program.cmd.Stdin = s.in
		program.cmd.Stdout = s.out
		program.cmd.Stderr = s.out
		s.do(s.p.Update(program.then(program.cmd.Run())))
	}
}

// startCmd runs a command in a goroutine and sends its result to the event loop.
func (s *speech) start(cmd tea.Cmd, counted bool) {
	go func() {
		select {
		case s.results <- result{cmd(), counted}:
		case <-s.ctx.Done():
		}
	}()
}

// handleResult handles the message that a command has returned.
func (s *speech) receive(r result) {
	if r.counted {
		s.pending--
	}

	switch msg := r.msg.(type) {
	case tea.BatchMsg:
		for _, cmd := range msg {
			if cmd != nil {
				s.pending++
				s.start(cmd, true)
			}
		}
	case await:
		s.start(tea.Cmd(msg), false)
	default:
		s.do(s.p.Update(msg))
	}
}

// flushOutput writes the lines that the terminal has collected.
func (s *speech) print() {
	for _, line := range s.p.Take() {
		if _, err := fmt.Fprintln(s.out, line); err != nil {
			s.failure = i18n.Errorf("print an answer: %w", err)
			return
		}
	}
}
