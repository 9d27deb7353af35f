package automation

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/model/source"
)

// Commands is the language of the scripts that administer an application.
type Commands struct{}

var _ langquery.Language = Commands{}

// scriptDocument is the command file of a query, parsed, with the application around it.
type scriptDocument struct {
	*project
	text string
	*command.File
}

func openScript(snap langquery.Snapshot, file string) (*scriptDocument, bool) {
	text, ok := snap.Text(file)
	if !ok {
		return nil, false
	}
	return &scriptDocument{&project{Snapshot: snap}, text, command.Parse(file, bareName(file, commandsExt), text)}, true
}

// Format formats a script.
func (Commands) Format(text string) string { return command.Format(text) }

// Colors returns the coloured pieces of a script.
func (Commands) Colors(snap langquery.Snapshot, file string) []langquery.Token {
	p, ok := openScript(snap, file)
	if !ok {
		return nil
	}

	declared := map[int]bool{}
	for _, l := range p.Lines() {
		if in := l.Instruction; in != nil {
			declared[in.Variable.Span.Start] = in.Variable.Span.Len() > 0 || declared[in.Variable.Span.Start]
			declared[in.Name.Span.Start] = in.Name.Span.Len() > 0 || declared[in.Name.Span.Start]
		}
	}

	return render.Tokens(p.Tokens(), func(s source.Span) bool { return declared[s.Start] })
}

// Outline returns the instructions.
func (Commands) Outline(snap langquery.Snapshot, file string) (out []langquery.Symbol) {
	p, ok := openScript(snap, file)
	if !ok {
		return nil
	}

	for _, l := range p.Lines() {
		in := l.Instruction
		if in == nil {
			continue
		}

		s := langquery.Symbol{Name: string(in.Kind), Kind: langquery.KindKeyword, Whole: l.Text, Place: l.Text}
		if words := in.Keywords(); len(words) > 0 {
			s.Place = words[0]
		}

		switch {
		case in.Kind == command.Define && in.Variable.Text != "":
			s.Name = in.Variable.Text
			s.Detail = in.Value.Text
			s.Kind = langquery.KindVariable
			s.Place = in.Variable.Span
		case in.Kind == command.Execute && in.Command.Text != "":
			s.Name = in.Command.Text
			s.Kind = langquery.KindCommand
			s.Place = in.Command.Span
		default:
			s.Name = oneLineText(in)
		}

		out = append(out, s)
	}

	return out
}

// oneLineText returns an instruction on one line, cut after maxOutlineLength bytes.
func oneLineText(in *command.Instruction) string {
	text := strings.Join(strings.Fields(in.Text), " ")
	if len(text) > maxOutlineLength {
		text = strings.ToValidUTF8(text[:maxOutlineLength], "") + "…"
	}
	return text
}

// maxOutlineLength is the number of bytes of an instruction that an outline displays.
const maxOutlineLength = 60

// Folds returns comments and instructions of several lines.
func (Commands) Folds(snap langquery.Snapshot, file string) []langquery.Fold {
	p, ok := openScript(snap, file)
	if !ok {
		return nil
	}

	var comments []source.Span
	var folds []langquery.Fold
	for _, l := range p.Lines() {
		switch {
		case l.Text.Len() > 0 && strings.Contains(l.Text.Of(p.text), "\n"):
			folds = append(folds, langquery.Fold{Span: l.Text, Kind: langquery.FoldBlock})
		case l.Text.Len() == 0 && l.Comment.Len() > 0:
			comments = append(comments, l.Comment)
		}
	}

	folds = append(folds, render.CommentFolds(p.text, comments)...)
	slices.SortFunc(folds, func(a, b langquery.Fold) int { return a.Span.Start - b.Span.Start })
	return folds
}

// Hints shows the values of definitions, and the resolved paths of instructions with variables.
func (Commands) Hints(snap langquery.Snapshot, file string, in source.Span) (hints []langquery.Hint) {
	p, ok := openScript(snap, file)
	if !ok {
		return nil
	}

	last := -1
	for _, executed := range command.Run(p.File, p.commandContext()).Instructions {
		// a repeated instruction gets only one hint
		if executed.Line.Start > in.End || executed.Line.End < in.Start || executed.Line.Start == last {
			continue
		}

		last = executed.Line.Start

		if h, ok := p.hint(executed); ok {
			hints = append(hints, h)
		}
	}

	return hints
}

var (
	msgSkipped       i18n.Text = "no such instance, skipped"
	msgVariableValue i18n.Text = "The value of the variable here."
	msgResolvedPath  i18n.Text = "The path, once its variables are replaced."
)

// hint returns the hint for one executed instruction.
func (p *scriptDocument) hint(executed *command.Instruction) (langquery.Hint, bool) {
	l, ok := p.LineAt(executed.Line.Start)
	if !ok || l.Instruction == nil || executed.Later || (len(l.Variables) == 0 && !executed.Disabled) {
		return langquery.Hint{}, false
	}

	at := l.Text.End
	switch {
	case executed.Disabled:
		return langquery.Hint{At: at, Text: "→ " + locale.In(p.Language, msgSkipped), Left: true}, true
	case executed.Kind == command.Define:
		if !isPredictable(l.Instruction.Value.Text) ||
			executed.Given == l.Instruction.Value.Text || executed.Given == "" {
			return langquery.Hint{}, false
		}
		return langquery.Hint{
			At:      at,
			Text:    "→ " + executed.Given,
			Tooltip: locale.In(p.Language, msgVariableValue),
			Left:    true,
		}, true
	}

	paths := []string{}
	for _, part := range []struct{ written, resolved command.Part }{
		{l.Instruction.Path, executed.Path}, {l.Instruction.Under, executed.Under}, {l.Instruction.Name, executed.Name},
	} {
		if part.written.Text != part.resolved.Text && part.resolved.Text != "" && isPredictable(part.resolved.Text) {
			paths = append(paths, part.resolved.Text)
		}
	}

	if len(paths) == 0 || strings.Contains(l.Text.Of(p.text), "_TIME") || strings.Contains(l.Text.Of(p.text), "UUID") {
		return langquery.Hint{}, false
	}

	return langquery.Hint{
		At:      at,
		Text:    "→ " + strings.Join(paths, ", "),
		Tooltip: locale.In(p.Language, msgResolvedPath),
		Left:    true,
	}, true
}

// isPredictable reports whether a value is the same in each run on the same application.
func isPredictable(value string) bool {
	return !strings.Contains(value, "_TIME") && !strings.Contains(value, "$(UUID)")
}

var (
	msgUsedByRule         i18n.Text = "used by %d rule"
	msgUsedByRules        i18n.Text = "used by %d rules"
	msgRunByCommand       i18n.Text = "run by %d command"
	msgRunByCommandsCount i18n.Text = "run by %d commands"
	msgRunByJob           i18n.Text = "run by %d job"
	msgRunByJobsCount     i18n.Text = "run by %d jobs"
	msgRunByHandOnly      i18n.Text = "run by hand only"
)

// Lenses shows the rules, commands and jobs that run the script.
func (Commands) Lenses(snap langquery.Snapshot, file string) []langquery.Lens {
	p, ok := openScript(snap, file)
	if !ok {
		return nil
	}

	rules, commands, jobs := p.callersOf(p.Command)
	top := source.Span{Start: 0, End: render.Line(p.text, 0).End}
	if len(rules)+len(commands)+len(jobs) == 0 {
		return []langquery.Lens{{Span: top, Title: locale.In(snap.Language, msgRunByHandOnly)}}
	}

	var titles []string
	if len(rules) > 0 {
		titles = append(titles, locale.Count(snap.Language, len(rules), msgUsedByRule, msgUsedByRules))
	}

	if len(commands) > 0 {
		titles = append(titles, locale.Count(snap.Language, len(commands), msgRunByCommand, msgRunByCommandsCount))
	}
	if len(jobs) > 0 {
		titles = append(titles, locale.Count(snap.Language, len(jobs), msgRunByJob, msgRunByJobsCount))
	}

	return []langquery.Lens{
		{Span: top, Title: strings.Join(titles, ", "), Command: "roboconf.showReferences", At: 0, Arg: p.Command},
	}
}

// Links returns links from executed commands to their files.
func (Commands) Links(snap langquery.Snapshot, file string) (links []langquery.Link) {
	p, ok := openScript(snap, file)
	if !ok {
		return nil
	}

	for _, l := range p.Lines() {
		if in := l.Instruction; in != nil && in.Kind == command.Execute {
			if s, known := p.command(in.Command.Text); known {
				links = append(links, langquery.Link{Span: in.Command.Span, Target: s.file, Title: s.name})
			}
		}
	}

	return links
}
