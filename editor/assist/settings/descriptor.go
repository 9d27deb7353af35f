package settings

import (
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/assist/render"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/source"
)

// Descriptor is the language of descriptor/application.properties.
type Descriptor struct{ baseLanguage }

var _ langquery.Language = Descriptor{}

// descriptorKeys describes the keys of the descriptor of a template.
var descriptorKeys = []keyDoc{
	{
		name:       load.KeyName,
		legacyName: "application-name",
		snippet:    "${1:My application}",
		required:   true,
		doc:        "What the application is called. Accents are displayed; without them the name is the identifier.",
	},
	{
		name:       load.KeyVersion,
		legacyName: "application-version",
		snippet:    "${1:1.0}",
		required:   true,
		doc:        "Its version: digits, a dot, digits, and perhaps more, such as `1.0`, `8.4-SNAPSHOT`.",
	},
	{
		name:     load.KeyGraphEntry,
		snippet:  "${1:main.graph}",
		required: true,
		doc:      "The graph file that is read first, relative to `graph/`. Other files are read only if it imports them.",
	},
	{
		name:    load.KeyInstanceEntry,
		snippet: "${1:model.instances}",
		doc:     "The instances file that is read first, relative to `instances/`. Without it the application starts empty.",
	},
	{
		name:       load.KeyDSL,
		legacyName: "application-dsl-id",
		snippet:    dslID,
		values:     []string{dslID},
		doc:        "The language in which graph and instances are written.",
	},
	{
		name:       load.KeyDescription,
		legacyName: "application-description",
		snippet:    "${1:What it is for}",
		doc:        "What the application is for, in a few words.",
	},
	{
		name:    load.KeyTags,
		snippet: "${1:web}",
		doc:     "Search terms, separated by commas.",
	},
	{
		name:    load.KeyExportsPrefix,
		snippet: "${1:App}",
		doc:     "The prefix under which other applications import what this one exports.",
	},
	{
		name:    load.KeyExports,
		snippet: "${1:Component.variable as alias}",
		doc:     "What other applications may import: `Component.variable as alias`, separated by commas.",
	},
}

const dslID = "roboconf-1.0"

// Complete returns missing keys, files, or variables.
func (Descriptor) Complete(snap langquery.Snapshot, file string, at int) langquery.Completion {
	cur, ok := cursorForCompletion(snap, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := cur.newItems()

	if cur.inKey {
		cur.offerKeys(items, cur.descriptorKeys())
		return items.Completion()
	}

	k, _ := findKey(descriptorKeys, cur.entry.Key)
	switch k.name {
	case load.KeyGraphEntry:
		for _, f := range cur.filesBelow("graph", ".graph") {
			items.Word(0, langquery.KindFile, f, "", "")
		}
	case load.KeyInstanceEntry:
		for _, f := range cur.filesBelow("instances", ".instances") {
			items.Word(0, langquery.KindFile, f, "", "")
		}
	case load.KeyDSL:
		items.Word(0, langquery.KindValue, dslID, "", k.description(snap.Language))
	case load.KeyVersion:
		items.Word(0, langquery.KindValue, "1.0", "", "")
	case load.KeyExportsPrefix:
		items.Word(0, langquery.KindApplication, cur.suggestedPrefix(), "", "")
	case load.KeyExports:
		cur.offerExports(items)
	}

	return items.Completion()
}

// descriptorKeys returns the keys with example values from this application.
func (d *document) descriptorKeys() []keyDoc {
	list := append([]keyDoc(nil), descriptorKeys...)
	for i := range list {
		k := &list[i]
		switch k.name {
		case load.KeyGraphEntry:
			k.snippet = tabStopWithFirst(d.filesBelow("graph", ".graph"), k.snippet)
		case load.KeyInstanceEntry:
			k.snippet = tabStopWithFirst(d.filesBelow("instances", ".instances"), k.snippet)
		case load.KeyExportsPrefix:
			k.snippet = "${1:" + d.suggestedPrefix() + "}"
		case load.KeyExports:
			k.snippet = tabStopWithFirst(d.exportCandidates(map[string]bool{}), k.snippet)
			if !d.hasValue(load.KeyExportsPrefix) {
				k.snippet += "\n" + load.KeyExportsPrefix + " = ${2:" + d.suggestedPrefix() + "}"
			}
		}
	}

	return list
}

// tabStopWithFirst returns a tab stop with the first of the names, or otherwise if there are none.
func tabStopWithFirst(names []string, otherwise string) string {
	if len(names) == 0 {
		return otherwise
	}
	return "${1:" + render.Escape(names[0]) + "}"
}

// suggestedPrefix returns the name of the application as an identifier.
func (d *document) suggestedPrefix() string {
	var b strings.Builder
	for _, c := range load.PlainName(d.Result.App.Descriptor.DisplayName) {
		if c < 128 &&
			(c == '_' || ('0' <= c && c <= '9' && b.Len() > 0) || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')) {
			b.WriteRune(c)
		}
	}

	if b.Len() == 0 {
		return "App"
	}

	return b.String()
}

// exportCandidates returns the variables that can be exported, each with a free alias, sorted. taken holds the aliases
// in use.
func (d *document) exportCandidates(taken map[string]bool) (list []string) {
	graph := d.Result.App.Graph
	for _, c := range graph.Components() {
		for _, v := range graph.Exports(c) {
			prefix, local := model.SplitName(v.Name)
			if prefix != c.Name {
				continue
			}

			alias := local
			if taken[alias] {
				alias = strings.ReplaceAll(v.Name, ".", "_")
			}
			if !taken[alias] {
				list = append(list, v.Name+" as "+alias)
			}
		}
	}

	return list
}

// offerExports offers variables that are not exported yet, for the item around the cursor.
func (cur cursor) offerExports(items *render.Items) {
	piece := cur.listItemSpan()
	items.SetReplaceSpan(cur.text, piece, cur.at)

	taken := map[string]bool{}
	here := map[string]bool{}
	for _, e := range cur.Result.App.Descriptor.Exports {
		if !piece.Contains(e.Span.Start) {
			taken[e.Alias] = true
			here[e.Variable] = true
		}
	}

	for _, export := range cur.exportCandidates(taken) {
		if variable, _, _ := strings.Cut(export, " as "); !here[variable] {
			items.Word(0, langquery.KindVariable, export, "", "")
		}
	}
}

var (
	msgExport             i18n.Text = "%s is imported by other applications as %s."
	msgExportValue        i18n.Text = "Its default value is %s."
	msgExportWithoutValue i18n.Text = "It has no default value."
)

// Hover describes a key or an export.
func (Descriptor) Hover(snap langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	cur, ok := cursorForHover(snap, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	var out render.Sheet
	k, known := findKey(descriptorKeys, cur.entry.Key)
	switch {
	case !known:
		return langquery.Hover{}, false
	case k.name == load.KeyExports && !cur.inKey:
		return cur.exportHover()
	}

	cur.describeKey(&out, k, cur.entry.Key)
	return out.Hover(cur.spanAtCursor())
}

// exportHover describes one entry of exports.
func (cur cursor) exportHover() (langquery.Hover, bool) {
	for _, e := range cur.Result.App.Descriptor.Exports {
		if !e.Span.Contains(cur.at) {
			continue
		}

		var out render.Sheet
		out.Add(locale.In(cur.Language, msgExport, render.Code(e.Variable),
			render.Code(cur.Value(load.KeyExportsPrefix)+"."+e.Alias)))

		prefix, _ := model.SplitName(e.Variable)
		graph := cur.Result.App.Graph
		if c := graph.Component(prefix); c != nil {
			for _, v := range graph.Exports(c) {
				switch {
				case v.Name != e.Variable:
				case v.Value.Set:
					out.Add(locale.In(cur.Language, msgExportValue, render.Code(v.Value.Text)))
				default:
					out.Add(locale.In(cur.Language, msgExportWithoutValue))
				}
			}

			out.Add(render.EscapeMarkdown(c.Doc))
		}

		return out.Hover(e.Span)
	}

	return langquery.Hover{}, false
}

// Links returns links to the entry files.
func (Descriptor) Links(snap langquery.Snapshot, file string) (links []langquery.Link) {
	d, ok := openDocument(snap, file)
	if !ok {
		return nil
	}

	for key, dir := range map[string]string{load.KeyGraphEntry: "graph", load.KeyInstanceEntry: "instances"} {
		if e, ok := d.Find(key); ok {
			links = append(links, d.linkIfExists(e, e.ValueSpan, path.Join(d.Result.Base, dir, e.Value))...)
		}
	}

	if len(links) == 2 && links[0].Span.Start > links[1].Span.Start {
		links[0], links[1] = links[1], links[0]
	}

	return links
}

// linkIfExists returns a link to a file if it exists.
func (d *document) linkIfExists(e properties.Entry, at source.Span, target string) []langquery.Link {
	if at.Len() == 0 {
		return nil
	}

	if _, there := d.Snapshot.Text(target); !there {
		return nil
	}

	return []langquery.Link{{Span: at, Target: target, Title: e.Value}}
}
