package automation

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/source"
)

// probeCompleter collects the completions in a probe file.
type probeCompleter struct {
	*probeDocument
	*render.Items
	at, row int
	line    source.Span // without blanks at its start
}

// Complete returns the valid completions at a place of a probe file: sections, handlers, events that rules wait for,
// content, parameters.
func (Probes) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	p, ok := openProbe(snap, file)
	if !ok {
		return langquery.Completion{}
	}

	at = render.Clamp(p.text, at)
	line := render.Line(p.text, at)
	for line.Start < at && render.IsBlank(p.text[line.Start]) {
		line.Start++
	}

	line.End = line.Start + len(strings.TrimRight(line.Of(p.text), " \t\v\f\r"))
	comp := &probeCompleter{p, render.At(p.text, source.Span{Start: at, End: at}, at), at, p.rowAt(at), line}
	comp.collect()
	comp.Keep(comp.validator())

	return comp.Completion()
}

// validator returns a function that reports whether an item causes no new severe finding in the file.
func (comp *probeCompleter) validator() func(langquery.Item) bool {
	values := map[string]string{}
	if comp.parameters != nil {
		for _, e := range comp.parameters.Entries {
			values[e.Key] = e.Value
		}
	}

	severe := func(text string) []diag.Code { return severeCodes(probe.Parse(comp.Name, text, values).Problems) }
	return newValidator(comp.text, source.Span{End: len(comp.text)},
		severe, langquery.KindEvent, langquery.KindVariable)
}

// collect adds the items for the place of the cursor.
func (comp *probeCompleter) collect() {
	typed := comp.text[comp.line.Start:max(comp.line.Start, comp.at)]
	if strings.HasPrefix(typed, "#") {
		return
	}

	if open := strings.LastIndex(typed, "{{"); open >= 0 && !strings.Contains(typed[open:], "}}") {
		comp.offerParameters(comp.line.Start + open)
		return
	}

	if strings.HasPrefix(typed, "[") && !strings.Contains(typed, "]") && strings.Contains(typed, " ") {
		comp.completeHeader(typed)
		return
	}

	comp.SetReplaceSpan(comp.text, comp.line, comp.at)

	if strings.HasPrefix(typed, "[") {
		comp.offerSections(comp.contentFollows())
		return
	}

	comp.completeContent()
	comp.offerConditionKeyword(typed)

	// A new section must not come between a header and its content.
	if follows := comp.contentFollows(); !follows || comp.headerAbove() < 0 {
		comp.SetReplaceSpan(comp.text, comp.line, comp.at)
		comp.offerSections(follows)
	}
}

// offerConditionKeyword offers the keyword before a condition.
func (comp *probeCompleter) offerConditionKeyword(typed string) {
	header := comp.headerAbove()
	words := strings.Fields(strings.ToLower(typed))
	if header < 0 || len(words) < 2 || words[0] != "check" || slices.Contains(words[:len(words)-1], "that") {
		return
	}

	word := render.Word(comp.text, comp.at, func(c byte) bool { return !render.IsBlank(c) })

	name := strings.ToLower(comp.rows[header].Handler.Text)
	line := handlerDocs[name].content
	means := msgKeywordThat
	if comp.rows[header].Gauge() {
		line = gaugeContents[name]
		means = msgGauge
	}

	if _, form, ok := strings.Cut(line, " THAT "); ok && word.Start > comp.line.Start+len("check") {
		comp.SetReplaceSpan(comp.text, word, comp.at)
		comp.Snippet(0, langquery.KindKeyword, "THAT", locale.In(comp.Language, means), "THAT "+form)
	}
}

// offerParameters offers the parameters of the probe, to replace the text from the opening braces at the offset open.
func (comp *probeCompleter) offerParameters(open int) {
	span := source.Span{Start: open, End: comp.at}
	for span.End < len(comp.text) && isNameByte(comp.text[span.End]) {
		span.End++
	}

	if rest := strings.TrimLeft(comp.text[span.End:], " "); strings.HasPrefix(rest, "}}") {
		span.End = len(comp.text) - len(rest) + len("}}")
	}

	comp.SetReplaceSpan(comp.text, span, comp.at)
	comp.Typed = strings.TrimPrefix(strings.TrimPrefix(comp.Typed, "{{"), " ")

	if comp.parameters == nil {
		return
	}

	for _, e := range comp.parameters.Entries {
		comp.Add(0, langquery.Item{
			Label:  "{{ " + e.Key + " }}",
			Filter: e.Key,
			Kind:   langquery.KindVariable,
			Detail: e.Value,
		})
	}
}

// completeHeader offers the parts of a header: the handler, the event, attributes.
func (comp *probeCompleter) completeHeader(typed string) {
	word := render.Word(comp.text, comp.at, func(c byte) bool { return !render.IsBlank(c) && c != ']' && c != '[' })
	comp.SetReplaceSpan(comp.text, word, comp.at)

	gauge := strings.HasPrefix(strings.ToLower(typed), "[value")
	switch words := strings.Fields(comp.text[comp.line.Start:word.Start]); len(words) {
	case 1:
		for _, name := range slices.Concat(probe.Handlers(false), probe.Handlers(true)) {
			if gauge && gaugeContents[name] == "" {
				continue
			}
			comp.Word(handlerRank(name), langquery.KindValue, name, "", locale.In(comp.Language, handlerDocs[name].doc))
		}
	case 2:
		if gauge {
			comp.offerQuantities()
		} else {
			comp.offerEvents()
		}
	default:
		if len(words)%2 == 1 {
			comp.Snippet(0, langquery.KindProperty, "every",
				locale.In(comp.Language, msgAttributeEvery), "every ${1:5s}")
			comp.Snippet(1, langquery.KindProperty, "timeout", locale.In(comp.Language, msgTimeout), "timeout ${1:2s}")
		}
	}
}

var (
	msgAttributeEvery i18n.Text = "How often the check is made. Other tools do not know this."
	msgTimeout        i18n.Text = "How long the check may last. Other tools do not know this."
)

// handlerRank returns the rank of a handler. Handlers that all tools support come first.
func handlerRank(handler string) int {
	if handlerDocs[handler].isExtension {
		return 1
	}
	return 0
}

// offerEvents offers the events that rules wait for. Events that no probe raises yet come first.
func (comp *probeCompleter) offerEvents() {
	raised := comp.probesByEvent()
	for name, rules := range comp.rulesByEvent() {
		if strings.HasPrefix(name, "@") || strings.ContainsAny(name, " \t") {
			continue
		}

		rank := 0
		if len(raised[name]) > 0 {
			rank = 1
		}

		comp.Word(rank, langquery.KindEvent, name, ruleName(rules[0]), comp.eventText(name))
	}
}

// likelyEvent returns an event for which a rule waits and that no probe raises, if there is one.
func (comp *probeCompleter) likelyEvent() string {
	raised := comp.probesByEvent()
	var names []string
	for name := range comp.rulesByEvent() {
		if !strings.HasPrefix(name, "@") && !strings.ContainsAny(name, " \t") && len(raised[name]) == 0 {
			names = append(names, name)
		}
	}

	if len(names) == 0 {
		return strings.ToLower(comp.component) + "-event"
	}

	return slices.Min(names)
}

// contentFollows reports whether the lines below are the content of a section, or would become its content.
func (comp *probeCompleter) contentFollows() bool {
	for i := comp.row + 1; i < len(comp.rows); i++ {
		if k := comp.rows[i].Kind; k != probe.Blank && k != probe.Comment {
			return k == probe.Content || k == probe.Stray
		}
	}
	return false
}

// offerSections offers whole sections, or only their headers if headerOnly is set.
func (comp *probeCompleter) offerSections(headerOnly bool) {
	event := escapeSnippet(comp.likelyEvent())
	for _, name := range slices.Concat(probe.Handlers(false), probe.Handlers(true)) {
		h := handlerDocs[name]
		text := "[EVENT " + name + " ${1:" + event + "}]"
		if h.content != "" && !headerOnly {
			text += "\n" + shiftTabStops(h.content)
		}
		comp.Snippet(handlerRank(name)+2, langquery.KindSection,
			"[EVENT "+name+" …]", locale.In(comp.Language, h.doc), text)
	}

	comp.offerGauges(headerOnly)
}

// shiftTabStops increments the numbers of the tab stops of a snippet, so that another tab stop can come first.
func shiftTabStops(snippet string) string {
	return strings.NewReplacer("${3:", "${4:", "${2:", "${3:", "${1:", "${2:").Replace(snippet)
}

// completeContent offers the content of the section that contains the line.
func (comp *probeCompleter) completeContent() {
	header := comp.headerAbove()
	if header < 0 {
		return
	}

	name := strings.ToLower(comp.rows[header].Handler.Text)
	forms := contentForms(name)
	if line := gaugeContents[name]; line != "" && comp.rows[header].Gauge() {
		forms = []contentForm{{"Check", line}}
	}

	for _, f := range forms {
		comp.Snippet(0, langquery.KindKeyword, f.label, locale.In(comp.Language, handlerDocs[name].doc), f.text)
	}

	if name == "docker" {
		for _, meta := range metaVariables {
			comp.Word(1, langquery.KindVariable, meta.name, "", locale.In(comp.Language, meta.means))
		}
	}

	if comp.parameters != nil {
		for _, e := range comp.parameters.Entries {
			comp.Word(2, langquery.KindVariable, "{{ "+e.Key+" }}", e.Value, "")
		}
	}
}

// headerAbove returns the index of the header above the line, or -1 if there is none or the line itself is a header.
func (comp *probeCompleter) headerAbove() int {
	if comp.row < len(comp.rows) && comp.rows[comp.row].Kind == probe.Header {
		return -1 // on the header itself
	}
	return comp.probeDocument.nearestHeader(comp.row)
}

// contentForm is a line that a handler accepts.
type contentForm struct{ label, text string }

// contentForms returns the valid forms of content for a handler.
func contentForms(handler string) []contentForm {
	switch h := handlerDocs[handler]; {
	case handler == "file":
		return []contentForm{
			{"Delete if exists", "Delete if exists ${1:/tmp/flag}"},
			{"Notify if not exists", "Notify if not exists ${1:/tmp/flag}"},
			{"/", "/${1:tmp/flag}"},
		}
	case handler == "nagios":
		return []contentForm{
			{"Nagios configuration at", "Nagios configuration at ${1:localhost:50000}"},
			{"GET hosts", "GET hosts"},
			{"Notify if", "Notify if ${1:state} > ${2:0}"},
		}
	case h.content != "":
		return []contentForm{{"Check", h.content}}
	}

	return nil
}

// metaVariables lists the variables that are replaced in docker sections (PRB-23).
var metaVariables = []struct {
	name  string
	means i18n.Text
}{
	{"ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH", "The path of the instance from its end, without slashes."},
	{"ROBOCONF_CLEAN_INSTANCE_PATH", "The path of the instance without slashes."},
	{"ROBOCONF_COMPONENT_NAME", "The component of the instance."},
	{"ROBOCONF_INSTANCE_NAME", "The name of the instance."},
	{"ROBOCONF_INSTANCE_PATH", "The path of the instance."},
}
