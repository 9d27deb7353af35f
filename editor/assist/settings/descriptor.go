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
type Descriptor struct{ kept }

var _ langquery.Language = Descriptor{}

// descriptorKeys describes the keys of the descriptor of a template.
var descriptorKeys = []key{
	{
		name:     load.KeyName,
		legacy:   "application-name",
		value:    "${1:My application}",
		required: true,
		does:     "What the application is called. Accents are displayed; without them the name is the identifier.",
	},
	{
		name:     load.KeyVersion,
		legacy:   "application-version",
		value:    "${1:1.0}",
		required: true,
		does:     "Its version: digits, a dot, digits, and perhaps more, such as `1.0`, `8.4-SNAPSHOT`.",
	},
	{
		name:     load.KeyGraphEntry,
		value:    "${1:main.graph}",
		required: true,
		does:     "The graph file that is read first, relative to `graph/`. Other files are read only if it imports them.",
	},
	{
		name:  load.KeyInstanceEntry,
		value: "${1:model.instances}",
		does:  "The instances file that is read first, relative to `instances/`. Without it the application starts empty.",
	},
	{
		name:   load.KeyDSL,
		legacy: "application-dsl-id",
		value:  dslID,
		values: []string{dslID},
		does:   "The language in which graph and instances are written.",
	},
	{
		name:   load.KeyDescription,
		legacy: "application-description",
		value:  "${1:What it is for}",
		does:   "What the application is for, in a few words.",
	},
	{
		name:  load.KeyTags,
		value: "${1:web}",
		does:  "Search terms, separated by commas.",
	},
	{
		name:  load.KeyExportsPrefix,
		value: "${1:App}",
		does:  "The prefix under which other applications import what this one exports.",
	},
	{
		name:  load.KeyExports,
		value: "${1:Component.variable as alias}",
		does:  "What other applications may import: `Component.variable as alias`, separated by commas.",
	},
}

const dslID = "roboconf-1.0"

// Complete returns missing keys, files, or variables.
func (Descriptor) Complete(g langquery.Snapshot, file string, at int) langquery.Completion {
	s, ok := written(g, file, at)
	if !ok {
		return langquery.Completion{}
	}

	items := s.items()

	if s.inKey {
		s.keys(items, s.descriptorKeys())
		return items.Completion()
	}

	k, _ := find(descriptorKeys, s.entry.Key)
	switch k.name {
	case load.KeyGraphEntry:
		for _, f := range s.files("graph", ".graph") {
			items.Word(0, langquery.KindFile, f, "", "")
		}
	case load.KeyInstanceEntry:
		for _, f := range s.files("instances", ".instances") {
			items.Word(0, langquery.KindFile, f, "", "")
		}
	case load.KeyDSL:
		items.Word(0, langquery.KindValue, dslID, "", k.text(g.Language))
	case load.KeyVersion:
		items.Word(0, langquery.KindValue, "1.0", "", "")
	case load.KeyExportsPrefix:
		items.Word(0, langquery.KindApplication, s.prefix(), "", "")
	case load.KeyExports:
		s.exports(items)
	}

	return items.Completion()
}

// descriptorKeys returns the keys with example values from this application.
func (s *sheet) descriptorKeys() []key {
	list := append([]key(nil), descriptorKeys...)
	for i := range list {
		k := &list[i]
		switch k.name {
		case load.KeyGraphEntry:
			k.value = firstOf(s.files("graph", ".graph"), k.value)
		case load.KeyInstanceEntry:
			k.value = firstOf(s.files("instances", ".instances"), k.value)
		case load.KeyExportsPrefix:
			k.value = "${1:" + s.prefix() + "}"
		case load.KeyExports:
			k.value = firstOf(s.exported(map[string]bool{}), k.value)
			if !s.has(load.KeyExportsPrefix) {
				k.value += "\n" + load.KeyExportsPrefix + " = ${2:" + s.prefix() + "}"
			}
		}
	}

	return list
}

// tabStopWithFirst returns a tab stop with the first of the names, or otherwise if there are none.
func firstOf(names []string, otherwise string) string {
	if len(names) == 0 {
		return otherwise
	}
	return "${1:" + render.Escape(names[0]) + "}"
}

// suggestedPrefix returns the name of the application as an identifier.
func (s *sheet) prefix() string {
	var b strings.Builder
	for _, c := range load.PlainName(s.Result.App.Descriptor.DisplayName) {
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
func (s *sheet) exported(taken map[string]bool) (list []string) {
	graph := s.Result.App.Graph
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

// exports offers variables that are not exported yet, for the item around the cursor.
func (s spot) exports(items *render.Items) {
	piece := s.piece()
	items.Over(s.text, piece, s.at)

	taken := map[string]bool{}
	here := map[string]bool{}
	for _, e := range s.Result.App.Descriptor.Exports {
		if !piece.Contains(e.Span.Start) {
			taken[e.Alias] = true
			here[e.Variable] = true
		}
	}

	for _, export := range s.exported(taken) {
		if variable, _, _ := strings.Cut(export, " as "); !here[variable] {
			items.Word(0, langquery.KindVariable, export, "", "")
		}
	}
}

var (
	exportText  i18n.Text = "%s is imported by other applications as %s."
	exportValue i18n.Text = "Its default value is %s."
	exportNone  i18n.Text = "It has no default value."
)

// Hover describes a key or an export.
func (Descriptor) Hover(g langquery.Snapshot, file string, at int) (langquery.Hover, bool) {
	s, ok := looked(g, file, at)
	if !ok {
		return langquery.Hover{}, false
	}

	var out render.Sheet
	k, known := find(descriptorKeys, s.entry.Key)
	switch {
	case !known:
		return langquery.Hover{}, false
	case k.name == load.KeyExports && !s.inKey:
		return s.exportHover()
	}

	s.about(&out, k, s.entry.Key)
	return out.Hover(s.place())
}

// exportHover describes one entry of exports.
func (s spot) exportHover() (langquery.Hover, bool) {
	for _, e := range s.Result.App.Descriptor.Exports {
		if !e.Span.Contains(s.at) {
			continue
		}

		var out render.Sheet
		out.Add(locale.In(s.Language, exportText, render.Code(e.Variable),
			render.Code(s.Value(load.KeyExportsPrefix)+"."+e.Alias)))

		prefix, _ := model.SplitName(e.Variable)
		graph := s.Result.App.Graph
		if c := graph.Component(prefix); c != nil {
			for _, v := range graph.Exports(c) {
				switch {
				case v.Name != e.Variable:
				case v.Value.Set:
					out.Add(locale.In(s.Language, exportValue, render.Code(v.Value.Text)))
				default:
					out.Add(locale.In(s.Language, exportNone))
				}
			}

			out.Add(render.Prose(c.Doc))
		}

		return out.Hover(e.Span)
	}

	return langquery.Hover{}, false
}

// Links returns links to the entry files.
func (Descriptor) Links(g langquery.Snapshot, file string) (links []langquery.Link) {
	s, ok := open(g, file)
	if !ok {
		return nil
	}

	for key, dir := range map[string]string{load.KeyGraphEntry: "graph", load.KeyInstanceEntry: "instances"} {
		if e, ok := s.Find(key); ok {
			links = append(links, s.link(e, e.ValueSpan, path.Join(s.Result.Base, dir, e.Value))...)
		}
	}

	if len(links) == 2 && links[0].Span.Start > links[1].Span.Start {
		links[0], links[1] = links[1], links[0]
	}

	return links
}

// link returns a link to a file if it exists.
func (s *sheet) link(e properties.Entry, at source.Span, target string) []langquery.Link {
	if at.Len() == 0 {
		return nil
	}

	if _, there := s.Snapshot.Text(target); !there {
		return nil
	}

	return []langquery.Link{{Span: at, Target: target, Title: e.Value}}
}
