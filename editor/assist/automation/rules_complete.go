package automation

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/model/source"
)

// ruleWriter collects the completions in a rule.
type ruleWriter struct {
	*rulePage
	*render.Items
	at int
	// wordStart is the start of the word at the cursor, and lineStart is the start of its line.
	word, line int
}

// Complete returns the valid completions at a place of a rule: keywords in their order, events of probes, commands.
func (Rules) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	p, ok := openRule(g, file)
	if !ok {
		return langquery.Completion{}
	}

	at = render.Clamp(p.text, at)
	x, inside := p.part(at)
	if inside && x.Kind == rule.Comment && at > x.Span.Start {
		return langquery.Completion{}
	}

	word := render.Word(p.text, at, func(c byte) bool { return !render.IsBlank(c) && c != ';' })
	w := &ruleWriter{p, render.At(p.text, word, at), at, word.Start, render.Line(p.text, at).Start}
	switch section := w.section(); {
	case inside && x.Kind == rule.Name:
		w.name(x)
	case section == rule.KeywordEnd:
	case w.Rule.Scale != nil:
		w.scales()
	case section == rule.KeywordThen:
		w.runs()
	case section == rule.KeywordWhen:
		if !w.inCondition() {
			w.waits()
		}
	case section == rule.Name:
		w.manners()
	default:
		if start, begun := w.Find(rule.KeywordRule); begun && start.Span.End < at {
			w.unnamed(start.Span.End)
		} else {
			w.start()
			w.scaleRule()
		}
	}

	w.Keep(w.sound())
	return w.Completion()
}

// currentSection returns the kind of the last part before the cursor that starts a section of the rule, or rule.Comment
// if there is none.
func (w *ruleWriter) section() rule.PartKind {
	section := rule.Comment
	for _, x := range w.Parts() {
		if x.Span.End > w.word {
			break
		}

		switch x.Kind {
		case rule.Name, rule.KeywordWhen, rule.KeywordThen, rule.KeywordEnd:
			section = x.Kind
		}
	}

	return section
}

// validator returns a function that reports whether an item causes no new severe finding in the rule.
func (w *ruleWriter) sound() func(langquery.Item) bool {
	commands := map[string]bool{rule.Repair: true}
	for _, s := range w.commands() {
		commands[s.name] = true
	}

	severe := func(text string) (codes []diag.Code) {
		f := rule.Parse(w.Name, text)
		codes = severeCodes(f.Problems)
		for _, c := range f.Rule.Commands {
			if !commands[c.Text] {
				codes = append(codes, diag.RuleUnknownCommand)
			}
		}

		return codes
	}

	return sound(w.text, source.Span{End: len(w.text)}, severe, langquery.KindCommand, langquery.KindEvent)
}

// offerWholeRule offers a whole rule that is named after its file.
func (w *ruleWriter) start() {
	name := bareName(w.Name, rulesExt)
	if strings.Contains(name, "\"") {
		return
	}

	text := "rule \"" + esc(name) + "\"\nwhen\n\t${1:" + esc(w.likelyEvent()) +
		"}\nthen\n\t${2:" + esc(w.likelyCommand()) + "}\nend\n"
	w.Snippet(0, langquery.KindRule, "rule", locale.In(w.Language, wholeRule), text)

	w.Add(1, langquery.Item{
		Label: "rule \"" + name + "\"",
		Kind:  langquery.KindKeyword,
		Doc:   locale.In(w.Language, keywords["rule"]),
	})
}

// likelyEvent returns an event for which no rule waits yet, if there is one.
func (w *ruleWriter) likelyEvent() string {
	raised := w.raised()
	awaited := w.awaited()

	var names []string
	for name := range raised {
		names = append(names, name)
	}

	slices.Sort(names)
	for _, name := range names {
		if len(awaited[name]) == 0 {
			return name
		}
	}

	if len(names) > 0 {
		return names[0]
	}

	return rule.PlatformEvents[0]
}

// likelyCommand returns a command that no rule runs yet, if there is one.
func (w *ruleWriter) likelyCommand() string {
	first := "command"
	for i, s := range w.commands() {
		if rules, commands, jobs := w.runners(s.name); len(rules)+len(commands)+len(jobs) == 0 {
			return s.name
		}

		if i == 0 {
			first = s.name
		}
	}

	return first
}

// offerQuotedName offers the name in quotes, for a rule that has no quoted name yet. The name replaces the text from
// the offset start on.
func (w *ruleWriter) unnamed(behind int) {
	for behind < w.word && render.IsBlank(w.text[behind]) {
		behind++
	}
	w.Over(w.text, source.Span{Start: behind, End: max(behind, w.Replace.End)}, w.at)
	w.Word(0, langquery.KindRule, "\""+bareName(w.File.Name, rulesExt)+"\"", "", "")
}

// name offers the name of the file, which must be the name of the rule.
func (w *ruleWriter) name(x rule.Part) {
	inner := source.Span{Start: x.Span.Start + 1, End: x.Span.End}
	if inner.Len() > 0 && w.text[inner.End-1] == '"' {
		inner.End--
	}

	if !inner.Contains(w.at) {
		return // outside of the quotes
	}

	w.Over(w.text, inner, w.at)
	w.Typed = "" // the name is offered whatever was typed
	w.Word(0, langquery.KindRule, bareName(w.File.Name, rulesExt), "", "")
}

// beforeComponent matches a limit up to the name of its component (RUL-23).
var beforeComponent = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)\bat\s+(most|least)\s+\d+\s+`)
})

// offerAttributes offers the attributes that the rule does not have yet, then the next keyword. In a limit, it offers
// components.
func (w *ruleWriter) manners() {
	graph := w.Result.App.Graph

	if limit := beforeComponent().FindStringIndex(w.text[w.line:w.at]); limit != nil {
		w.Over(w.text, source.Span{Start: w.line + limit[1], End: w.Replace.End}, w.at)
		w.components()
		return
	}

	given := map[string]bool{}
	for _, x := range w.Parts() {
		if x.Kind == rule.Attribute && !x.Span.Contains(w.at) {
			key, _, _ := strings.Cut(x.Key, ":")
			given[key] = true
		}
	}

	start := w.lineStart()
	w.Over(w.text, source.Span{Start: start, End: w.Replace.End}, w.at)

	for rank, name := range rule.Attributes() {
		text := attributes[name].snippet
		if strings.HasSuffix(text, " ") {
			if rest := w.text[w.Replace.End:render.Line(w.text, w.Replace.End).End]; len(graph.Components()) == 0 ||
				strings.TrimSpace(rest) != "" {
				continue
			}
			text += "${2:" + esc(graph.Components()[0].Name) + "}"
		}

		if key, _, _ := strings.Cut(name, ":"); !given[key] {
			w.Snippet(rank+1, langquery.KindProperty, name, locale.In(w.Language, attributes[name].does), text)
		}
	}

	w.next(rule.KeywordWhen, "when",
		"when\n\t${1:"+esc(w.likelyEvent())+"}\nthen\n\t${2:"+esc(w.likelyCommand())+"}\nend\n")
}

// unfinishedStart returns the start of the unfinished text before the cursor on its line.
func (w *ruleWriter) lineStart() int {
	start := w.line
	for _, x := range w.Parts() {
		if x.Span.End <= w.at && x.Span.End > start && x.Kind != rule.Unrecognized && x.Kind != rule.Comment {
			start = x.Span.End
		}
	}

	for start < w.word && render.IsBlank(w.text[start]) {
		start++
	}

	return min(start, w.word)
}

// offerSectionKeyword offers the keyword of the next section, unless that section exists. If the line has other text,
// only the keyword is inserted.
func (w *ruleWriter) next(kind rule.PartKind, word, text string) {
	if _, there := w.Find(kind); there {
		return
	}

	if strings.TrimSpace(w.text[w.Replace.End:]) != "" {
		w.Word(0, langquery.KindKeyword, word, "", locale.In(w.Language, keywords[word]))
		return
	}

	w.Snippet(0, langquery.KindKeyword, word, locale.In(w.Language, keywords[word]), text)
}

// completeWhen offers events, the keywords between them, and the keyword after them.
func (w *ruleWriter) waits() {
	here := map[string]bool{}
	n := 0
	for _, e := range w.Rule.Events {
		if !e.Span.Contains(w.at) {
			here[e.Text] = true
			n++
		}
	}

	behind := strings.TrimSpace(w.text[w.line:w.word]) // on this line
	events := w.events(here)
	switch {
	case n > 0 && behind != "" && !strings.EqualFold(last(behind), "and") &&
		!strings.EqualFold(last(behind), "or") && !strings.EqualFold(last(behind), "when") &&
		!strings.EqualFold(last(behind), "instance"):
		for _, word := range []string{"and", "or"} {
			if len(events) > 0 {
				w.Snippet(0, langquery.KindKeyword, word,
					locale.In(w.Language, keywords[word]), word+" ${1:"+esc(events[0].Label)+"}")
			}
		}
	default:
		for _, e := range events {
			w.Add(1, e)
		}
		w.conditions()
	}

	if n == 0 && !w.Rule.PerInstance && len(events) > 0 {
		w.Snippet(2, langquery.KindKeyword, "for each instance", locale.In(w.Language, keywords["for each instance"]),
			"for each instance ${1:"+esc(events[0].Label)+"}")
	}

	if when, _ := w.Find(rule.KeywordWhen); strings.TrimSpace(w.text[min(when.Span.End, w.word):w.word]) != "" {
		w.next(rule.KeywordThen, "then", "then\n\t${1:"+esc(w.likelyCommand())+"}\nend\n")
	}
}

func last(text string) string {
	words := strings.Fields(text)
	return words[len(words)-1]
}

// eventItems returns items for the events of probes and of the platform, except the excluded events.
func (w *ruleWriter) events(but map[string]bool) (items []langquery.Item) {
	raised := w.raised()
	var names []string
	for name := range raised {
		names = append(names, name)
	}

	slices.Sort(names)
	for _, name := range names {
		if !but[name] {
			items = append(items, langquery.Item{
				Label:  name,
				Kind:   langquery.KindEvent,
				Detail: raised[name][0].component,
				Doc:    w.eventText(name),
			})
		}
	}

	for _, e := range rule.PlatformEvents {
		name, argument, ok := strings.Cut(strings.TrimSuffix(e, ")"), "(")

		if but[e] {
			continue
		}

		item := langquery.Item{
			Label:  name,
			Kind:   langquery.KindEvent,
			Detail: locale.In(w.Language, byPlatform),
			Doc:    locale.In(w.Language, platform[name]),
			Text:   e,
		}

		if ok {
			item.Text = name + "(${1:" + argument + "})"
			item.Snippet = true
		}

		items = append(items, item)
	}

	return items
}

// completeThen offers commands, and the keyword that ends the rule.
func (w *ruleWriter) runs() {
	start := w.line
	if n := strings.LastIndexByte(w.text[w.line:w.at], ';'); n >= 0 {
		start = w.line + n + 1
	}

	here := map[string]bool{}
	for _, x := range w.Parts() {
		if x.Kind == rule.KeywordThen {
			start = max(start, x.Span.End)
		}
		if x.Kind == rule.Command && !x.Span.Contains(w.at) {
			here[x.Span.Of(w.text)] = true
		}
	}

	for start < w.at && render.IsBlank(w.text[start]) {
		start++
	}

	w.parameters(strings.TrimSpace(w.text[min(start, w.word):w.word]))
	w.Over(w.text, source.Span{Start: min(start, w.word), End: w.Replace.End}, w.at)

	for _, s := range w.commands() {
		rank := 1
		if here[s.name] {
			rank = 2
		}
		w.Word(rank, langquery.KindCommand, s.name, s.file, w.summary(s.name))
	}

	w.Word(1, langquery.KindCommand, rule.Repair, "", locale.In(w.Language, repair))
	w.next(rule.KeywordEnd, "end", "end\n")
}
