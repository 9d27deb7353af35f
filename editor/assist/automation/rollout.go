package automation

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
)

// Rollout is the language of rollout files.
type Rollout struct{}

var _ langquery.Language = Rollout{}

// rolloutForms describes each kind of line.
var rolloutForms = [...]struct {
	start, form string
	does        i18n.Text
}{
	rollout.AtLeast:      {"at least", "at least N T", "So many instances serve at every moment of a rollout."},
	rollout.AtMost:       {"at most", "at most N T", "So many instances may run, also while they start or drain."},
	rollout.NeverWith:    {"never", "never A with B", "A and B never run at the same time."},
	rollout.NeverWithout: {"", "never A without B", "While an A runs, a B serves."},
	rollout.Roll:         {"roll", "roll T by N", "Upgrades N instances at a time."},
	rollout.Surge:        {"surge", "surge T by N", "First starts N temporary machines with the new version."},
	rollout.Canary: {
		"canary", "canary T at N, N", "Upgrades in stages. Each waits for `watch`, else for `promote`.",
	},
	rollout.Watch: {
		"watch", "watch T for D unless EVENT",
		"Waits after each stage or batch. The event, or a problem of a new instance, aborts the rollout.",
	},
	rollout.BlueGreen: {
		"blue-green", "blue-green T", "Starts a new copy of each instance, then moves all requests at once.",
	},
}

var (
	msgVersionFilter    i18n.Text = "Only the instances with this version. The line is skipped when the type does not change."
	msgIsFacet          i18n.Text = "**facet** %s"
	msgStandsFor        i18n.Text = "Stands for %s."
	msgAbortsRolloutsIn i18n.Text = "It aborts rollouts: %s"
	msgAbortsRollouts   i18n.Text = "aborts rollouts"
)

func parseRollout(snap langquery.Snapshot, file string) []rollout.Statement {
	text, _ := snap.Text(file) // a missing file has none
	return rollout.Parse(file, text).Statements
}

// rolloutsNaming returns the rollout files that name an event.
func (p *project) rolloutsNaming(event string) []string {
	return slices.DeleteFunc(config.Rollouts(p.FS, p.Result.Base), func(file string) bool {
		names := func(l rollout.Statement) bool { return l.Event == event }
		return event == "" || !slices.ContainsFunc(parseRollout(p.Snapshot, file), names)
	})
}

// Complete returns the words that can follow the start of a line.
func (Rollout) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	text, ok := snap.Text(file)
	at = render.Clamp(text, at)

	word := render.Word(text, at, func(c byte) bool { return !render.IsBlank(c) && c != ',' && c != '#' })
	before := text[strings.LastIndexAny(text[:word.Start], "\r\n")+1 : word.Start]
	if !ok || strings.Contains(before, "#") {
		return langquery.Completion{}
	}

	items := render.At(text, word, at)

	if strings.TrimSpace(before) != "" {
		(&project{Snapshot: snap}).offerNextWords(items, before)
		return items.Completion()
	}

	for rank, f := range rolloutForms {
		if f.start != "" {
			items.Word(rank, langquery.KindKeyword, f.start, f.form, locale.In(snap.Language, f.does))
		}
	}

	return items.Completion()
}

// offerNextWords offers the words that can follow the text before the cursor on its line.
func (p *project) offerNextWords(items *render.Items, before string) {
	next, line := rollout.Next(before)
	for _, keyword := range next.Keywords {
		if keyword != "," {
			items.Word(0, langquery.KindKeyword, keyword, "", "")
		}
	}

	var examples []string
	switch graph := p.Result.App.Graph; next.Role {
	case rollout.TypeName:
		for _, c := range graph.Components() {
			if line.Kind < rollout.Roll || (!graph.IsMachine(c) && !graph.Policy(c.Name).Job) {
				items.Word(1, langquery.KindComponent, c.Name, graph.Installer(c), render.EscapeMarkdown(c.Doc))
			}
		}

		for _, f := range graph.Facets() {
			items.Word(2, langquery.KindFacet, f.Name, "", render.EscapeMarkdown(f.Doc))
		}

	case rollout.EventName:
		raised := p.probesByEvent()
		for _, name := range slices.Sorted(maps.Keys(raised)) {
			items.Word(1, langquery.KindEvent, name, raised[name][0].component, p.eventText(name))
		}

	case rollout.Time:
		examples = []string{"30s", "2m", "10m"}
	}

	for rank, value := range examples {
		if items.Typed == "" { // an example must not replace what the user types
			items.Word(rank, langquery.KindValue, value, "", "")
		}
	}
}

// Hover describes the type or the event at a place. For any other word it describes the whole line.
func (Rollout) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	p := &project{Snapshot: snap}
	for _, l := range parseRollout(snap, file) {
		k := slices.IndexFunc(l.Words, func(w rollout.Word) bool { return w.Span.Contains(at) })
		if k < 0 {
			continue
		}

		var s render.Sheet
		w := l.Words[k]
		switch age := rollout.Age(strings.ToLower(w.Text)); {
		case w.Role == rollout.Unread:
		case w.Role == rollout.TypeName:
			s.Add(p.typeText(w.Text))
		case w.Role == rollout.EventName:
			s.Add(p.eventText(w.Text))
		case age == rollout.Old, age == rollout.New:
			s.Add(render.Named(snap.Language, string(age), msgVersionFilter))
		case l.Kind != 0:
			s.Add(render.Named(snap.Language, rolloutForms[l.Kind].form, rolloutForms[l.Kind].does))
		}

		return s.Hover(w.Span)
	}

	return langquery.Hover{}, false
}

// typeText describes a component or a facet, with all instances that a line counts for it.
func (p *project) typeText(name string) string {
	graph := p.Result.App.Graph
	var s render.Sheet
	c := graph.Component(name)
	f := graph.Facet(name)
	switch {
	case c != nil:
		s.Add(locale.In(p.Language, msgIsComponent, render.Code(name), render.Code(graph.Installer(c))))
		s.Add(render.EscapeMarkdown(c.Doc))
	case f != nil:
		s.Add(locale.In(p.Language, msgIsFacet, render.Code(name)))
		s.Add(render.EscapeMarkdown(f.Doc))
	default:
		return locale.In(p.Language, msgNotDeclared, render.Code(name))
	}

	var members []string
	for _, m := range rollout.Members(graph, name) {
		members = append(members, m.Name)
	}

	if members != nil && !slices.Equal(members, []string{name}) {
		s.Add(locale.In(p.Language, msgStandsFor, render.List(p.Language, members)))
	}

	s.Add(locale.Count(p.Language, rollout.CensusOf(p.Result.App).Of(name), msgInstanceCount, msgInstanceCountPlural))
	return s.String()
}

// Outline returns the valid lines.
func (Rollout) Outline(snap langquery.Snapshot, file string) (symbols []langquery.Symbol) {
	for _, l := range parseRollout(snap, file) {
		if span := l.Place().Span; l.Valid {
			symbols = append(symbols, langquery.Symbol{
				Name:  l.String(),
				Kind:  langquery.KindRule,
				Whole: span,
				Place: span,
			})
		}
	}

	return symbols
}

// Colors returns the coloured pieces of a rollout file.
func (Rollout) Colors(snap langquery.Snapshot, file string) []langquery.Token {
	text, _ := snap.Text(file)
	return render.Tokens(rollout.Tokens(text), func(source.Span) bool { return false })
}

// Format formats a rollout file.
func (Rollout) Format(text string) string { return rollout.Format(text) }

// Folds returns nothing, because the language has no blocks.
func (Rollout) Folds(langquery.Snapshot, string) []langquery.Fold { return nil }

// Hints returns nothing, because rollout files have no hints.
func (Rollout) Hints(langquery.Snapshot, string, source.Span) []langquery.Hint { return nil }

// Lenses returns nothing, because lines declare no names.
func (Rollout) Lenses(langquery.Snapshot, string) []langquery.Lens { return nil }

// Links returns nothing, because lines name no files.
func (Rollout) Links(langquery.Snapshot, string) []langquery.Link { return nil }
