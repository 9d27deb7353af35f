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
	model *Model
	theme *theme.Theme
	out   []string // the lines that have not been printed yet

	// printedQuestion is the last question that was printed.
	printedQuestion overlay.Overlay
	// pendingAnswer contains the arguments of a command, which answer the question that the command opens.
	pendingAnswer string
	// trace is the trace of the current run.
	trace *trace.Trace
	// printedEntries is the number of trace entries that were already printed.
	printedEntries int
	// idlePrinted is true once it was printed that the simulation is at rest.
	idlePrinted bool
	// printedProgress is the last progress message of a job that was printed.
	printedProgress i18n.Text

	// fullSpeed makes simulations run at full speed, because the input is not interactive.
	fullSpeed bool
	// program is a program that waits to get the terminal, or nil.
	program *externalProgram
	Ended   bool
}

// externalProgram is a program that runs in the terminal. then returns the message to send when it has exited.
type externalProgram struct {
	cmd  *exec.Cmd
	then func(error) tea.Msg
}

// NewPlain returns a terminal without a screen. It uses the functions of the configuration like a terminal with a
// screen does.
func NewPlain(cfg Config) *Plain {
	p := &Plain{theme: theme.Quiet().WithLanguage(cfg.Language)}
	cfg.Exec = func(cmd *exec.Cmd, then func(error) tea.Msg) tea.Cmd {
		p.program = &externalProgram{cmd, then}
		return nil
	}

	// The same input must have the same effect whether or not a lab is running, so never attach to one.
	if find := cfg.Deployments; find != nil {
		cfg.Deployments = func(ctx context.Context, dir string) []Deployment {
			found := find(ctx, dir)
			for i := range found {
				found[i].Attach = nil
			}
			return found
		}
	}

	p.model = newModel(cfg, true)
	p.model.theme = p.theme
	p.model.clipboard = p.print // copied text is printed on its own line

	// Nothing is drawn, but only panes that fit on the screen can get the focus.
	p.model.layout.width = 120
	p.model.layout.height = 40
	return p
}

// Begin prints which application is open, and how to continue.
func (p *Plain) Begin() tea.Cmd {
	c := p.model.cfg.Course
	switch {
	case p.model.apps.welcome == nil:
		p.printOpenApplication()
	case p.model.topOverlay() == nil && (c == nil || c.Begin == 0):
		// There is neither a list of exercises to print nor an exercise that is being opened.
		p.printSamples()
	}

	p.printf("Type help for the commands, quit to exit.")
	p.printNewQuestion()

	if p.model.files.watched {
		p.model.queueCmd(p.model.cfg.Watch(p.model.ws))
	}

	return p.takeCmds()
}

// takeCmds returns the queued commands as one batch, and clears the queue.
func (p *Plain) takeCmds() tea.Cmd {
	cmds := p.model.cmds
	p.model.cmds = nil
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

	ws := p.model.ws
	_, cmd := p.model.Update(msg)
	if p.model.ws != ws {
		p.printOpenApplication()
	}

	p.printUpdates()
	return tea.Batch(cmd, p.takeCmds()) // answering a question may have queued more commands
}

// HandleLine uses a line that the user typed as the answer to the open question, as the sample or folder to open on the
// welcome screen, or else as a command. It returns the command of the resulting update.
func (p *Plain) HandleLine(line string) tea.Cmd {
	// The arguments only answer a question that opens immediately, not a later one.
	defer func() { p.pendingAnswer = "" }()

	m := p.model
	return p.Update(callbackMsg(func() {
		line = strings.TrimRight(line, " \t\r")
		switch top := m.topOverlay(); {
		case top != nil:
			p.answerQuestion(top, line)
		case line == "":
			// An empty line outside a question does nothing.
		case m.apps.welcome != nil:
			p.openSampleOrFolder(line)
		default:
			p.runCommand(line)
		}
	}))
}

// Busy reports whether something is in progress that will end: a job, a simulation that is not idle, or a lab in
// which an instance is changing its state.
func (p *Plain) Busy() bool {
	return p.model.jobs.current != nil || (p.model.runs.run != nil && p.model.runs.run.Busy())
}

// TakeOutput returns the lines to print, and clears them.
func (p *Plain) TakeOutput() []string {
	out := p.out
	p.out = nil
	return out
}

// printf translates a sentence into the user's language and adds it to the output.
func (p *Plain) printf(text i18n.Text, args ...any) { p.print(p.theme.Translate(text, args...)) }

func (p *Plain) print(line string) { p.out = append(p.out, line) }

// printPair adds a name and a text to the output, separated by the colon of the user's language. Both are already
// translated.
func (p *Plain) printPair(name, sentence string) {
	p.printf("%s: %s", name, sentence)
}

// printOpenApplication prints the folder of the open application, with its numbers of files and problems.
func (p *Plain) printOpenApplication() {
	m := p.model
	if m.ws == nil {
		return
	}
	p.printf("%s is open: %s, %s.", m.ws.Dir(),
		i18n.Plural(len(m.snap.All), "%d file", "%d files"),
		i18n.Plural(len(m.snap.Problems), "%d problem", "%d problems"))
}

// printSamples lists the samples of the welcome screen.
func (p *Plain) printSamples() {
	p.printf("No application is open. Type the number of a sample, or the path of a folder.")
	for i, s := range p.model.apps.welcome.samples {
		p.out = append(p.out, fmt.Sprintf("%d  %s  %s", i+1, s.Name, p.theme.Translate(s.Title)))
	}
}

// openSampleOrFolder handles an input line on the welcome screen. The line is "quit", the number or name of a sample,
// or the path of a folder.
func (p *Plain) openSampleOrFolder(line string) {
	w := p.model.apps.welcome

	if line == "quit" || p.theme.Translate("quit") == line {
		p.model.queueCmd(tea.Quit)
		return
	}

	for i, s := range w.samples {
		if line == fmt.Sprint(i+1) || line == s.Name {
			p.model.welcomeScreen.openSample(s)
			return
		}
	}

	p.model.apps.openFolder(line)
}

// printUpdates prints everything that is new since the last message: results, questions and events of the run.
func (p *Plain) printUpdates() {
	m := p.model
	if m.jobs.current != nil {
		if text := m.jobs.current.progress.get(); text != "" && text != p.printedProgress {
			p.printedProgress = text
			p.printf(text)
		}
	}

	p.printRunEvents()

	if m.message.Text != "" {
		p.printf(m.message.Text)
		m.message = pane.ShowStatus{}
	}

	p.printNewQuestion()
}

// printNewQuestion prints a question that has just been opened, unless the arguments of the command answer it. A page
// is closed after it was printed.
func (p *Plain) printNewQuestion() {
	top := p.model.topOverlay()
	// A form is printed once it has its content.
	if form, ok := top.(interface{ Waiting() bool }); ok && form.Waiting() {
		p.printedQuestion = nil
		return
	}

	if top == p.printedQuestion {
		return
	}

	p.printedQuestion = top

	if top == nil {
		return
	}

	heard := overlay.PlainTextOf(top, p.theme)
	rest := p.pendingAnswer
	isAnswered := rest != "" && (heard.Field || overlay.Chosen(p.theme, heard.Options, rest) >= 0)
	if isAnswered {
		p.pendingAnswer = ""
		p.answerQuestion(top, rest)
		p.printNewQuestion()
		return
	}

	p.printQuestion(heard)

	if !heard.Field && len(heard.Options) == 0 {
		p.model.closeOverlay(top)
		p.printedQuestion = nil
	}
}

// printQuestion prints a question and its possible answers.
func (p *Plain) printQuestion(h overlay.PlainText) {
	for _, line := range h.Lines {
		p.printf(line)
	}

	for i, o := range h.Options {
		key := fmt.Sprint(i + 1)
		if o.Key != "" {
			key = o.Key
		}
		p.printf(i18n.Join("  ", i18n.Raw(key), o.Title, o.Off))
	}

	switch {
	case h.Text != "":
		p.printf("Type an answer; an empty line takes %s.", h.Text)
	case h.Field || len(h.Options) > 0:
		p.printf("Type an answer, or an empty line to cancel.")
	}
}

// answerQuestion sends a line to the open question.
func (p *Plain) answerQuestion(top overlay.Overlay, line string) {
	intents, done := overlay.Answer(top, line)
	switch {
	case done:
		p.model.closeOverlay(top)
	case overlay.PlainTextOf(top, p.theme).Field:
		p.printedQuestion = nil // print the remaining options again
	case intents == nil:
		p.printf("%s is none of the answers; an empty line leaves the question.", line)
	}

	p.model.dispatchAll(intents)
}

// printRunEvents prints all new failures and the new states of instances, without intermediate states.
func (p *Plain) printRunEvents() {
	if p.model.runs.run == nil {
		p.trace = nil
		return
	}

	v := p.model.runs.run.View()
	if v.Trace != p.trace {
		p.trace = v.Trace
		p.printedEntries = 0
		p.idlePrinted = false
		if p.fullSpeed && p.model.runs.sim != nil {
			p.model.runs.sim.SetSpeed(0)
		}
	}

	last := map[string]int{}
	for i := p.printedEntries; i < v.Len; i++ {
		if e := v.Trace.At(i); e.Kind == trace.State {
			last[e.Path] = i
		}
	}

	for ; p.printedEntries < v.Len; p.printedEntries++ {
		e := v.Trace.At(p.printedEntries)
		isLatestState := e.Kind == trace.State && last[e.Path] == p.printedEntries
		if e.Problem || (isLatestState && isStableState(e.To)) {
			p.printEntry(e)
		}
	}

	p.printIfAtRest(v)
}

// printIfAtRest prints once that a simulation has become idle.
func (p *Plain) printIfAtRest(v *live.View) {
	atRest := p.model.runs.sim != nil && !p.model.runs.sim.Awake() && !p.model.runs.sim.Paused()
	if atRest && !p.idlePrinted {
		n := countInstances(v)
		p.printf("At rest after %s: %d of %d started, %d waiting, %d failed.",
			pane.FormatClock(v.Now), n.started, len(v.Statuses), n.waiting, n.failed)
	}

	p.idlePrinted = atRest
}

// isStableState reports whether a state is not an intermediate one.
func isStableState(state string) bool {
	s, err := lifecycle.ParseState(state)
	return err != nil || !s.Transitive() // an error means no state: the instance was removed
}

// printEntry prints a trace entry as one line.
func (p *Plain) printEntry(e trace.Entry) {
	what := p.theme.Translate(timeline.KindName(e.Kind))
	if e.Kind == trace.State {
		what = pane.StyleByName(p.theme, e.To).Word
	}

	line := strings.Join(strings.Fields(pane.FormatClock(e.At)+" "+e.Path+" "+what), " ")
	if text := p.theme.Translate(e.Words); text != "" && text != what {
		line += ", " + text
	}

	p.out = append(p.out, line)
}
