package automation

import (
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/source"
)

// Rules is the language of the rules that react to events.
type Rules struct{}

var _ langquery.Language = Rules{}

// ruleDocument is the rule file of a query, parsed, with the application around it.
type ruleDocument struct {
	*project
	text string
	*rule.File
}

func openRule(snap langquery.Snapshot, file string) (*ruleDocument, bool) {
	text, ok := snap.Text(file)
	if !ok {
		return nil, false
	}

	p := &project{Snapshot: snap}
	_, commands := p.listFiles(commandsDir, commandsExt)
	return &ruleDocument{p, text, rule.ParseAmong(file, text, commands)}, true
}

// partAt returns the part that contains an offset or ends there. It returns false between parts.
func (p *ruleDocument) partAt(at int) (rule.Part, bool) {
	var found rule.Part
	ok := false
	for _, x := range p.Parts() {
		if x.Span.Contains(at) && (!ok || x.Span.Start <= at) {
			found = x
			ok = true
		}
	}

	return found, ok
}

// Format formats a rule.
func (Rules) Format(text string) string { return rule.Format(text) }

// Colors returns the coloured pieces of a rule.
func (Rules) Colors(snap langquery.Snapshot, file string) []langquery.Token {
	p, ok := openRule(snap, file)
	if !ok {
		return nil
	}

	return render.Tokens(p.Tokens(), func(s source.Span) bool {
		name, ok := p.Find(rule.Name)
		return ok && s.Start == name.Span.Start
	})
}

// Outline returns the rule with its events and its commands.
func (Rules) Outline(snap langquery.Snapshot, file string) []langquery.Symbol {
	p, ok := openRule(snap, file)
	if !ok {
		return nil
	}

	start, ok := p.Find(rule.KeywordRule)
	if !ok {
		start, ok = p.Find(rule.ScaleLine)
	}

	if !ok {
		return nil
	}

	s := langquery.Symbol{Name: ruleName(p.File), Kind: langquery.KindRule, Whole: p.ruleSpan(start), Place: p.Header}
	for _, x := range p.Parts() {
		switch x.Kind {
		case rule.Event:
			s.Children = append(s.Children, langquery.Symbol{
				Name:  x.Span.Of(p.text),
				Kind:  langquery.KindEvent,
				Whole: x.Span,
				Place: x.Span,
			})
		case rule.Command:
			s.Children = append(s.Children, langquery.Symbol{
				Name:  x.Span.Of(p.text),
				Kind:  langquery.KindCommand,
				Whole: x.Span,
				Place: x.Span,
			})
		case rule.Attribute, rule.ScaleLine:
			s.Children = append(s.Children, langquery.Symbol{
				Name:  x.Span.Of(p.text),
				Kind:  langquery.KindProperty,
				Whole: x.Span,
				Place: x.Span,
			})
		}
	}

	return []langquery.Symbol{s}
}

// ruleSpan returns the span of the rule. An incomplete rule extends to the end of the text.
func (p *ruleDocument) ruleSpan(start rule.Part) source.Span {
	s := source.Span{Start: start.Span.Start, End: len(p.text)}
	if end, ok := p.Find(rule.KeywordEnd); ok {
		s.End = end.Span.End
	}
	return s
}

// Folds returns the rule, its events, its commands, and comments of several lines.
func (Rules) Folds(snap langquery.Snapshot, file string) []langquery.Fold {
	p, ok := openRule(snap, file)
	if !ok {
		return nil
	}

	var folds []langquery.Fold
	block := func(from, to rule.PartKind) {
		a, begins := p.Find(from)
		b, ends := p.Find(to)
		if s := (source.Span{Start: a.Span.Start, End: b.Span.End}); begins &&
			ends && strings.Contains(s.Of(p.text), "\n") {
			folds = append(folds, langquery.Fold{Span: s, Kind: langquery.FoldBlock})
		}
	}

	block(rule.KeywordRule, rule.KeywordEnd)
	block(rule.KeywordThen, rule.KeywordEnd)

	var comments []source.Span
	for _, x := range p.Parts() {
		if x.Kind == rule.Comment &&
			strings.TrimSpace(p.text[render.Line(p.text, x.Span.Start).Start:x.Span.Start]) == "" {
			comments = append(comments, x.Span)
		}
	}

	folds = append(folds, render.CommentFolds(p.text, comments)...)
	slices.SortStableFunc(folds, func(a, b langquery.Fold) int { return a.Span.Start - b.Span.Start })
	return folds
}

// secondsPerMinute is also the shortest period that a hint displays in minutes.
const secondsPerMinute = 60

// Hints shows long periods in minutes and hours.
func (Rules) Hints(snap langquery.Snapshot, file string, in source.Span) (hints []langquery.Hint) {
	p, ok := openRule(snap, file)
	if !ok {
		return nil
	}

	for _, x := range p.Parts() {
		if x.Kind != rule.Attribute || x.Span.Start > in.End || x.Span.End < in.Start {
			continue
		}

		seconds := 0
		switch x.Key {
		case "sleep period is":
			seconds = p.Rule.SleepPeriod
		case "time window is":
			seconds = p.Rule.TimeWindow
		}

		if seconds > secondsPerMinute {
			hints = append(hints, langquery.Hint{At: x.Span.End, Text: "= " + formatPeriod(seconds), Left: true})
		}
	}

	return hints
}

// formatPeriod formats seconds as hours, minutes and seconds.
func formatPeriod(seconds int) string {
	var out []string
	for _, unit := range []struct {
		name    string
		seconds int
	}{{"h", 3600}, {"min", secondsPerMinute}, {"s", 1}} {
		if n := seconds / unit.seconds; n > 0 {
			out = append(out, strconv.Itoa(n)+" "+unit.name)
			seconds %= unit.seconds
		}
	}

	return strings.Join(out, " ")
}

var (
	msgRunsCommand        i18n.Text = "runs %d command"
	msgRunsCommandsPlural i18n.Text = "runs %d commands"
	msgRaisedBy           i18n.Text = "event raised by %d probe"
	msgRaisedByPlural     i18n.Text = "events raised by %d probes"
	msgPlatformEvent      i18n.Text = "event of the platform"
	msgNoProbeRaises      i18n.Text = "no probe raises the event"
)

// Lenses shows how many commands a rule runs, and how many probes raise its events.
func (Rules) Lenses(snap langquery.Snapshot, file string) []langquery.Lens {
	p, ok := openRule(snap, file)
	if !ok {
		return nil
	}

	start, ok := p.Find(rule.KeywordRule)
	if !ok || len(p.Rule.Events)+len(p.Rule.Commands) == 0 {
		return nil
	}

	lenses := []langquery.Lens{
		{
			Span:  start.Span,
			Title: locale.Count(snap.Language, len(p.Rule.Commands), msgRunsCommand, msgRunsCommandsPlural),
		},
	}

	if len(p.Awaited) == 0 {
		return lenses
	}

	raised := p.probesByEvent()
	probes := 0
	ours := 0
	for _, e := range p.Awaited {
		probes += len(raised[rule.BareEvent(e.Text)])
		if rule.IsPlatform(e.Text) {
			ours++
		}
	}

	l := langquery.Lens{Span: start.Span, Title: locale.In(snap.Language, msgNoProbeRaises)}
	switch {
	case probes > 0:
		l.Title = locale.Count(snap.Language, probes, msgRaisedBy, msgRaisedByPlural)
		l.Command = "roboconf.showReferences"
		l.At = p.Awaited[0].Span.Start
		l.Arg = p.Awaited[0].Text
	case ours == len(p.Awaited):
		l.Title = locale.In(snap.Language, msgPlatformEvent)
	}

	return append(lenses, l)
}

// Links returns links from commands to their files.
func (Rules) Links(snap langquery.Snapshot, file string) (links []langquery.Link) {
	p, ok := openRule(snap, file)
	if !ok {
		return nil
	}

	for _, c := range p.Rule.Commands {
		if s, known := p.command(c.Text); known {
			links = append(links, langquery.Link{Span: c.Span, Target: s.file, Title: s.name})
		}
	}

	return links
}
