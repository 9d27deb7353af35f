package assist

import (
	"path"
	"strings"

	"github.com/sahilm/fuzzy"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
)

// Found is a declaration found by a search.
type Found struct {
	Name      string
	Kind      langquery.Kind
	Container string // the file, or the type that holds it
	Place     source.Place
}

// Search finds declarations of the whole application by some letters of their names. It returns at most limit
// declarations, the best match first. For an empty query it returns types, then instances, then the rest. A variable is
// also found by the name of its type: tom.po finds the port of Tomcat.
func Search(snap langquery.Snapshot, query string, limit int) []Found {
	if snap.Result == nil || limit <= 0 {
		return nil
	}

	all := indexDeclarations(snap)

	query = strings.TrimSpace(query)
	if query == "" {
		return all.found[:min(limit, len(all.found))]
	}

	var out []Found
	for _, m := range fuzzy.FindFrom(query, all) {
		if len(out) == limit {
			break
		}
		out = append(out, all.found[m.Index])
	}

	return out
}

// searchIndex holds the declarations and their search texts.
type searchIndex struct {
	found []Found
	words []string
}

// String returns the search text of the i-th declaration, for fuzzy.Source.
func (x *searchIndex) String(i int) string { return x.words[i] }

// Len returns the number of declarations.
func (x *searchIndex) Len() int { return len(x.words) }

func (x *searchIndex) add(word string, f Found) {
	if f.Name != "" {
		x.found = append(x.found, f)
		x.words = append(x.words, word)
	}
}

// indexDeclarations returns the index of the whole application.
func indexDeclarations(snap langquery.Snapshot) *searchIndex {
	types := snap.Result.App.Graph
	n := len(types.Components()) * 5 // an estimate, to avoid reallocations
	x := &searchIndex{found: make([]Found, 0, n), words: make([]string, 0, n)}
	for _, c := range types.Components() {
		x.add(c.Name, Found{c.Name, langquery.KindComponent, c.File, c.Place(c.Origin.Name)})
	}

	for _, f := range types.Facets() {
		x.add(f.Name, Found{f.Name, langquery.KindFacet, f.File, f.Place(f.Origin.Name)})
	}

	var last *model.Instance
	for at, i := range model.Walk(snap.Result.App.Instances) {
		if last != nil && i.Count > 1 && last.File == i.File && last.Base == i.Base && last.Header == i.Header {
			continue // the replicas of a block have the same text
		}
		last = i
		x.add(at, Found{at, langquery.KindInstance, i.File, i.Place(i.NameSpan)})
	}

	for _, u := range names.NonModelDeclarations(snap) {
		x.add(u.Name.Text, Found{u.Name.Text, symbolKinds[u.Name.Kind], u.Place.File, u.Place})
	}

	for _, c := range types.Components() {
		x.addVariables(c.Name, c.Origin, c.Exports)
	}

	for _, f := range types.Facets() {
		x.addVariables(f.Name, f.Origin, f.Exports)
	}

	for _, file := range snap.Result.All {
		if f := snap.Result.Files[file]; f != nil && f.Tree != nil {
			x.add(path.Base(file), Found{path.Base(file), langquery.KindFile, file, source.Place{File: file}})
		}
	}

	return x
}

func (x *searchIndex) addVariables(owner string, o model.Origin, list []model.Variable) {
	for _, v := range list {
		full := model.FullName(owner, v.Name)
		x.add(full, Found{strings.TrimPrefix(full, owner+"."), langquery.KindVariable, owner, o.Place(v.Span)})
	}
}

// symbolKinds maps the kinds of names to the kinds that select an icon.
var symbolKinds = map[names.Kind]langquery.Kind{
	names.Component: langquery.KindComponent,
	names.Facet:     langquery.KindFacet,
	names.Variable:  langquery.KindVariable,
	names.Instance:  langquery.KindInstance,
	names.Command:   langquery.KindCommand,
	names.Rule:      langquery.KindRule,
	names.Event:     langquery.KindEvent,
	names.Target:    langquery.KindTarget,
	names.Script:    langquery.KindVariable,
	names.Alias:     langquery.KindVariable,
	names.File:      langquery.KindFile,
	names.Prefix:    langquery.KindApplication,
	names.Quantity:  langquery.KindVariable,
}
