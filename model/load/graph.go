package load

import (
	"path"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
)

// typeDeclarations are the declarations of all graph files in the order of reading, duplicates included.
type typeDeclarations struct {
	components []*model.Component
	facets     []*model.Facet
}

// readGraph reads the graph that the descriptor names (MOD-13).
func (l *loader) readGraph() {
	entry := l.App.Descriptor.GraphEntry
	if entry == "" || !l.folder.hasDir(graphDir) { // a missing folder is reported once, with the descriptor
		return
	}

	name := path.Clean(l.folder.path(graphDir, entry))
	if !l.folder.exists(name) {
		p := l.missingEntryProblem(diag.ProjMissingGraphEp, KeyGraphEntry, name)
		l.suggestFile(&p, graphLanguage, entry, new(Guesses))
		l.report(p)
		return
	}

	l.GraphFile = name
	l.buildGraph(l.readPackageGraphs(l.readLanguage(graphLanguage, graphDir, entry)))
}

// missingEntryProblem returns the finding for a missing entry file. It is placed on the key that names the file, unless
// the descriptor was generated for a recipe and has no such key.
func (l *loader) missingEntryProblem(code diag.Code, key, expected string) diag.Problem {
	p := diag.Problem{Code: code, Details: []diag.Detail{{Kind: diag.KindExpected, Text: expected}}}
	if e, ok := l.Descriptor.Key(key); ok {
		p.Place = source.Place{File: l.folder.path(descriptorFile), Span: e.ValueSpan}
	}
	return p
}

// buildGraph combines the declarations of all files and reports duplicate names.
func (l *loader) buildGraph(r languageFiles) {
	l.HasGraph = true
	t := &typeDeclarations{}
	for _, u := range r.units {
		t.components = append(t.components, u.components...)
		t.facets = append(t.facets, u.facets...)
		l.Broken = l.Broken || u.hasSyntaxError
		l.unparsed.addGraph(u.unparsed)
	}

	l.Holes = r.hasMissingFile || slices.ContainsFunc(r.units, (*fileUnit).hasPropertyOutsideBlock)

	if l.prev != nil {
		l.App.Graph = l.prev.App.Graph.Update(t.components, t.facets)
	} else {
		l.App.Graph = model.NewGraph(t.components, t.facets)
	}

	l.reportCollisions(t)

	if !l.Holes {
		l.reportUnknownTypes()
	}
}

// reportCollisions finds names that are declared more than once (MOD-35, MOD-36).
func (l *loader) reportCollisions(t *typeDeclarations) {
	g := l.App.Graph
	if len(g.Components()) < len(t.components) {
		reportDuplicateNames(l, t.components, diag.COAlreadyDefinedComponent, diag.KindComponent,
			func(c *model.Component) (string, model.Origin) { return c.Name, c.Origin })
	}

	if len(g.Facets()) < len(t.facets) {
		reportDuplicateNames(l, t.facets, diag.COAlreadyDefinedFacet, diag.KindFacet,
			func(f *model.Facet) (string, model.Origin) { return f.Name, f.Origin })
	}

	for _, f := range g.Facets() {
		c := g.Component(f.Name)
		if c == nil || f.Name == "" {
			continue
		}
		l.report(conflictingNameProblem(f.Name, c.Origin, f.Origin))
		l.report(conflictingNameProblem(f.Name, f.Origin, c.Origin))
	}
}

func conflictingNameProblem(name string, at, other model.Origin) diag.Problem {
	return diag.Problem{
		Code:    diag.COConflictingName,
		Place:   at.Place(at.Name),
		On:      name,
		Details: []diag.Detail{{Kind: diag.KindName, Text: name}},
		Related: []diag.Related{{Place: other.Place(other.Name), Message: diag.Say("the same name is declared here")}},
	}
}

// reportDuplicateNames reports each of several declarations of one name, with the other declarations as related places.
func reportDuplicateNames[T any](
	l *loader, all []T, code diag.Code, kind diag.DetailKind, of func(T) (string, model.Origin),
) {
	byName := make(map[string][]source.Place)
	for _, t := range all {
		if name, origin := of(t); name != "" {
			byName[name] = append(byName[name], origin.Place(origin.Name))
		}
	}

	for _, t := range all {
		name, origin := of(t)
		if len(byName[name]) < 2 {
			continue
		}

		at := origin.Place(origin.Name)
		l.report(diag.Problem{
			Code:    code,
			Place:   at,
			On:      name,
			Details: []diag.Detail{{Kind: kind, Text: name}},
			Related: otherPlaces(byName[name], at, diag.Say("also declared here")),
		})
	}
}

// reportUnknownTypes reports names of types that do not exist (MOD-37), on the header of the type that refers to them.
// The parser already reported invalid names.
func (l *loader) reportUnknownTypes() {
	unknown := l.App.Graph.Unknown()
	if len(unknown) == 0 {
		return
	}

	w := l.namesForSuggestions()
	var guesses Guesses
	for _, u := range unknown {
		if !model.IsID(u.Ref.Name) {
			continue
		}

		p := diag.Problem{
			Code:    diag.COInexistingChild,
			Place:   u.Origin.Place(u.Origin.Name),
			On:      u.Owner,
			Details: []diag.Detail{{Kind: diag.KindName, Text: u.Ref.Name}},
		}

		known := w.types
		switch u.Wanted {
		case model.WantComponent:
			p.Code = diag.COInexistingComponent
			p.Details[0].Kind = diag.KindComponent
			known = w.components
		case model.WantFacet:
			p.Code = diag.COInexistingFacet
			p.Details[0].Kind = diag.KindFacet
			known = w.facets
		}

		Suggest(&p, u.Ref.Name, guesses.Among(known), u.Origin.Place(u.Ref.Span))
		l.report(p)
	}
}

// knownNames holds the declared names from which suggestions are made.
type knownNames struct{ components, facets, types *near.Known }

// namesForSuggestions returns the names of the graph. If they are the same as in the previous result, its cached
// suggestions are reused, because an editor asks about the same mistakes at each keystroke.
func (l *loader) namesForSuggestions() knownNames {
	components := componentNames(l.App.Graph)
	facets := facetNames(l.App.Graph)
	l.knownNames = knownNames{
		components: near.Among(components, l.knownNames.components),
		facets:     near.Among(facets, l.knownNames.facets),
		types:      near.Among(slices.Concat(components, facets), l.knownNames.types),
	}

	return l.knownNames
}

func componentNames(g *model.Graph) []string {
	names := make([]string, 0, len(g.Components()))
	for _, c := range g.Components() {
		names = append(names, c.Name)
	}
	return names
}

func facetNames(g *model.Graph) []string {
	names := make([]string, 0, len(g.Facets()))
	for _, f := range g.Facets() {
		names = append(names, f.Name)
	}
	return names
}
