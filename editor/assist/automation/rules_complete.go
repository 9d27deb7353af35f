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

// ruleCompleter collects the completions in a rule.
type ruleCompleter struct {
	*ruleDocument
	*render.Items
	at int
	// wordStart is the start of the word at the cursor, and unfinishedStart is the start of its line.
	wordStart, lineStart int
}

// Complete returns the valid completions at a place of a rule: keywords in their order, events of probes, commands.
func (Rules) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	p, ok := openRule(snap, file)
	if !ok {
		return langquery.Completion{}
	}

	at = render.Clamp(p.text, at)
	x, inside := p.partAt(at)
	if inside && x.Kind == rule.Comment && at > x.Span.Start {
		return langquery.Completion{}
	}

	word := render.Word(p.text, at, func(c byte) bool { return !render.IsBlank(c) && c != ';' })
	comp := &ruleCompleter{p, render.At(p.text, word, at), at, word.Start, render.Line(p.text, at).Start}
	switch section := comp.currentSection(); {
	case inside && x.Kind == rule.Name:
		comp.offerName(x)
	case section == rule.KeywordEnd:
	case comp.Rule.Scale != nil:
		comp.completeScale()
	case section == rule.KeywordThen:
		comp.completeThen()
	case section == rule.KeywordWhen:
		if !comp.completeCondition() {
			comp.completeWhen()
		}
	case section == rule.Name:
		comp.offerAttributes()
	default:
		if start, begun := comp.Find(rule.KeywordRule); begun && start.Span.End < at {
			comp.offerQuotedName(start.Span.End)
		} else {
			comp.offerWholeRule()
			comp.offerScaleRule()
		}
	}

	comp.Keep(comp.validator())
	return comp.Completion()
}

// currentSection returns the kind of the last part before the cursor that starts a section of the rule, or rule.Comment
// if there is none.
func (comp *ruleCompleter) currentSection() rule.PartKind {
	section := rule.Comment
	for _, x := range comp.Parts() {
		if x.Span.End > comp.wordStart {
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
func (comp *ruleCompleter) validator() func(langquery.Item) bool {
	commands := map[string]bool{rule.Repair: true}
	for _, s := range comp.commands() {
		commands[s.name] = true
	}

	severe := func(text string) (codes []diag.Code) {
		f := rule.Parse(comp.Name, text)
		codes = severeCodes(f.Problems)
		for _, c := range f.Rule.Commands {
			if !commands[c.Text] {
				codes = append(codes, diag.RuleUnknownCommand)
			}
		}

		return codes
	}

	return newValidator(comp.text, source.Span{End: len(comp.text)}, severe, langquery.KindCommand, langquery.KindEvent)
}

// offerWholeRule offers a whole rule that is named after its file.
func (comp *ruleCompleter) offerWholeRule() {
	name := bareName(comp.Name, rulesExt)
	if strings.Contains(name, "\"") {
		return
	}

	text := "rule \"" + escapeSnippet(name) + "\"\nwhen\n\t${1:" + escapeSnippet(comp.likelyEvent()) +
		"}\nthen\n\t${2:" + escapeSnippet(comp.likelyCommand()) + "}\nend\n"
	comp.Snippet(0, langquery.KindRule, "rule", locale.In(comp.Language, msgWholeRule), text)

	comp.Add(1, langquery.Item{
		Label: "rule \"" + name + "\"",
		Kind:  langquery.KindKeyword,
		Doc:   locale.In(comp.Language, keywordDocs["rule"]),
	})
}

// likelyEvent returns an event for which no rule waits yet, if there is one.
func (comp *ruleCompleter) likelyEvent() string {
	raised := comp.probesByEvent()
	awaited := comp.rulesByEvent()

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
func (comp *ruleCompleter) likelyCommand() string {
	first := "command"
	for i, s := range comp.commands() {
		if rules, commands, jobs := comp.callersOf(s.name); len(rules)+len(commands)+len(jobs) == 0 {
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
func (comp *ruleCompleter) offerQuotedName(start int) {
	for start < comp.wordStart && render.IsBlank(comp.text[start]) {
		start++
	}
	comp.SetReplaceSpan(comp.text, source.Span{Start: start, End: max(start, comp.Replace.End)}, comp.at)
	comp.Word(0, langquery.KindRule, "\""+bareName(comp.File.Name, rulesExt)+"\"", "", "")
}

// offerName offers the name of the file, which must be the name of the rule.
func (comp *ruleCompleter) offerName(x rule.Part) {
	inner := source.Span{Start: x.Span.Start + 1, End: x.Span.End}
	if inner.Len() > 0 && comp.text[inner.End-1] == '"' {
		inner.End--
	}

	if !inner.Contains(comp.at) {
		return // outside of the quotes
	}

	comp.SetReplaceSpan(comp.text, inner, comp.at)
	comp.Typed = "" // the name is offered whatever was typed
	comp.Word(0, langquery.KindRule, bareName(comp.File.Name, rulesExt), "", "")
}

// limitPrefixPattern matches a limit up to the name of its component (RUL-23).
var limitPrefixPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)\bat\s+(most|least)\s+\d+\s+`)
})

// offerAttributes offers the attributes that the rule does not have yet, then the next keyword. In a limit, it offers
// components.
func (comp *ruleCompleter) offerAttributes() {
	graph := comp.Result.App.Graph

	if limit := limitPrefixPattern().FindStringIndex(comp.text[comp.lineStart:comp.at]); limit != nil {
		comp.SetReplaceSpan(comp.text, source.Span{Start: comp.lineStart + limit[1], End: comp.Replace.End}, comp.at)
		comp.offerComponents()
		return
	}

	given := map[string]bool{}
	for _, x := range comp.Parts() {
		if x.Kind == rule.Attribute && !x.Span.Contains(comp.at) {
			key, _, _ := strings.Cut(x.Key, ":")
			given[key] = true
		}
	}

	start := comp.unfinishedStart()
	comp.SetReplaceSpan(comp.text, source.Span{Start: start, End: comp.Replace.End}, comp.at)

	for rank, name := range rule.Attributes() {
		text := attributeDocs[name].snippet
		if strings.HasSuffix(text, " ") {
			if rest := comp.text[comp.Replace.End:render.Line(comp.text,
				comp.Replace.End).End]; len(graph.Components()) == 0 ||
				strings.TrimSpace(rest) != "" {
				continue
			}
			text += "${2:" + escapeSnippet(graph.Components()[0].Name) + "}"
		}

		if key, _, _ := strings.Cut(name, ":"); !given[key] {
			comp.Snippet(rank+1, langquery.KindProperty, name, locale.In(comp.Language, attributeDocs[name].does), text)
		}
	}

	comp.offerSectionKeyword(rule.KeywordWhen, "when",
		"when\n\t${1:"+escapeSnippet(comp.likelyEvent())+
			"}\nthen\n\t${2:"+escapeSnippet(comp.likelyCommand())+"}\nend\n")
}

// unfinishedStart returns the start of the unfinished text before the cursor on its line.
func (comp *ruleCompleter) unfinishedStart() int {
	start := comp.lineStart
	for _, x := range comp.Parts() {
		if x.Span.End <= comp.at && x.Span.End > start && x.Kind != rule.Unrecognized && x.Kind != rule.Comment {
			start = x.Span.End
		}
	}

	for start < comp.wordStart && render.IsBlank(comp.text[start]) {
		start++
	}

	return min(start, comp.wordStart)
}

// offerSectionKeyword offers the keyword of the next section, unless that section exists. If the line has other text,
// only the keyword is inserted.
func (comp *ruleCompleter) offerSectionKeyword(kind rule.PartKind, word, text string) {
	if _, there := comp.Find(kind); there {
		return
	}

	if strings.TrimSpace(comp.text[comp.Replace.End:]) != "" {
		comp.Word(0, langquery.KindKeyword, word, "", locale.In(comp.Language, keywordDocs[word]))
		return
	}

	comp.Snippet(0, langquery.KindKeyword, word, locale.In(comp.Language, keywordDocs[word]), text)
}

// completeWhen offers events, the keywords between them, and the keyword after them.
func (comp *ruleCompleter) completeWhen() {
	here := map[string]bool{}
	n := 0
	for _, e := range comp.Rule.Events {
		if !e.Span.Contains(comp.at) {
			here[e.Text] = true
			n++
		}
	}

	behind := strings.TrimSpace(comp.text[comp.lineStart:comp.wordStart]) // on this line
	events := comp.eventItems(here)
	switch {
	case n > 0 && behind != "" && !strings.EqualFold(lastWord(behind), "and") &&
		!strings.EqualFold(lastWord(behind), "or") && !strings.EqualFold(lastWord(behind), "when") &&
		!strings.EqualFold(lastWord(behind), "instance"):
		for _, word := range []string{"and", "or"} {
			if len(events) > 0 {
				comp.Snippet(0, langquery.KindKeyword, word,
					locale.In(comp.Language, keywordDocs[word]), word+" ${1:"+escapeSnippet(events[0].Label)+"}")
			}
		}
	default:
		for _, e := range events {
			comp.Add(1, e)
		}
		comp.offerConditions()
	}

	if n == 0 && !comp.Rule.PerInstance && len(events) > 0 {
		comp.Snippet(2, langquery.KindKeyword, "for each instance",
			locale.In(comp.Language, keywordDocs["for each instance"]),
			"for each instance ${1:"+escapeSnippet(events[0].Label)+"}")
	}

	if when, _ := comp.Find(rule.KeywordWhen); strings.TrimSpace(comp.text[min(when.Span.End,
		comp.wordStart):comp.wordStart]) != "" {
		comp.offerSectionKeyword(rule.KeywordThen, "then",
			"then\n\t${1:"+escapeSnippet(comp.likelyCommand())+"}\nend\n")
	}
}

func lastWord(text string) string {
	words := strings.Fields(text)
	return words[len(words)-1]
}

// eventItems returns items for the events of probes and of the platform, except the excluded events.
func (comp *ruleCompleter) eventItems(excluded map[string]bool) (items []langquery.Item) {
	raised := comp.probesByEvent()
	var names []string
	for name := range raised {
		names = append(names, name)
	}

	slices.Sort(names)
	for _, name := range names {
		if !excluded[name] {
			items = append(items, langquery.Item{
				Label:  name,
				Kind:   langquery.KindEvent,
				Detail: raised[name][0].component,
				Doc:    comp.eventText(name),
			})
		}
	}

	for _, e := range rule.PlatformEvents {
		name, argument, ok := strings.Cut(strings.TrimSuffix(e, ")"), "(")

		if excluded[e] {
			continue
		}

		item := langquery.Item{
			Label:  name,
			Kind:   langquery.KindEvent,
			Detail: locale.In(comp.Language, msgPlatformEvent),
			Doc:    locale.In(comp.Language, platformEventDocs[name]),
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
func (comp *ruleCompleter) completeThen() {
	start := comp.lineStart
	if n := strings.LastIndexByte(comp.text[comp.lineStart:comp.at], ';'); n >= 0 {
		start = comp.lineStart + n + 1
	}

	here := map[string]bool{}
	for _, x := range comp.Parts() {
		if x.Kind == rule.KeywordThen {
			start = max(start, x.Span.End)
		}
		if x.Kind == rule.Command && !x.Span.Contains(comp.at) {
			here[x.Span.Of(comp.text)] = true
		}
	}

	for start < comp.at && render.IsBlank(comp.text[start]) {
		start++
	}

	comp.offerParameters(strings.TrimSpace(comp.text[min(start, comp.wordStart):comp.wordStart]))
	comp.SetReplaceSpan(comp.text, source.Span{Start: min(start, comp.wordStart), End: comp.Replace.End}, comp.at)

	for _, s := range comp.commands() {
		rank := 1
		if here[s.name] {
			rank = 2
		}
		comp.Word(rank, langquery.KindCommand, s.name, s.file, comp.commandSummary(s.name))
	}

	comp.Word(1, langquery.KindCommand, rule.Repair, "", locale.In(comp.Language, msgRepair))
	comp.offerSectionKeyword(rule.KeywordEnd, "end", "end\n")
}
