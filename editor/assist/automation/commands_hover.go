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
	msgNoInstance          i18n.Text = "There is no instance %s here."
	msgIsInstance          i18n.Text = "**instance** %s of %s"
	msgInstanceBelow       i18n.Text = "%d instance below it"
	msgInstancesBelow      i18n.Text = "%d instances below it"
	msgIsMachine           i18n.Text = "It is a machine."
	msgRunsOn              i18n.Text = "It runs on %s."
	msgCreatedAbove        i18n.Text = "An instruction above creates it."
	msgIsComponent         i18n.Text = "**component** %s, installed by %s"
	msgNotDeclared         i18n.Text = "Nothing declares %s."
	msgInstanceCount       i18n.Text = "%d instance"
	msgInstanceCountPlural i18n.Text = "%d instances"
	msgIsTarget            i18n.Text = "**target** %s (%s), for %s"
	msgUnknownTarget       i18n.Text = "No target definition of the project has the id %s."
	msgNewPath             i18n.Text = "The new path will be %s."
	msgHasValue            i18n.Text = "Its value here: %s"
	msgNoValue             i18n.Text = "No instance gives it a value, so instructions that use it are skipped."
	msgRuntimeValue        i18n.Text = "Its value is known when the command runs: %s"
	msgUnknownName         i18n.Text = "Nothing above defines %s."
	msgIsVariable          i18n.Text = "**variable** %s"
	msgNoCommand           i18n.Text = "No file makes the command %s."
	msgIsCommand           i18n.Text = "**command** %s"
	msgRunByRules          i18n.Text = "Run by rules: %s"
	msgRunByCommands       i18n.Text = "Run by commands: %s"
	msgRunByJobs           i18n.Text = "Run by jobs: %s"
	msgHasSubject          i18n.Text = "Subject: %s"
	msgStateNotRequestable i18n.Text = "This state cannot be requested."
)

// Hover describes the keyword, path or variable at a place of a script.
func (Commands) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	p, ok := openScript(snap, file)
	if !ok {
		return langquery.Hover{}, false
	}

	at = render.Clamp(p.text, at)
	l, ok := p.LineAt(at)
	if !ok || l.Instruction == nil || (l.Comment.Len() > 0 && at >= l.Comment.Start) {
		return langquery.Hover{}, false
	}

	h := &scriptHover{scriptDocument: p, line: l, at: at}
	if span, ok := h.describeWord(); ok {
		return h.Hover(span)
	}

	return langquery.Hover{}, false
}

// scriptHover builds the description of a place in a script. Its describe methods add paragraphs to the Sheet.
type scriptHover struct {
	*scriptDocument
	render.Sheet
	line        command.Line
	at          int
	cachedState *command.State
}

// stateBefore returns the state of the application before the instruction.
func (h *scriptHover) stateBefore() command.State {
	if h.cachedState == nil {
		s := command.Before(h.File, h.commandContext(), h.at)
		h.cachedState = &s
	}
	return *h.cachedState
}

// describeWord finds the word at the place and describes it.
func (h *scriptHover) describeWord() (source.Span, bool) {
	for _, v := range h.line.Variables {
		if v.Contains(h.at) {
			h.describeVariableUse(v.Of(h.text))
			return v, true
		}
	}

	for _, w := range h.line.Instruction.Keywords() {
		if w.Contains(h.at) {
			h.describeKeyword(w)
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
		conditions = append(conditions, told{path, h.describeInstance})
	}

	for _, part := range append(conditions, []told{
		{in.Path, h.describeInstance},
		{in.Under, h.describeInstance},
		{in.Component, h.describeComponent},
		{in.Name, h.describeNewName},
		{in.Target, h.describeTarget},
		{in.Status, h.describeStatus},
		{in.Command, h.describeCommand},
		{in.Variable, h.describeDefinition},
		{in.Value, func(string) { h.describeDefinition(in.Variable.Text) }},
		{in.Message, h.describeMessage},
		{in.File, h.describeFileName},
	}...) {
		if part.Span.Len() > 0 && part.Span.Contains(h.at) {
			part.progress(part.Text)
			return part.Span, true
		}
	}

	return source.Span{}, false
}

func (h *scriptHover) describeKeyword(w source.Span) {
	word := strings.ToLower(strings.Join(strings.Fields(strings.ReplaceAll(w.Of(h.text), "\\", " ")), " "))
	if does, ok := instructionDocs[h.line.Instruction.Kind]; ok &&
		(word == string(h.line.Instruction.Kind) || word == "status") {
		h.Add(locale.In(h.Language, does))
		return
	}

	for _, b := range bulkInstructions {
		if b.verb == h.line.Instruction.Verb && strings.HasPrefix(word, strings.Fields(b.verb)[0]) {
			h.Add(render.Named(h.Language, b.verb, b.does))
			return
		}
	}

	h.Add(locale.In(h.Language, connectiveDocs[word]))
}

// resolveVariables replaces variables by their current values.
func (h *scriptHover) resolveVariables(text string) string {
	if strings.Contains(text, "$(") {
		return substituteVariables(text, h.stateBefore().Variables)
	}
	return text
}

// describeInstance adds to the hover what the instance at the path in text is before the current instruction: its
// component, its machine and the number of instances below it. If the instance does not exist, or a variable in the
// path has no value yet, the hover says that instead.
func (h *scriptHover) describeInstance(text string) {
	path := h.resolveVariables(text)
	s := h.stateBefore()
	for _, v := range s.Variables {
		if v.Disabled && strings.Contains(text, "$("+v.Name+")") {
			h.Add(locale.In(h.Language, msgNoValue))
			return
		}

		if v.Later && strings.Contains(text, "$("+v.Name+")") {
			h.describeValue(v, h.lastDefinitionText(v))
			return
		}
	}

	component, ok := s.Instances[path]
	if !ok {
		h.Add(locale.In(h.Language, msgNoInstance, render.Code(path)))
		return
	}

	h.Add(locale.In(h.Language, msgIsInstance, render.Code(path), render.Code(component)))
	graph := h.Result.App.Graph
	if c := graph.Component(component); c != nil {
		switch {
		case graph.IsMachine(c):
			h.Add(locale.In(h.Language, msgIsMachine))
		default:
			h.Add(locale.In(h.Language, msgRunsOn, render.Code(h.machineOf(path))))
		}
		h.Add(render.EscapeMarkdown(c.Doc))
	}

	first, _ := slices.BinarySearch(s.Paths, path+"/")
	end, _ := slices.BinarySearch(s.Paths, path+"0") // "0" is the character after the slash
	if n := end - first; n > 0 {
		h.Add(locale.Count(h.Language, n, msgInstanceBelow, msgInstancesBelow))
	}

	if model.Find(h.Result.App.Instances, path) == nil {
		h.Add(locale.In(h.Language, msgCreatedAbove))
	}
}

// machineOf returns the nearest machine above an instance.
func (h *scriptHover) machineOf(path string) string {
	graph := h.Result.App.Graph
	for at := path; at != ""; at = model.Parent(at) {
		if c := graph.Component(h.stateBefore().Instances[at]); c != nil && graph.IsMachine(c) {
			return at
		}
	}
	return path
}

func (h *scriptHover) describeComponent(text string) {
	h.Add(componentText(h.project, h.resolveVariables(text)))
}

// componentText describes a component.
func componentText(p *project, name string) string {
	graph := p.Result.App.Graph
	c := graph.Component(name)
	if c == nil {
		return locale.In(p.Language, msgNotDeclared, render.Code(name))
	}

	var s render.Sheet
	s.Add(locale.In(p.Language, msgIsComponent, render.Code(name), render.Code(graph.Installer(c))))
	s.Add(render.EscapeMarkdown(c.Doc))
	s.Add(locale.Count(p.Language, p.countInstances(name), msgInstanceCount, msgInstanceCountPlural))

	return s.String()
}

// describeNewName shows the path that an instruction will give to an instance.
func (h *scriptHover) describeNewName(text string) {
	in := h.line.Instruction
	parent := h.resolveVariables(in.Under.Text)
	if path := h.resolveVariables(in.Path.Text); in.Kind == command.Rename && strings.Contains(path, "/") {
		parent = model.Parent(path)
	}

	h.Add(locale.In(h.Language, msgNewPath, render.Code(parent+"/"+h.resolveVariables(text))))
}

func (h *scriptHover) describeTarget(text string) {
	for _, d := range h.targetDefinitions() {
		if d.id == h.resolveVariables(text) {
			h.Add(locale.In(h.Language, msgIsTarget, render.Code(d.id), d.handler, render.Code(d.component)))
			h.Add(d.name)
			return
		}
	}

	h.Add(locale.In(h.Language, msgUnknownTarget, render.Code(text)))
}

func (h *scriptHover) describeStatus(text string) {
	name := strings.ReplaceAll(strings.ToUpper(strings.Join(strings.Fields(strings.ReplaceAll(text, "_", " ")), "_")),
		"_AND_", "_")
	for _, s := range requestableStates {
		if s.name == name {
			h.Add(render.Named(h.Language, s.name, s.means))
			return
		}
	}

	h.Add(locale.In(h.Language, msgStateNotRequestable))
}

func (h *scriptHover) describeCommand(text string) { h.Add(h.commandText(h.resolveVariables(text))) }

// commandText describes a command and the rules and commands that run it.
func (p *project) commandText(name string) string {
	s, ok := p.command(name)
	if !ok {
		return locale.In(p.Language, msgNoCommand, render.Code(name))
	}

	var sheet render.Sheet
	sheet.Add(locale.In(p.Language, msgIsCommand, render.Code(name)) + " (" + render.Code(s.file) + ")")
	sheet.Add(p.commandSummary(name))

	rules, commands, jobs := p.callersOf(name)
	if len(rules) > 0 {
		sheet.Add(locale.In(p.Language, msgRunByRules, render.List(p.Language, rules)))
	}
	if len(commands) > 0 {
		sheet.Add(locale.In(p.Language, msgRunByCommands, render.List(p.Language, commands)))
	}
	if len(jobs) > 0 {
		sheet.Add(locale.In(p.Language, msgRunByJobs, render.List(p.Language, jobs)))
	}

	return sheet.String()
}

// maxSummaryLines is the number of instructions that the summary of a command displays.
const maxSummaryLines = 6

// commandSummary returns the first instructions of a command, with the comment above them.
func (p *project) commandSummary(name string) string {
	s, ok := p.command(name)
	if !ok {
		return ""
	}

	var lines []string
	more := 0
	for _, l := range s.Lines() {
		switch {
		case l.Instruction == nil:
		case len(lines) < maxSummaryLines:
			lines = append(lines, oneLineText(l.Instruction))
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

// describeDefinition describes a variable at its definition, with its new value.
func (h *scriptHover) describeDefinition(name string) {
	h.Add(locale.In(h.Language, msgIsVariable, render.Code(name)))
	after := command.Before(h.File, h.commandContext(), h.line.Whole.End+1)

	if h.line.Whole.End >= len(h.text) {
		h.describeValue(definedValue(command.Run(h.File, h.commandContext()), h.line), h.line.Instruction.Value.Text)
		return
	}

	for _, v := range after.Variables {
		if v.Name == name {
			h.describeValue(v, h.line.Instruction.Value.Text)
		}
	}
}

// definedValue returns the variable that the line l, the last line of the script, defines in the result of a run.
func definedValue(r *command.Result, l command.Line) (v command.Variable) {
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
func (h *scriptHover) describeValue(v command.Variable, written string) {
	switch {
	case v.Disabled:
		h.Add(locale.In(h.Language, msgNoValue))
	case v.Later && written == "":
		h.Add(h.describeRuntimeVariable(v.Name))
	case v.Later || !isPredictable(written):
		h.Add(locale.In(h.Language, msgRuntimeValue, render.Code(written)))
	default:
		h.Add(locale.In(h.Language, msgHasValue, render.Code(v.Value)))
	}
}

// describeVariableUse describes a use of a variable, $(name).
func (h *scriptHover) describeVariableUse(text string) {
	for _, g := range generators {
		if word, _, _ := strings.Cut(strings.TrimSuffix(g.text, ")"), " "); strings.HasPrefix(text, word) {
			h.Add(render.Named(h.Language, g.text, g.doc))
			if h.line.Instruction.Kind == command.Define && h.line.Instruction.Variable.Text != "" {
				h.describeDefinition(h.line.Instruction.Variable.Text)
			}
			return
		}
	}

	name := strings.TrimSuffix(strings.TrimPrefix(text, "$("), ")")
	for _, v := range h.stateBefore().Variables {
		if v.Name == name {
			h.Add(locale.In(h.Language, msgIsVariable, render.Code(name)))
			h.describeValue(v, h.lastDefinitionText(v))
			return
		}
	}

	h.Add(locale.In(h.Language, msgUnknownName, render.Code(name)))
}

// lastDefinitionText returns the text of the last definition of a variable above the place.
func (h *scriptHover) lastDefinitionText(v command.Variable) (written string) {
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

func (h *scriptHover) describeMessage(text string) {
	subject, body, ok := strings.Cut(h.resolveVariables(text), "\n")
	if rest, found := strings.CutPrefix(subject, "Subject:"); found && ok {
		h.Add(locale.In(h.Language, msgHasSubject, render.Code(strings.TrimSpace(rest))))
		h.Add("```\n" + body + "\n```")
		return
	}
	h.Add("```\n" + h.resolveVariables(text) + "\n```")
}

func (h *scriptHover) describeFileName(text string) {
	h.Add(render.Code(h.resolveVariables(text)))
	if strings.Contains(text, "%TMP%") {
		h.Add(render.Named(h.Language, "%TMP%", msgTempFolder))
	}
}
