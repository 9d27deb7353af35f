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
type Parameters struct{ baseLanguage }

var _ langquery.Language = Parameters{}

const propertiesExt = ".properties"

// instancesOf returns the paths of the instances of a component. Components that extend it do not count.
func (d *document) instancesOf(component string) (paths []string) {
	for at, i := range model.Walk(d.Result.App.Instances) {
		if i.Component == component {
			paths = append(paths, at)
		}
	}
	return paths
}

// parameterUses returns the name of the probe file, and the places where it uses each parameter.
func (d *document) parameterUses() (measures string, found map[string][]probe.Word) {
	measures = strings.TrimSuffix(d.file, propertiesExt)
	found = map[string][]probe.Word{}

	text, ok := d.Snapshot.Text(measures)
	if !ok {
		return measures, found
	}

	for _, m := range probe.Parse(measures, text, nil).Mentions {
		found[m.Text] = append(found[m.Text], m)
	}

	return measures, found
}

// Complete returns the parameters that the probe uses and that have no value yet.
func (Parameters) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	cur, ok := cursorForCompletion(snap, file, at)
	if !ok || !cur.inKey {
		return langquery.Completion{}
	}

	items := cur.newItems()

	measures, mentions := cur.parameterUses()
	var names []string
	for name := range mentions {
		names = append(names, name)
	}

	slices.Sort(names)
	var list []keyDoc
	for _, name := range names {
		list = append(list, keyDoc{
			name:         name,
			snippet:      "${1:value}",
			defaultValue: lineOf(cur.Snapshot, measures, mentions[name][0]),
		})
	}

	cur.offerKeys(items, list)
	return items.Completion()
}

// lineOf returns the line in which the probe uses a parameter.
func lineOf(snap langquery.Snapshot, file string, m probe.Word) string {
	text, _ := snap.Text(file)
	return strings.TrimSpace(render.Line(text, min(m.Span.Start, len(text))).Of(text))
}

var (
	msgUsedIn      i18n.Text = "Used in %s:"
	msgUnused      i18n.Text = "No section of %s uses it."
	msgIsParameter i18n.Text = "**parameter** %s = %s"
)

// Hover shows where a parameter is used.
func (Parameters) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	cur, ok := cursorForHover(snap, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	var out render.Sheet
	out.Add(locale.In(snap.Language, msgIsParameter, render.Code(cur.entry.Key), render.Code(cur.entry.Value)))

	measures, mentions := cur.parameterUses()
	if len(mentions[cur.entry.Key]) == 0 {
		out.Add(locale.In(snap.Language, msgUnused, render.Code(measures)))
		return out.Hover(cur.spanAtCursor())
	}

	var lines []string
	for _, m := range mentions[cur.entry.Key] {
		if line := lineOf(snap, measures, m); !slices.Contains(lines, line) {
			lines = append(lines, line)
		}
	}

	out.Add(locale.In(snap.Language, msgUsedIn, render.Code(measures)))
	out.Add("```\n" + strings.Join(lines, "\n") + "\n```")
	return out.Hover(cur.spanAtCursor())
}

var (
	msgUseCount       i18n.Text = "used %d time"
	msgUseCountPlural i18n.Text = "used %d times"
)

// Lenses shows how often each parameter is used.
func (Parameters) Lenses(snap langquery.Snapshot, file string) (lenses []langquery.Lens) {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	_, mentions := d.parameterUses()
	for _, e := range d.Entries {
		lenses = append(lenses, langquery.Lens{
			Span:  e.KeySpan,
			Title: locale.Count(snap.Language, len(mentions[e.Key]), msgUseCount, msgUseCountPlural),
		})
	}

	return lenses
}

// Links returns links from each parameter to the probe.
func (Parameters) Links(snap langquery.Snapshot, file string) (links []langquery.Link) {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	measures, mentions := d.parameterUses()
	for _, e := range d.Entries {
		if len(mentions[e.Key]) > 0 && e.KeySpan.Len() > 0 {
			links = append(links, langquery.Link{Span: e.KeySpan, Target: measures, Title: e.Key})
		}
	}

	return links
}
