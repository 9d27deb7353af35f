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
type collector struct {
	langquery.Snapshot
	types *model.Graph
	// If restricted is set, the search is only for name. For a variable, owners are the types that declare it, and
	// heirs are the types that export it.
	restricted bool
	name       Name
	owners     []string
	heirs      map[string]bool
	// position restricts the search to one place. It is nil to search everywhere.
	position *source.Place
	dir      string // the folder of the other application that is being read
	uses     []Use
	// hidden lists the places where a script variable stands for the name.
	hidden []source.Place

	canonicalOwners map[[2]string]string
	recipes         *recipeIndex
}

func newCollector(snap langquery.Snapshot) *collector {
	return &collector{Snapshot: snap, types: snap.Result.App.Graph, canonicalOwners: make(map[[2]string]string)}
}

// restrictTo restricts the search to one name.
func (col *collector) restrictTo(n Name) {
	col.restricted = true
	col.name = n
	if n.Kind == Variable {
		col.owners, col.heirs = col.joinedOwners(n.Owner, n.Text)
	}
}

// mayMatch reports whether a word can be the name that is searched for, before its meaning is known.
func (col *collector) mayMatch(k Kind, text string) bool {
	return !col.restricted || (col.name.Kind == k && col.name.Text == text)
}

// mayMatchVariable reports whether a variable that the type publisher exports can be the name that is searched for.
func (col *collector) mayMatchVariable(local, publisher string, at source.Place) bool {
	return col.isInScope(at) && col.mayMatch(Variable, local) && (!col.restricted || col.heirs[publisher])
}

// isInScope reports whether a place is covered by the search.
func (col *collector) isInScope(at source.Place) bool {
	return col.position == nil || (at.File == col.position.File && at.Span.Contains(col.position.Span.Start))
}

// wantsKind reports whether the search is for names of one of the kinds.
func (col *collector) wantsKind(kinds ...Kind) bool {
	return !col.restricted || slices.Contains(kinds, col.name.Kind)
}

// addUse adds an occurrence if it matches the search.
func (col *collector) addUse(n Name, at source.Place, role Role) {
	if at.File != "" && (!col.restricted || n == col.name) && col.isInScope(at) {
		col.uses = append(col.uses, Use{Name: n, Place: at, Role: role, Dir: col.dir})
	}
}

// addHiddenUse adds a place where a script variable stands for the name that is searched for.
func (col *collector) addHiddenUse(n Name, at source.Place) {
	if col.restricted && n == col.name {
		col.hidden = append(col.hidden, at)
	}
}

// visitOffset collects the occurrences in the chunk at an offset, or in the whole file if it has no syntax tree.
func (col *collector) visitOffset(file string, at int) {
	if f := col.Result.Files[file]; f != nil && f.Tree != nil {
		if base, chunk := f.Tree.ChunkAt(min(max(at, 0), len(f.Text))); chunk != nil {
			col.visitChunk(file, base, chunk)
		}
		return
	}
	col.visitPlainFile(file)
}

// visitPlainFile collects the occurrences in a file that is neither graph nor instances.
func (col *collector) visitPlainFile(file string) {
	switch col.classifyFile(file) {
	case descriptorFile:
		col.visitDescriptor()
	case commandFile:
		col.visitCommandFile(file)
	case ruleFile:
		col.visitRuleFile(file)
	case jobFile:
		col.visitJobFile(file)
	case probeFile:
		col.visitProbeFile(file)
	case targetFile:
		col.visitTargetFile(file)
	case recipeFile:
		col.visitRecipeFile(file)
	case rolloutFile:
		col.visitRolloutFile(file)
	case profileFile:
		col.visitProfile()
	}
}

// visitAll collects the occurrences in all files.
func (col *collector) visitAll() {
	if col.wantsKind(Component, Facet, Variable, Instance, Prefix, Alias) {
		col.visitModel()
	}

	if col.wantsKind(File) {
		for _, name := range slices.Sorted(maps.Keys(col.Result.Files)) {
			col.visitFileImports(col.Result.Files[name])
		}
		col.addFileDeclaration()
	}

	col.visitDescriptor()

	for _, file := range col.Result.All {
		switch s := col.classifyFile(file); {
		case s == commandFile && col.wantsKind(Component, Instance, Command, Target, Script),
			s == ruleFile && col.wantsKind(Command, Component, Rule, Event, Quantity),
			s == jobFile && col.wantsKind(Command),
			s == probeFile && col.wantsKind(Component, Event, Quantity),
			s == targetFile && col.wantsKind(Target):
			col.visitPlainFile(file)
		}
	}

	if col.wantsKind(Component, Facet, Event) {
		for _, file := range config.Rollouts(col.FS, col.Result.Base) {
			col.visitRolloutFile(file)
		}
	}

	if col.wantsKind(Component, Instance) {
		col.visitProfile()
	}
	if col.wantsKind(Component, Facet, Variable, Prefix, Alias) {
		col.visitRecipes()
	}
	if col.wantsKind(Prefix, Alias) {
		col.visitNeighbours()
	}
}

// visitModel collects the occurrences in graph and instances files: first in the declarations of the model, then in the
// declarations that the model does not use.
func (col *collector) visitModel() {
	known := make(map[string]bool)
	last := ""
	mark := func(file string) {
		if file != last {
			known[file] = true
			last = file
		}
	}

	for _, c := range col.types.Components() {
		mark(c.File)
		col.visitComponent(c)
	}

	for _, f := range col.types.Facets() {
		mark(f.File)
		col.visitFacet(f)
	}

	col.visitInstances("", col.Result.App.Instances, mark)
	col.visitUnusedDeclarations(known)
	col.visitRepetitions()
}

// visitUnusedDeclarations collects the occurrences in declarations that the model does not use: in files that are not
// imported, in repeated types (MOD-36), and in types without a name.
func (col *collector) visitUnusedDeclarations(known map[string]bool) {
	for _, name := range slices.Sorted(maps.Keys(col.Result.Files)) {
		f := col.Result.Files[name]
		if f.Tree == nil || (known[name] && f.Tree.Kind() != syntax.Undetermined) {
			continue
		}

		for base, chunk := range f.Tree.Chunks() {
			if !known[name] || !col.isInModel(chunk, name, base) {
				col.visitChunk(f.Name, base, chunk)
			}
		}
	}

	for _, p := range col.Result.Problems {
		switch p.Code {
		case diag.COAlreadyDefinedComponent, diag.COAlreadyDefinedFacet,
			diag.PMEmptyComponentName, diag.PMEmptyFacetName:
			if base, chunk := col.chunkAt(p.Place); chunk != nil && !col.isInModel(chunk, p.Place.File, base) {
				col.visitChunk(p.Place.File, base, chunk)
			}
		}
	}
}

// isInModel reports whether the model uses the declaration of a chunk.
func (col *collector) isInModel(chunk *syntax.Chunk, file string, base int) bool {
	n := chunk.Item()
	name := syntax.Clean(n.Name().Of(chunk.Text()))
	switch n.Kind() {
	case syntax.Component:
		c := col.types.Component(name)
		return c != nil && c.File == file && c.Base == base
	case syntax.Facet:
		f := col.types.Facet(name)
		return f != nil && f.File == file && f.Base == base
	case syntax.Instance:
		return slices.ContainsFunc(col.Result.App.Instances, func(i *model.Instance) bool {
			return i.File == file && i.Base == base
		})
	}

	return false
}

// visitChunk collects the occurrences in one top-level construct.
func (col *collector) visitChunk(file string, base int, chunk *syntax.Chunk) {
	d := decl.Of(chunk, decl.Options{})
	switch {
	case d.Component != nil:
		c := *d.Component
		c.File = file
		c.Base = base
		col.visitComponent(&c)
	case d.Facet != nil:
		t := *d.Facet
		t.File = file
		t.Base = base
		col.visitFacet(&t)
	case d.Instance != nil:
		col.visitDeclaredInstance("", file, base, d.Instance)
	case d.Import != nil && d.Import.Location != "":
		col.addFileImport(file, d.Import.Location, d.Import.Span.Shift(base))
	}

	if hasRepetition(d.Problems) {
		col.visitTypeSyntax(file, base, chunk)
	}
}

// fileKind is the purpose of a file without a syntax tree.
type fileKind uint8

const (
	otherFile fileKind = iota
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

// classifyFile returns the purpose of a file by its path.
func (col *collector) classifyFile(file string) fileKind {
	if file == profilePath {
		return profileFile
	}
	if path.Ext(file) == rollout.Ext && slices.Contains(config.Rollouts(col.FS, col.Result.Base), file) {
		return rolloutFile
	}

	rest := file
	if base := col.Result.Base; base != "" {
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
		return col.classifyResource(file)
	}

	return otherFile
}

// classifyResource returns the purpose of a file below graph/ or packages/.
func (col *collector) classifyResource(file string) fileKind {
	dir, rest := col.Result.SplitRecipePath(file)
	folder := path.Base(dir)
	if _, known := col.Result.Resources[folder]; dir == "" || (!known && col.Result.PackageOf(file) == nil) {
		return otherFile
	}

	if (rest == load.RecipeFile && !col.isMachineFolder(folder)) || recipe.IsConfig(rest) {
		return recipeFile
	}

	if strings.EqualFold(path.Ext(rest), ".properties") {
		if !strings.Contains(rest, "/") && col.isMachineFolder(folder) {
			return targetFile
		}
		return otherFile
	}

	return recipeFile
}

// projectPath returns the path of a file of the project (MOD-11).
func (col *collector) projectPath(elem ...string) string {
	return path.Join(col.Result.Base, path.Join(elem...))
}

// baseName returns the name of a file without folders and extension.
func baseName(file, ext string) string { return strings.TrimSuffix(path.Base(file), ext) }
