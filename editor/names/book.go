package names

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/job"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// collector collects the occurrences of all names, or of one name. Its visit methods walk a part of the application,
// and its add methods record one occurrence.
type book struct {
	langquery.Snapshot
	types *model.Graph
	// If restricted is set, the search is only for name. For a variable, owners are the types that declare it, and
	// heirs are the types that export it.
	only   bool
	name   Name
	owners []string
	heirs  map[string]bool
	// position restricts the search to one place. It is nil to search everywhere.
	spot *source.Place
	dir  string // the folder of the other application that is being read
	out  []Use
	// hidden lists the places where a script variable stands for the name.
	hidden []source.Place

	families map[[2]string]string
	recipes  *recipes
}

func newBook(g langquery.Snapshot) *book {
	return &book{Snapshot: g, types: g.Result.App.Graph, families: make(map[[2]string]string)}
}

// restrictTo restricts the search to one name.
func (b *book) restrictTo(n Name) {
	b.only = true
	b.name = n
	if n.Kind == Variable {
		b.owners, b.heirs = b.family(n.Owner, n.Text)
	}
}

// mayMatch reports whether a word can be the name that is searched for, before its meaning is known.
func (b *book) may(k Kind, text string) bool {
	return !b.only || (b.name.Kind == k && b.name.Text == text)
}

// mayMatchVariable reports whether a variable that the type publisher exports can be the name that is searched for.
func (b *book) mayBe(local, publisher string, at source.Place) bool {
	return b.here(at) && b.may(Variable, local) && (!b.only || b.heirs[publisher])
}

// isInScope reports whether a place is covered by the search.
func (b *book) here(at source.Place) bool {
	return b.spot == nil || (at.File == b.spot.File && at.Span.Contains(b.spot.Span.Start))
}

// wantsKind reports whether the search is for names of one of the kinds.
func (b *book) about(kinds ...Kind) bool { return !b.only || slices.Contains(kinds, b.name.Kind) }

// addUse adds an occurrence if it matches the search.
func (b *book) note(n Name, at source.Place, role Role) {
	if at.File != "" && (!b.only || n == b.name) && b.here(at) {
		b.out = append(b.out, Use{Name: n, Place: at, Role: role, Dir: b.dir})
	}
}

// addHiddenUse adds a place where a script variable stands for the name that is searched for.
func (b *book) hide(n Name, at source.Place) {
	if b.only && n == b.name {
		b.hidden = append(b.hidden, at)
	}
}

// visitOffset collects the occurrences in the chunk at an offset, or in the whole file if it has no syntax tree.
func (b *book) at(file string, at int) {
	if f := b.Result.Files[file]; f != nil && f.Tree != nil {
		if base, chunk := f.Tree.ChunkAt(min(max(at, 0), len(f.Text))); chunk != nil {
			b.chunk(file, base, chunk)
		}
		return
	}
	b.plain(file)
}

// plain collects the occurrences in a file that is neither graph nor instances.
func (b *book) plain(file string) {
	switch b.sort(file) {
	case descriptorFile:
		b.descriptor()
	case commandFile:
		b.command(file)
	case ruleFile:
		b.rule(file)
	case jobFile:
		b.job(file)
	case probeFile:
		b.probe(file)
	case targetFile:
		b.target(file)
	case recipeFile:
		b.recipe(file)
	case rolloutFile:
		b.rollout(file)
	case profileFile:
		b.profile()
	}
}

// everywhere collects the occurrences in all files.
func (b *book) everywhere() {
	if b.about(Component, Facet, Variable, Instance, Prefix, Alias) {
		b.model()
	}

	if b.about(File) {
		for _, name := range slices.Sorted(maps.Keys(b.Result.Files)) {
			b.importLines(b.Result.Files[name])
		}
		b.itself()
	}

	b.descriptor()

	for _, file := range b.Result.All {
		switch s := b.sort(file); {
		case s == commandFile && b.about(Component, Instance, Command, Target, Script),
			s == ruleFile && b.about(Command, Component, Rule, Event, Quantity),
			s == jobFile && b.about(Command),
			s == probeFile && b.about(Component, Event, Quantity),
			s == targetFile && b.about(Target):
			b.plain(file)
		}
	}

	if b.about(Component, Facet, Event) {
		for _, file := range config.Rollouts(b.FS, b.Result.Base) {
			b.rollout(file)
		}
	}

	if b.about(Component, Instance) {
		b.profile()
	}
	if b.about(Component, Facet, Variable, Prefix, Alias) {
		b.inRecipes()
	}
	if b.about(Prefix, Alias) {
		b.beside()
	}
}

// visitModel collects the occurrences in graph and instances files: first in the declarations of the model, then in the
// declarations that the model does not use.
func (b *book) model() {
	known := make(map[string]bool)
	last := ""
	mark := func(file string) {
		if file != last {
			known[file] = true
			last = file
		}
	}

	for _, c := range b.types.Components() {
		mark(c.File)
		b.component(c)
	}

	for _, f := range b.types.Facets() {
		mark(f.File)
		b.facet(f)
	}

	b.instances("", b.Result.App.Instances, mark)
	b.leftOut(known)
	b.writtenTwice()
}

// visitUnusedDeclarations collects the occurrences in declarations that the model does not use: in files that are not
// imported, in repeated types (MOD-36), and in types without a name.
func (b *book) leftOut(known map[string]bool) {
	for _, name := range slices.Sorted(maps.Keys(b.Result.Files)) {
		f := b.Result.Files[name]
		if f.Tree == nil || (known[name] && f.Tree.Kind() != syntax.Undetermined) {
			continue
		}

		for base, chunk := range f.Tree.Chunks() {
			if !known[name] || !b.modelled(chunk, name, base) {
				b.chunk(f.Name, base, chunk)
			}
		}
	}

	for _, p := range b.Result.Problems {
		switch p.Code {
		case diag.COAlreadyDefinedComponent, diag.COAlreadyDefinedFacet,
			diag.PMEmptyComponentName, diag.PMEmptyFacetName:
			if base, chunk := b.chunkAt(p.Place); chunk != nil && !b.modelled(chunk, p.Place.File, base) {
				b.chunk(p.Place.File, base, chunk)
			}
		}
	}
}

// modelled reports whether the model uses the declaration of a chunk.
func (b *book) modelled(chunk *syntax.Chunk, file string, base int) bool {
	n := chunk.Item()
	name := syntax.Clean(n.Name().Of(chunk.Text()))
	switch n.Kind() {
	case syntax.Component:
		c := b.types.Component(name)
		return c != nil && c.File == file && c.Base == base
	case syntax.Facet:
		f := b.types.Facet(name)
		return f != nil && f.File == file && f.Base == base
	case syntax.Instance:
		return slices.ContainsFunc(b.Result.App.Instances, func(i *model.Instance) bool {
			return i.File == file && i.Base == base
		})
	}

	return false
}

// chunk collects the occurrences in one top-level construct.
func (b *book) chunk(file string, base int, chunk *syntax.Chunk) {
	d := decl.Of(chunk, decl.Options{})
	switch {
	case d.Component != nil:
		c := *d.Component
		c.File = file
		c.Base = base
		b.component(&c)
	case d.Facet != nil:
		t := *d.Facet
		t.File = file
		t.Base = base
		b.facet(&t)
	case d.Instance != nil:
		b.declared("", file, base, d.Instance)
	case d.Import != nil && d.Import.Location != "":
		b.importLine(file, d.Import.Location, d.Import.Span.Shift(base))
	}

	if hidesSome(d.Problems) {
		b.written(file, base, chunk)
	}
}

// sortOf is the purpose of a file without a syntax tree.
type sortOf uint8

const (
	otherFile sortOf = iota
	descriptorFile
	commandFile
	ruleFile
	jobFile
	probeFile
	targetFile
	recipeFile
	profileFile
	rolloutFile
)

// sort returns the purpose of a file by its path.
func (b *book) sort(file string) sortOf {
	if file == profilePath {
		return profileFile
	}
	if path.Ext(file) == rollout.Ext && slices.Contains(config.Rollouts(b.FS, b.Result.Base), file) {
		return rolloutFile
	}

	rest := file
	if base := b.Result.Base; base != "" {
		var inside bool
		rest, inside = strings.CutPrefix(file, base+"/")
		if !inside {
			return otherFile
		}
	}

	dir, rest, _ := strings.Cut(rest, "/")
	switch {
	case dir == "descriptor" && rest == "application.properties":
		return descriptorFile
	case dir == "commands" && strings.HasSuffix(rest, commandExt):
		return commandFile
	case dir == "rules.autonomic" && strings.HasSuffix(rest, ruleExt):
		return ruleFile
	case dir == job.Dir && strings.HasSuffix(rest, job.Ext):
		return jobFile
	case dir == "probes" && strings.HasSuffix(rest, probeExt) && !strings.Contains(rest, "/"):
		return probeFile
	case dir == "graph", dir == packages.Dir:
		return b.sortOfResource(file)
	}

	return otherFile
}

// sortOfResource returns the purpose of a file below graph/ or packages/.
func (b *book) sortOfResource(file string) sortOf {
	dir, rest := b.Result.SplitRecipePath(file)
	folder := path.Base(dir)
	if _, known := b.Result.Resources[folder]; dir == "" || (!known && b.Result.PackageOf(file) == nil) {
		return otherFile
	}

	if (rest == load.RecipeFile && !b.ofMachine(folder)) || recipe.IsConfig(rest) {
		return recipeFile
	}

	if strings.EqualFold(path.Ext(rest), ".properties") {
		if !strings.Contains(rest, "/") && b.ofMachine(folder) {
			return targetFile
		}
		return otherFile
	}

	return recipeFile
}

// projectPath returns the path of a file of the project (MOD-11).
func (b *book) inProject(elem ...string) string { return path.Join(b.Result.Base, path.Join(elem...)) }

// bare returns the name of a file without folders and extension.
func bare(file, ext string) string { return strings.TrimSuffix(path.Base(file), ext) }
