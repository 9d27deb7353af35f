package automation

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/source"
)

// Probes is the language of probe files, which define the checks that raise events.
type Probes struct{}

var _ langquery.Language = Probes{}

// probeDocument is the probe file of a query, parsed, with the application around it.
type probeDocument struct {
	*project
	text string
	probeFile
	rows []probe.Row
}

func openProbe(snap langquery.Snapshot, file string) (*probeDocument, bool) {
	text, ok := snap.Text(file)
	if !ok || len(file) < len(measuresExt) {
		return nil, false
	}

	p := &project{Snapshot: snap}
	return &probeDocument{p, text, p.parseProbeFile(file, text), probe.Rows(text)}, true
}

// rowAt returns the index of the line that contains an offset, or the number of lines for an offset after the last
// line.
func (p *probeDocument) rowAt(at int) int {
	n, _ := slices.BinarySearchFunc(p.rows, at, func(r probe.Row, at int) int { return r.Whole.End - at })
	return n
}

// nearestHeader returns the index of the nearest header at or above a line, or -1 if there is none.
func (p *probeDocument) nearestHeader(row int) int {
	for row = min(row, len(p.rows)-1); row >= 0; row-- {
		switch p.rows[row].Kind {
		case probe.Header:
			return row
		case probe.Malformed:
			return -1
		}
	}

	return -1
}

// Format formats a probe file.
func (Probes) Format(text string) string { return probe.Format(text) }

// Colors returns the coloured pieces of a probe file.
func (Probes) Colors(snap langquery.Snapshot, file string) []langquery.Token {
	p, ok := openProbe(snap, file)
	if !ok {
		return nil
	}

	events := map[int]bool{}
	for _, r := range p.rows {
		if r.Kind == probe.Header && !r.Gauge() {
			events[r.Name.Span.Start] = true
		}
	}

	return render.Tokens(p.Tokens(), func(s source.Span) bool { return events[s.Start] })
}

// sections returns the headers with the spans of their sections, up to the last line that is not blank.
func (p *probeDocument) sections() (headers []probe.Row, wholes []source.Span) {
	open := false
	for _, r := range p.rows {
		switch r.Kind {
		case probe.Header:
			headers = append(headers, r)
			wholes = append(wholes, r.Text)
			open = true
		case probe.Content:
			if open {
				wholes[len(wholes)-1].End = r.Text.End
			}
		case probe.Malformed:
			open = false
		}
	}

	return headers, wholes
}

// Outline returns the sections.
func (Probes) Outline(snap langquery.Snapshot, file string) (out []langquery.Symbol) {
	p, ok := openProbe(snap, file)
	if !ok {
		return nil
	}

	headers, wholes := p.sections()
	for i, h := range headers {
		kind := langquery.KindEvent
		if h.Gauge() {
			kind = langquery.KindVariable
		}

		out = append(out, langquery.Symbol{
			Name:   h.Name.Text,
			Detail: strings.ToLower(h.Handler.Text),
			Kind:   kind,
			Whole:  wholes[i],
			Place:  h.Name.Span,
		})
	}

	return out
}

// Folds returns sections and comments of several lines.
func (Probes) Folds(snap langquery.Snapshot, file string) []langquery.Fold {
	p, ok := openProbe(snap, file)
	if !ok {
		return nil
	}

	var folds []langquery.Fold
	_, wholes := p.sections()
	for _, s := range wholes {
		if strings.Contains(s.Of(p.text), "\n") {
			folds = append(folds, langquery.Fold{Span: s, Kind: langquery.FoldBlock})
		}
	}

	var comments []source.Span
	for _, r := range p.rows {
		if r.Kind == probe.Comment {
			comments = append(comments, r.Text)
		}
	}

	folds = append(folds, render.CommentFolds(p.text, comments)...)
	slices.SortStableFunc(folds, func(a, b langquery.Fold) int { return a.Span.Start - b.Span.Start })
	return folds
}

// Hints shows the values of parameters.
func (Probes) Hints(snap langquery.Snapshot, file string, in source.Span) (hints []langquery.Hint) {
	p, ok := openProbe(snap, file)
	if !ok || p.parameters == nil {
		return nil
	}

	for _, m := range p.Mentions {
		e, known := p.parameters.Find(m.Text)
		if known && m.Span.End >= in.Start && m.Span.Start <= in.End && strings.HasSuffix(m.Span.Of(p.text), "}}") {
			hints = append(hints, langquery.Hint{
				At:      m.Span.End,
				Text:    "= " + e.Value,
				Tooltip: p.parametersFile,
				Left:    true,
			})
		}
	}

	return hints
}

var (
	msgRuleWaits       i18n.Text = "%d rule waits for it"
	msgRulesWait       i18n.Text = "%d rules wait for it"
	msgNoRuleWaits     i18n.Text = "no rule waits for it"
	msgCheckedOn       i18n.Text = "checked on %d instance of %s"
	msgCheckedOnPlural i18n.Text = "checked on %d instances of %s"
)

// Lenses shows the number of monitored instances, and the rules for each event.
func (Probes) Lenses(snap langquery.Snapshot, file string) []langquery.Lens {
	p, ok := openProbe(snap, file)
	if !ok {
		return nil
	}

	headers, _ := p.sections()
	if len(headers) == 0 {
		return nil
	}

	n := p.countInstances(p.component)
	title := msgCheckedOnPlural
	if n == 1 {
		title = msgCheckedOn
	}

	lenses := []langquery.Lens{{Span: headers[0].Text, Title: locale.In(snap.Language, title, n, p.component)}}
	awaited := p.rulesByEvent()
	for _, h := range headers {
		l := langquery.Lens{Span: h.Text, Title: locale.In(snap.Language, msgNoRuleWaits)}
		if h.Gauge() {
			l.Title = p.describeQuantityUsers(h.Name.Text)
		} else if n := len(awaited[h.Name.Text]); n > 0 {
			l.Title = locale.Count(snap.Language, n, msgRuleWaits, msgRulesWait)
			l.Command = "roboconf.showReferences"
			l.At = h.Name.Span.Start
			l.Arg = h.Name.Text
		} else if len(p.rolloutsNaming(h.Name.Text)) > 0 {
			l.Title = locale.In(snap.Language, msgAbortsRollouts)
			l.Command = "roboconf.showReferences"
			l.At = h.Name.Span.Start
			l.Arg = h.Name.Text
		}

		lenses = append(lenses, l)
	}

	return lenses
}

// Links returns links from parameters to the file with their values.
func (Probes) Links(snap langquery.Snapshot, file string) (links []langquery.Link) {
	p, ok := openProbe(snap, file)
	if !ok || p.parameters == nil {
		return nil
	}

	for _, m := range p.Mentions {
		if _, known := p.parameters.Find(m.Text); known {
			links = append(links, langquery.Link{Span: m.Span, Target: p.parametersFile, Title: m.Text})
		}
	}

	return links
}
