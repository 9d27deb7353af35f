package tui

import (
	"context"
	"fmt"
	"os/exec"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/timeline"
	"github.com/roboconf/workbench/tui/theme"
)

// Plain is the terminal as lines of text, for screen readers, dumb terminals and pipes. It has the same model and the
// same actions. An input line is a command, or the answer to an open question; the result is printed as complete
// lines.
type Plain struct {
	m     *Model
	theme *theme.Theme
	out   []string // lines to print

	asked overlay.Overlay // the last question that was printed
	rest  string          // arguments of a command, which answer the question that it opens
	trace *trace.Trace    // of the current run
	read  int             // number of entries already printed
	still bool            // the end of the run was printed
	job   i18n.Text       // the last progress text printed

	hurry   bool     // the input is not interactive, so simulations run at full speed
	program *program // a program that needs the terminal
	Ended   bool
}

// program runs in the terminal. then returns the message for its end.
type program struct {
	cmd  *exec.Cmd
	then func(error) tea.Msg
}

// NewPlain returns a terminal without a screen. The functions of the configuration are used as for one with a screen.
func NewPlain(cfg Config) *Plain {
	p := &Plain{theme: theme.Quiet().Speaking(cfg.Language)}
	cfg.Exec = func(cmd *exec.Cmd, then func(error) tea.Msg) tea.Cmd {
		p.program = &program{cmd, then}
		return nil
	}

	if find := cfg.Deployments; find != nil { // the same lines must do the same, whether a lab runs or not
		cfg.Deployments = func(ctx context.Context, dir string) []Deployment {
			found := find(ctx, dir)
			for i := range found {
				found[i].Attach = nil
			}
			return found
		}
	}

	p.m = New(cfg)
	p.m.plain = true

	// copied text is printed on its own line
	p.m.th = p.theme
	p.m.clip = p.print

	// nothing is drawn, but only panes that fit on the screen can get the focus
	p.m.layout.w = 120
	p.m.layout.h = 40
	return p
}

// Begin prints which application is open, and how to continue.
func (p *Plain) Begin() tea.Cmd {
	c := p.m.cfg.Course
	switch {
	case p.m.apps.welcome == nil:
		p.opened()
	// otherwise the list of exercises is printed, or an exercise is being opened
	case p.m.top() == nil && (c == nil || c.Begin == 0):
		p.offer()
	}

	p.report("Type help for the commands, quit to exit.")
	p.ask()

	if p.m.texts.watched {
		p.m.later(p.m.cfg.Watch(p.m.ws))
	}

	return p.after()
}

// after returns the commands to run outside of the loop.
func (p *Plain) after() tea.Cmd {
	cmds := p.m.cmds
	p.m.cmds = nil
	return tea.Batch(cmds...)
}

// Update handles a message like the terminal with a screen, and adds the resulting output.
func (p *Plain) Update(msg tea.Msg) tea.Cmd {
	switch msg.(type) {
	case nil:
		return nil
	case tea.QuitMsg:
		p.Ended = true
		return nil
	}

	ws := p.m.ws
	_, cmd := p.m.Update(msg)
	if p.m.ws != ws {
		p.opened()
	}

	p.appendNews()
	return tea.Batch(cmd, p.after()) // some commands were already answered
}

// Type handles an input line.
func (p *Plain) Type(line string) tea.Cmd {
	defer func() { p.rest = "" }() // the rest answers only a question that opens at once, not a later one

	m := p.m
	return p.Update(outcome(func() {
		line = strings.TrimRight(line, " \t\r")
		switch top := m.top(); {
		case top != nil:
			p.answer(top, line)
		case line == "":
		case m.apps.welcome != nil:
			p.choose(line)
		default:
			p.command(line)
		}
	}))
}

// Busy reports whether something is in progress that will end: a job, a simulation that is not idle, or a lab in
// which an instance is changing its state.
func (p *Plain) Busy() bool {
	return p.m.jobs.job != nil || (p.m.runs.run != nil && p.m.runs.run.Busy())
}

// Take returns the lines to print, and clears them.
func (p *Plain) Take() []string {
	out := p.out
	p.out = nil
	return out
}

// report adds a sentence in the user's language to the output.
func (p *Plain) report(text i18n.Text, args ...any) { p.print(p.theme.Translate(text, args...)) }

func (p *Plain) print(line string) { p.out = append(p.out, line) }

// pair adds a name and a text, separated by the colon of the language. Both are already translated.
func (p *Plain) pair(name, sentence string) {
	p.report("%s: %s", name, sentence)
}

// opened prints the open application.
func (p *Plain) opened() {
	m := p.m
	if m.ws == nil {
		return
	}
	p.report("%s is open: %s, %s.", m.ws.Dir(),
		i18n.Plural(len(m.snap.All), "%d file", "%d files"),
		i18n.Plural(len(m.snap.Problems), "%d problem", "%d problems"))
}

// offer lists the samples of the welcome screen.
func (p *Plain) offer() {
	p.report("No application is open. Type the number of a sample, or the path of a folder.")
	for i, s := range p.m.apps.welcome.samples {
		p.out = append(p.out, fmt.Sprintf("%d  %s  %s", i+1, s.Name, p.theme.Translate(s.Title)))
	}
}

// choose opens a sample by number or name, otherwise a folder.
func (p *Plain) choose(line string) {
	w := p.m.apps.welcome

	if line == "quit" || p.theme.Translate("quit") == line {
		p.m.later(tea.Quit)
		return
	}

	for i, s := range w.samples {
		if line == fmt.Sprint(i+1) || line == s.Name {
			p.m.first.openSample(s)
			return
		}
	}

	p.m.apps.openFolder(line)
}

// appendNews adds everything that is new since the last message: results, questions, events of the run.
func (p *Plain) appendNews() {
	m := p.m
	if m.jobs.job != nil {
		if text := m.jobs.job.progress.last(); text != "" && text != p.job {
			p.job = text
			p.report(text)
		}
	}

	p.happened()

	if m.message.Text != "" {
		p.report(m.message.Text)
		m.message = pane.ShowStatus{}
	}

	p.ask()
}

// ask prints a newly opened question. Text after the command answers it directly. A page closes after it was printed.
func (p *Plain) ask() {
	top := p.m.top()
	if form, ok := top.(interface{ Waiting() bool }); ok && form.Waiting() { // it is printed once it has its content
		p.asked = nil
		return
	}

	if top == p.asked {
		return
	}

	p.asked = top

	if top == nil {
		return
	}

	heard := overlay.Hear(top, p.theme)
	if rest := p.rest; rest != "" && (heard.Field || overlay.Chosen(p.theme, heard.Options, rest) >= 0) {
		p.rest = ""
		p.answer(top, rest)
		p.ask()
		return
	}

	p.question(heard)

	if !heard.Field && len(heard.Options) == 0 {
		p.m.drop(top)
		p.asked = nil
	}
}

// question prints a question and its possible answers.
func (p *Plain) question(h overlay.Heard) {
	for _, line := range h.Lines {
		p.report(line)
	}

	for i, o := range h.Options {
		key := fmt.Sprint(i + 1)
		if o.Key != "" {
			key = o.Key
		}
		p.report(i18n.Join("  ", i18n.Raw(key), o.Title, o.Off))
	}

	switch {
	case h.Text != "":
		p.report("Type an answer; an empty line takes %s.", h.Text)
	case h.Field || len(h.Options) > 0:
		p.report("Type an answer, or an empty line to cancel.")
	}
}

// answer sends a line to the open question.
func (p *Plain) answer(top overlay.Overlay, line string) {
	intents, done := overlay.Answer(top, line)
	switch {
	case done:
		p.m.drop(top)
	case overlay.Hear(top, p.theme).Field:
		p.asked = nil // print the remaining options again
	case intents == nil:
		p.report("%s is none of the answers; an empty line leaves the question.", line)
	}

	p.m.doAll(intents)
}

// happened prints the new states of instances, without intermediate ones, and all failures.
func (p *Plain) happened() {
	if p.m.runs.run == nil {
		p.trace = nil
		return
	}

	v := p.m.runs.run.View()
	if v.Trace != p.trace {
		p.trace = v.Trace
		p.read = 0
		p.still = false
		if p.hurry && p.m.runs.sim != nil {
			p.m.runs.sim.SetSpeed(0)
		}
	}

	last := map[string]int{}
	for i := p.read; i < v.Len; i++ {
		if e := v.Trace.At(i); e.Kind == trace.State {
			last[e.Path] = i
		}
	}

	for ; p.read < v.Len; p.read++ {
		if e := v.Trace.At(p.read); e.Problem || (e.Kind == trace.State && last[e.Path] == p.read && lasting(e.To)) {
			p.event(e)
		}
	}

	p.rested(v)
}

// rested prints once that a simulation is idle.
func (p *Plain) rested(v *live.View) {
	rest := p.m.runs.sim != nil && !p.m.runs.sim.Awake() && !p.m.runs.sim.Paused()
	if rest && !p.still {
		n := tallyOf(v)
		started := n.started
		waiting := n.waiting
		failed := n.failed
		p.report("At rest after %s: %d of %d started, %d waiting, %d failed.",
			pane.Clock(v.Now), started, len(v.Statuses), waiting, failed)
	}

	p.still = rest
}

// lasting reports whether a state is not an intermediate one.
func lasting(state string) bool {
	s, err := lifecycle.ParseState(state)
	return err != nil || !s.Transitive() // an error means no state: the instance was removed
}

func (p *Plain) event(e trace.Entry) {
	what := p.theme.Translate(timeline.KindName(e.Kind))
	if e.Kind == trace.State {
		what = pane.StyleByName(p.theme, e.To).Word
	}

	line := strings.Join(strings.Fields(pane.Clock(e.At)+" "+e.Path+" "+what), " ")
	if text := p.theme.Translate(e.Words); text != "" && text != what {
		line += ", " + text
	}

	p.out = append(p.out, line)
}
