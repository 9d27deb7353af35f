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

// probeWriter collects the completions in a probe file.
type probeWriter struct {
	*probePage
	*render.Items
	at, row int
	line    source.Span // without blanks at its start
}

// Complete returns the valid completions at a place of a probe file: sections, handlers, events that rules wait for,
// content, parameters.
func (Probes) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	p, ok := openProbe(g, file)
	if !ok {
		return langquery.Completion{}
	}

	at = render.Clamp(p.text, at)
	line := render.Line(p.text, at)
	for line.Start < at && render.IsBlank(p.text[line.Start]) {
		line.Start++
	}

	line.End = line.Start + len(strings.TrimRight(line.Of(p.text), " \t\v\f\r"))
	w := &probeWriter{p, render.At(p.text, source.Span{Start: at, End: at}, at), at, p.rowAt(at), line}
	w.write()
	w.Keep(w.sound())

	return w.Completion()
}

// validator returns a function that reports whether an item causes no new severe finding in the file.
func (w *probeWriter) sound() func(langquery.Item) bool {
	values := map[string]string{}
	if w.parameters != nil {
		for _, e := range w.parameters.Entries {
			values[e.Key] = e.Value
		}
	}

	severe := func(text string) []diag.Code { return severeCodes(probe.Parse(w.Name, text, values).Problems) }
	return sound(w.text, source.Span{End: len(w.text)}, severe, langquery.KindEvent, langquery.KindVariable)
}

// write adds the items for the place of the cursor.
func (w *probeWriter) write() {
	typed := w.text[w.line.Start:max(w.line.Start, w.at)]
	if strings.HasPrefix(typed, "#") {
		return
	}

	if open := strings.LastIndex(typed, "{{"); open >= 0 && !strings.Contains(typed[open:], "}}") {
		w.mention(w.line.Start + open)
		return
	}

	if strings.HasPrefix(typed, "[") && !strings.Contains(typed, "]") && strings.Contains(typed, " ") {
		w.header(typed)
		return
	}

	w.Over(w.text, w.line, w.at)

	if strings.HasPrefix(typed, "[") {
		w.newSections(w.contentFollows())
		return
	}

	w.below()
	w.condition(typed)

	// A new section must not come between a header and its content.
	if follows := w.contentFollows(); !follows || w.above() < 0 {
		w.Over(w.text, w.line, w.at)
		w.newSections(follows)
	}
}

// condition offers the keyword before a condition.
func (w *probeWriter) condition(typed string) {
	header := w.above()
	words := strings.Fields(strings.ToLower(typed))
	if header < 0 || len(words) < 2 || words[0] != "check" || slices.Contains(words[:len(words)-1], "that") {
		return
	}

	word := render.Word(w.text, w.at, func(c byte) bool { return !render.IsBlank(c) })

	name := strings.ToLower(w.rows[header].Handler.Text)
	line := handlers[name].content
	means := thatText
	if w.rows[header].Gauge() {
		line = gaugeContents[name]
		means = gaugeText
	}

	if _, form, ok := strings.Cut(line, " THAT "); ok && word.Start > w.line.Start+len("check") {
		w.Over(w.text, word, w.at)
		w.Snippet(0, langquery.KindKeyword, "THAT", locale.In(w.Language, means), "THAT "+form)
	}
}

// offerParameters offers the parameters of the probe, to replace the text from the opening braces at the offset open.
func (w *probeWriter) mention(open int) {
	span := source.Span{Start: open, End: w.at}
	for span.End < len(w.text) && isNameByte(w.text[span.End]) {
		span.End++
	}

	if rest := strings.TrimLeft(w.text[span.End:], " "); strings.HasPrefix(rest, "}}") {
		span.End = len(w.text) - len(rest) + len("}}")
	}

	w.Over(w.text, span, w.at)
	w.Typed = strings.TrimPrefix(strings.TrimPrefix(w.Typed, "{{"), " ")

	if w.parameters == nil {
		return
	}

	for _, e := range w.parameters.Entries {
		w.Add(0, langquery.Item{
			Label:  "{{ " + e.Key + " }}",
			Filter: e.Key,
			Kind:   langquery.KindVariable,
			Detail: e.Value,
		})
	}
}

// header offers the parts of a header: the handler, the event, attributes.
func (w *probeWriter) header(typed string) {
	word := render.Word(w.text, w.at, func(c byte) bool { return !render.IsBlank(c) && c != ']' && c != '[' })
	w.Over(w.text, word, w.at)

	gauge := strings.HasPrefix(strings.ToLower(typed), "[value")
	switch words := strings.Fields(w.text[w.line.Start:word.Start]); len(words) {
	case 1:
		for _, name := range slices.Concat(probe.Handlers(false), probe.Handlers(true)) {
			if gauge && gaugeContents[name] == "" {
				continue
			}
			w.Word(rankOf(name), langquery.KindValue, name, "", locale.In(w.Language, handlers[name].does))
		}
	case 2:
		if gauge {
			w.valueNames()
		} else {
			w.events()
		}
	default:
		if len(words)%2 == 1 {
			w.Snippet(0, langquery.KindProperty, "every", locale.In(w.Language, everyText), "every ${1:5s}")
			w.Snippet(1, langquery.KindProperty, "timeout", locale.In(w.Language, timeoutText), "timeout ${1:2s}")
		}
	}
}

var (
	everyText   i18n.Text = "How often the check is made. Other tools do not know this."
	timeoutText i18n.Text = "How long the check may last. Other tools do not know this."
)

// handlerRank returns the rank of a handler. Handlers that all tools support come first.
func rankOf(handler string) int {
	if handlers[handler].ours {
		return 1
	}
	return 0
}

// offerEvents offers the events that rules wait for. Events that no probe raises yet come first.
func (w *probeWriter) events() {
	raised := w.raised()
	for name, rules := range w.awaited() {
		if strings.HasPrefix(name, "@") || strings.ContainsAny(name, " \t") {
			continue
		}

		rank := 0
		if len(raised[name]) > 0 {
			rank = 1
		}

		w.Word(rank, langquery.KindEvent, name, ruleName(rules[0]), w.eventText(name))
	}
}

// likelyEvent returns an event for which a rule waits and that no probe raises, if there is one.
func (w *probeWriter) likelyEvent() string {
	raised := w.raised()
	var names []string
	for name := range w.awaited() {
		if !strings.HasPrefix(name, "@") && !strings.ContainsAny(name, " \t") && len(raised[name]) == 0 {
			names = append(names, name)
		}
	}

	if len(names) == 0 {
		return strings.ToLower(w.component) + "-event"
	}

	return slices.Min(names)
}

// contentFollows reports whether the lines below are the content of a section, or would become its content.
func (w *probeWriter) contentFollows() bool {
	for i := w.row + 1; i < len(w.rows); i++ {
		if k := w.rows[i].Kind; k != probe.Blank && k != probe.Comment {
			return k == probe.Content || k == probe.Stray
		}
	}
	return false
}

// offerSections offers whole sections, or only their headers if headerOnly is set.
func (w *probeWriter) newSections(bare bool) {
	event := esc(w.likelyEvent())
	for _, name := range slices.Concat(probe.Handlers(false), probe.Handlers(true)) {
		h := handlers[name]
		text := "[EVENT " + name + " ${1:" + event + "}]"
		if h.content != "" && !bare {
			text += "\n" + shifted(h.content)
		}
		w.Snippet(rankOf(name)+2, langquery.KindSection, "[EVENT "+name+" …]", locale.In(w.Language, h.does), text)
	}

	w.newGauges(bare)
}

// shiftTabStops increments the numbers of the tab stops of a snippet, so that another tab stop can come first.
func shifted(snippet string) string {
	return strings.NewReplacer("${3:", "${4:", "${2:", "${3:", "${1:", "${2:").Replace(snippet)
}

// below offers the content of the section that contains the line.
func (w *probeWriter) below() {
	header := w.above()
	if header < 0 {
		return
	}

	name := strings.ToLower(w.rows[header].Handler.Text)
	forms := contents(name)
	if line := gaugeContents[name]; line != "" && w.rows[header].Gauge() {
		forms = []content{{"Check", line}}
	}

	for _, f := range forms {
		w.Snippet(0, langquery.KindKeyword, f.label, locale.In(w.Language, handlers[name].does), f.text)
	}

	if name == "docker" {
		for _, meta := range metaNames {
			w.Word(1, langquery.KindVariable, meta.name, "", locale.In(w.Language, meta.means))
		}
	}

	if w.parameters != nil {
		for _, e := range w.parameters.Entries {
			w.Word(2, langquery.KindVariable, "{{ "+e.Key+" }}", e.Value, "")
		}
	}
}

// headerAbove returns the index of the header above the line, or -1 if there is none or the line itself is a header.
func (w *probeWriter) above() int {
	if w.row < len(w.rows) && w.rows[w.row].Kind == probe.Header {
		return -1 // on the header itself
	}
	return w.probePage.header(w.row)
}

// content is a line that a handler accepts.
type content struct{ label, text string }

// contents returns the valid forms of content for a handler.
func contents(handler string) []content {
	switch h := handlers[handler]; {
	case handler == "file":
		return []content{
			{"Delete if exists", "Delete if exists ${1:/tmp/flag}"},
			{"Notify if not exists", "Notify if not exists ${1:/tmp/flag}"},
			{"/", "/${1:tmp/flag}"},
		}
	case handler == "nagios":
		return []content{
			{"Nagios configuration at", "Nagios configuration at ${1:localhost:50000}"},
			{"GET hosts", "GET hosts"},
			{"Notify if", "Notify if ${1:state} > ${2:0}"},
		}
	case h.content != "":
		return []content{{"Check", h.content}}
	}

	return nil
}

// metaVariables lists the variables that are replaced in docker sections (PRB-23).
var metaNames = []struct {
	name  string
	means i18n.Text
}{
	{"ROBOCONF_CLEAN_REVERSED_INSTANCE_PATH", "The path of the instance from its end, without slashes."},
	{"ROBOCONF_CLEAN_INSTANCE_PATH", "The path of the instance without slashes."},
	{"ROBOCONF_COMPONENT_NAME", "The component of the instance."},
	{"ROBOCONF_INSTANCE_NAME", "The name of the instance."},
	{"ROBOCONF_INSTANCE_PATH", "The path of the instance."},
}
