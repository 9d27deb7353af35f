package automation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/source"
)

var (
	noInstance    i18n.Text = "There is no instance %s here."
	isInstance    i18n.Text = "**instance** %s of %s"
	below         i18n.Text = "%d instance below it"
	belowN        i18n.Text = "%d instances below it"
	isMachine     i18n.Text = "It is a machine."
	runsOn        i18n.Text = "It runs on %s."
	madeAbove     i18n.Text = "An instruction above creates it."
	isComponent   i18n.Text = "**component** %s, installed by %s"
	nobodyNames   i18n.Text = "Nothing declares %s."
	hasInstances  i18n.Text = "%d instance"
	hasInstancesN i18n.Text = "%d instances"
	isTarget      i18n.Text = "**target** %s (%s), for %s"
	otherTarget   i18n.Text = "No target definition of the project has the id %s."
	willBe        i18n.Text = "The new path will be %s."
	hasValue      i18n.Text = "Its value here: %s"
	hasNone       i18n.Text = "No instance gives it a value, so instructions that use it are skipped."
	laterValue    i18n.Text = "Its value is known when the command runs: %s"
	unknownName   i18n.Text = "Nothing above defines %s."
	isVariable    i18n.Text = "**variable** %s"
	noCommand     i18n.Text = "No file makes the command %s."
	isCommand     i18n.Text = "**command** %s"
	runByRules    i18n.Text = "Run by rules: %s"
	runByCommands i18n.Text = "Run by commands: %s"
	runByJobs     i18n.Text = "Run by jobs: %s"
	hasSubject    i18n.Text = "Subject: %s"
	reachedOnly   i18n.Text = "This state cannot be requested."
)

// Hover describes the keyword, path or variable at a place of a script.
func (Commands) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	p, ok := openScript(g, file)
	if !ok {
		return langquery.Hover{}, false
	}

	at = render.Clamp(p.text, at)
	l, ok := p.LineAt(at)
	if !ok || l.Instruction == nil || (l.Comment.Len() > 0 && at >= l.Comment.Start) {
		return langquery.Hover{}, false
	}

	h := &scriptHover{scriptPage: p, line: l, at: at}
	if span, ok := h.describeWord(); ok {
		return h.Hover(span)
	}

	return langquery.Hover{}, false
}

// scriptHover builds the description of a place in a script. Its describe methods add paragraphs to the Sheet.
type scriptHover struct {
	*scriptPage
	render.Sheet
	line command.Line
	at   int
	seen *command.State
}

// stateBefore returns the state of the application before the instruction.
func (h *scriptHover) state() command.State {
	if h.seen == nil {
		s := command.Before(h.File, h.context(), h.at)
		h.seen = &s
	}
	return *h.seen
}

// describeWord finds the word at the place and describes it.
func (h *scriptHover) describeWord() (source.Span, bool) {
	for _, v := range h.line.Variables {
		if v.Contains(h.at) {
			h.mention(v.Of(h.text))
			return v, true
		}
	}

	for _, w := range h.line.Instruction.Keywords() {
		if w.Contains(h.at) {
			h.keyword(w)
			return w, true
		}
	}

	in := h.line.Instruction

	type told struct {
		command.Part
		progress func(text string)
	}

	var conditions []told
	for _, path := range in.Exists {
		conditions = append(conditions, told{path, h.instance})
	}

	for _, part := range append(conditions, []told{
		{in.Path, h.instance},
		{in.Under, h.instance},
		{in.Component, h.component},
		{in.Name, h.newName},
		{in.Target, h.target},
		{in.Status, h.status},
		{in.Command, h.commandOf},
		{in.Variable, h.variable},
		{in.Value, func(string) { h.variable(in.Variable.Text) }},
		{in.Message, h.message},
		{in.File, h.fileName},
	}...) {
		if part.Span.Len() > 0 && part.Span.Contains(h.at) {
			part.progress(part.Text)
			return part.Span, true
		}
	}

	return source.Span{}, false
}

func (h *scriptHover) keyword(w source.Span) {
	word := strings.ToLower(strings.Join(strings.Fields(strings.ReplaceAll(w.Of(h.text), "\\", " ")), " "))
	if does, ok := instructions[h.line.Instruction.Kind]; ok &&
		(word == string(h.line.Instruction.Kind) || word == "status") {
		h.Add(locale.In(h.Language, does))
		return
	}

	for _, b := range bulks {
		if b.verb == h.line.Instruction.Verb && strings.HasPrefix(word, strings.Fields(b.verb)[0]) {
			h.Add(render.Named(h.Language, b.verb, b.does))
			return
		}
	}

	h.Add(locale.In(h.Language, connectives[word]))
}

// resolve replaces variables by their current values.
func (h *scriptHover) resolve(text string) string {
	if strings.Contains(text, "$(") {
		return replaced(text, h.state().Variables)
	}
	return text
}

func (h *scriptHover) instance(text string) {
	path := h.resolve(text)
	s := h.state()
	for _, v := range s.Variables {
		if v.Disabled && strings.Contains(text, "$("+v.Name+")") {
			h.Add(locale.In(h.Language, hasNone))
			return
		}

		if v.Later && strings.Contains(text, "$("+v.Name+")") {
			h.worth(v, h.definition(v))
			return
		}
	}

	component, ok := s.Instances[path]
	if !ok {
		h.Add(locale.In(h.Language, noInstance, render.Code(path)))
		return
	}

	h.Add(locale.In(h.Language, isInstance, render.Code(path), render.Code(component)))
	graph := h.Result.App.Graph
	if c := graph.Component(component); c != nil {
		switch {
		case graph.IsMachine(c):
			h.Add(locale.In(h.Language, isMachine))
		default:
			h.Add(locale.In(h.Language, runsOn, render.Code(h.machineOf(path))))
		}
		h.Add(render.Prose(c.Doc))
	}

	first, _ := slices.BinarySearch(s.Paths, path+"/")
	end, _ := slices.BinarySearch(s.Paths, path+"0") // "0" is the character after the slash
	if n := end - first; n > 0 {
		h.Add(locale.Count(h.Language, n, below, belowN))
	}

	if model.Find(h.Result.App.Instances, path) == nil {
		h.Add(locale.In(h.Language, madeAbove))
	}
}

// machineOf returns the nearest machine above an instance.
func (h *scriptHover) machineOf(path string) string {
	graph := h.Result.App.Graph
	for at := path; at != ""; at = model.Parent(at) {
		if c := graph.Component(h.state().Instances[at]); c != nil && graph.IsMachine(c) {
			return at
		}
	}
	return path
}

func (h *scriptHover) component(text string) { h.Add(componentText(h.project, h.resolve(text))) }

// componentText describes a component.
func componentText(p *project, name string) string {
	graph := p.Result.App.Graph
	c := graph.Component(name)
	if c == nil {
		return locale.In(p.Language, nobodyNames, render.Code(name))
	}

	var s render.Sheet
	s.Add(locale.In(p.Language, isComponent, render.Code(name), render.Code(graph.Installer(c))))
	s.Add(render.Prose(c.Doc))
	s.Add(locale.Count(p.Language, p.countOf(name), hasInstances, hasInstancesN))

	return s.String()
}

// describeNewName shows the path that an instruction will give to an instance.
func (h *scriptHover) newName(text string) {
	in := h.line.Instruction
	parent := h.resolve(in.Under.Text)
	if path := h.resolve(in.Path.Text); in.Kind == command.Rename && strings.Contains(path, "/") {
		parent = model.Parent(path)
	}

	h.Add(locale.In(h.Language, willBe, render.Code(parent+"/"+h.resolve(text))))
}

func (h *scriptHover) target(text string) {
	for _, d := range h.definitions() {
		if d.id == h.resolve(text) {
			h.Add(locale.In(h.Language, isTarget, render.Code(d.id), d.handler, render.Code(d.component)))
			h.Add(d.name)
			return
		}
	}

	h.Add(locale.In(h.Language, otherTarget, render.Code(text)))
}

func (h *scriptHover) status(text string) {
	name := strings.ReplaceAll(strings.ToUpper(strings.Join(strings.Fields(strings.ReplaceAll(text, "_", " ")), "_")),
		"_AND_", "_")
	for _, s := range states {
		if s.name == name {
			h.Add(render.Named(h.Language, s.name, s.means))
			return
		}
	}

	h.Add(locale.In(h.Language, reachedOnly))
}

func (h *scriptHover) commandOf(text string) { h.Add(h.commandText(h.resolve(text))) }

// commandText describes a command and the rules and commands that run it.
func (p *project) commandText(name string) string {
	s, ok := p.command(name)
	if !ok {
		return locale.In(p.Language, noCommand, render.Code(name))
	}

	var sheet render.Sheet
	sheet.Add(locale.In(p.Language, isCommand, render.Code(name)) + " (" + render.Code(s.file) + ")")
	sheet.Add(p.summary(name))

	rules, commands, jobs := p.runners(name)
	if len(rules) > 0 {
		sheet.Add(locale.In(p.Language, runByRules, render.List(p.Language, rules)))
	}
	if len(commands) > 0 {
		sheet.Add(locale.In(p.Language, runByCommands, render.List(p.Language, commands)))
	}
	if len(jobs) > 0 {
		sheet.Add(locale.In(p.Language, runByJobs, render.List(p.Language, jobs)))
	}

	return sheet.String()
}

// maxSummaryLines is the number of instructions that the summary of a command displays.
const summarised = 6

// summary returns the first instructions of a command, with the comment above them.
func (p *project) summary(name string) string {
	s, ok := p.command(name)
	if !ok {
		return ""
	}

	var lines []string
	more := 0
	for _, l := range s.Lines() {
		switch {
		case l.Instruction == nil:
		case len(lines) < summarised:
			lines = append(lines, joined(l.Instruction))
		default:
			more++
		}
	}

	if more > 0 {
		lines = append(lines, fmt.Sprintf("… (+%d)", more))
	}

	if len(lines) == 0 {
		return ""
	}

	return "```roboconf-commands\n" + strings.Join(lines, "\n") + "\n```"
}

// variable describes a variable at its definition, with its new value.
func (h *scriptHover) variable(name string) {
	h.Add(locale.In(h.Language, isVariable, render.Code(name)))
	after := command.Before(h.File, h.context(), h.line.Whole.End+1)

	if h.line.Whole.End >= len(h.text) {
		h.worth(lastGiven(command.Run(h.File, h.context()), h.line), h.line.Instruction.Value.Text)
		return
	}

	for _, v := range after.Variables {
		if v.Name == name {
			h.worth(v, h.line.Instruction.Value.Text)
		}
	}
}

// definedValue returns the variable that the line l, the last line of the script, defines in the result of a run.
func lastGiven(r *command.Result, l command.Line) (v command.Variable) {
	for _, in := range r.Instructions {
		if in.Line.Start == l.Instruction.Line.Start {
			v.Value = in.Given
			v.Disabled = in.Disabled
			v.Later = in.Later
		}
	}

	return v
}

// describeValue shows the value of a variable. written is the text of its definition, if it is known.
func (h *scriptHover) worth(v command.Variable, written string) {
	switch {
	case v.Disabled:
		h.Add(locale.In(h.Language, hasNone))
	case v.Later && written == "":
		h.Add(h.laterText(v.Name))
	case v.Later || !foreseen(written):
		h.Add(locale.In(h.Language, laterValue, render.Code(written)))
	default:
		h.Add(locale.In(h.Language, hasValue, render.Code(v.Value)))
	}
}

// describeVariableUse describes a use of a variable, $(name).
func (h *scriptHover) mention(text string) {
	for _, g := range generators {
		if word, _, _ := strings.Cut(strings.TrimSuffix(g.text, ")"), " "); strings.HasPrefix(text, word) {
			h.Add(render.Named(h.Language, g.text, g.does))
			if h.line.Instruction.Kind == command.Define && h.line.Instruction.Variable.Text != "" {
				h.variable(h.line.Instruction.Variable.Text)
			}
			return
		}
	}

	name := strings.TrimSuffix(strings.TrimPrefix(text, "$("), ")")
	for _, v := range h.state().Variables {
		if v.Name == name {
			h.Add(locale.In(h.Language, isVariable, render.Code(name)))
			h.worth(v, h.definition(v))
			return
		}
	}

	h.Add(locale.In(h.Language, unknownName, render.Code(name)))
}

// definition returns the text of the last definition of a variable above the place.
func (h *scriptHover) definition(v command.Variable) (written string) {
	for _, l := range h.Lines() {
		if l.Whole.End >= h.line.Whole.Start {
			break
		}

		if l.Instruction != nil && l.Instruction.Kind == command.Define && l.Instruction.Variable.Text == v.Name {
			written = l.Instruction.Value.Text
		}
	}

	return written
}

func (h *scriptHover) message(text string) {
	subject, body, ok := strings.Cut(h.resolve(text), "\n")
	if rest, found := strings.CutPrefix(subject, "Subject:"); found && ok {
		h.Add(locale.In(h.Language, hasSubject, render.Code(strings.TrimSpace(rest))))
		h.Add("```\n" + body + "\n```")
		return
	}
	h.Add("```\n" + h.resolve(text) + "\n```")
}

func (h *scriptHover) fileName(text string) {
	h.Add(render.Code(h.resolve(text)))
	if strings.Contains(text, "%TMP%") {
		h.Add(render.Named(h.Language, "%TMP%", temporary))
	}
}
