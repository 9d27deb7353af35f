package settings

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/probe"
)

// Parameters is the language of Component.measures.properties, the parameters of a probe (PRB-15).
type Parameters struct{ kept }

var _ langquery.Language = Parameters{}

const propertiesExt = ".properties"

// instancesOf returns the paths of the instances of a component. Components that extend it do not count.
func (s *sheet) instancesOf(component string) (paths []string) {
	for at, i := range model.Walk(s.Result.App.Instances) {
		if i.Component == component {
			paths = append(paths, at)
		}
	}
	return paths
}

// parameterUses returns the name of the probe file, and the places where it uses each parameter.
func (s *sheet) mentions() (measures string, found map[string][]probe.Word) {
	measures = strings.TrimSuffix(s.file, propertiesExt)
	found = map[string][]probe.Word{}

	text, ok := s.Snapshot.Text(measures)
	if !ok {
		return measures, found
	}

	for _, m := range probe.Parse(measures, text, nil).Mentions {
		found[m.Text] = append(found[m.Text], m)
	}

	return measures, found
}

// Complete returns the parameters that the probe uses and that have no value yet.
func (Parameters) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	s, ok := written(g, file, at)
	if !ok || !s.inKey {
		return langquery.Completion{}
	}

	items := s.items()

	measures, mentions := s.mentions()
	var names []string
	for name := range mentions {
		names = append(names, name)
	}

	slices.Sort(names)
	var list []key
	for _, name := range names {
		list = append(list, key{
			name:     name,
			value:    "${1:value}",
			fallback: lineOf(s.Snapshot, measures, mentions[name][0]),
		})
	}

	s.keys(items, list)
	return items.Completion()
}

// lineOf returns the line in which the probe uses a parameter.
func lineOf(g langquery.Snapshot, file string, m probe.Word) string {
	text, _ := g.Text(file)
	return strings.TrimSpace(render.Line(text, min(m.Span.Start, len(text))).Of(text))
}

var (
	usedIn i18n.Text = "Used in %s:"
	unused i18n.Text = "No section of %s uses it."
	isOne  i18n.Text = "**parameter** %s = %s"
)

// Hover shows where a parameter is used.
func (Parameters) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	s, ok := looked(g, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	var out render.Sheet
	out.Add(locale.In(g.Language, isOne, render.Code(s.entry.Key), render.Code(s.entry.Value)))

	measures, mentions := s.mentions()
	if len(mentions[s.entry.Key]) == 0 {
		out.Add(locale.In(g.Language, unused, render.Code(measures)))
		return out.Hover(s.place())
	}

	var lines []string
	for _, m := range mentions[s.entry.Key] {
		if line := lineOf(g, measures, m); !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}

	out.Add(locale.In(g.Language, usedIn, render.Code(measures)))
	out.Add("```\n" + strings.Join(lines, "\n") + "\n```")
	return out.Hover(s.place())
}

var (
	timesOne  i18n.Text = "used %d time"
	timesMany i18n.Text = "used %d times"
)

// Lenses shows how often each parameter is used.
func (Parameters) Lenses(g langquery.Snapshot, file string) (lenses []langquery.Lens) {
	s, ok := open(g, file)
	if !ok {
		return nil
	}

	_, mentions := s.mentions()
	for _, e := range s.Entries {
		lenses = append(lenses, langquery.Lens{
			Span:  e.KeySpan,
			Title: locale.Count(g.Language, len(mentions[e.Key]), timesOne, timesMany),
		})
	}

	return lenses
}

// Links returns links from each parameter to the probe.
func (Parameters) Links(g langquery.Snapshot, file string) (links []langquery.Link) {
	s, ok := open(g, file)
	if !ok {
		return nil
	}

	measures, mentions := s.mentions()
	for _, e := range s.Entries {
		if len(mentions[e.Key]) > 0 && e.KeySpan.Len() > 0 {
			links = append(links, langquery.Link{Span: e.KeySpan, Target: measures, Title: e.Key})
		}
	}

	return links
}
