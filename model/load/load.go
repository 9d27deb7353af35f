// Package load builds a model from the folder of an application.
package load

import (
	"io/fs"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/near"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
	"github.com/roboconf/workbench/model/textfile"
)

// Options configure how an application is loaded.
type Options struct {
	decl.Options
	// Recipe reads the folder as a reusable recipe (MOD-18) even if it has a descriptor.
	Recipe bool
	// MaxInstances is the maximum number of instances, including replicas. Zero means DefaultMaxInstances.
	MaxInstances int
}

// File is one file that was read.
type File struct {
	// Name is relative to the application's folder.
	Name string
	Text string
	// Form says how the text is stored on disk.
	Form  textfile.Form
	Lines *source.Lines
	// Tree is nil for files other than graph and instances files.
	Tree *syntax.Tree
}

// Result is an application as far as it could be read, with the problems that were found.
type Result struct {
	// App and App.Graph are never nil (MOD-34).
	App *model.Application
	// HasGraph reports whether a graph could be built at all (MOD-31).
	HasGraph bool
	// Recipe reports that the folder was read as a reusable recipe (MOD-18).
	Recipe bool
	// Files contains the files reached from the entry points, by name, and all other graph and instances files.
	Files map[string]*File
	// Problems are sorted (DIA-3), without duplicates (DIA-2), with Range filled in.
	Problems []diag.Problem

	// Base is the folder of the project: "", or "src/main/model" (MOD-11). Names of files include it.
	Base string
	// All are the names of all files of the project, hidden ones excluded, sorted by file name (MOD-12).
	All []string
	// Scripts are the files of All in the folders of commands, rules, probes and jobs.
	Scripts []string
	// Reached are the graph and instances files that the entry files import, directly or not, sorted (MOD-14).
	Reached []string
	// Holes is true if a file of the graph or the header of a block is missing. An unknown name may be declared there.
	Holes bool
	// Loose is true if an instances file is missing, or if the instances are Unsettled. A component that seems to have
	// no instances may then have one in the unread text.
	Loose bool
	// Unsettled is true if names, counts or brackets of instances could not be read, so the paths of the instances are
	// not known.
	Unsettled bool
	// Broken is true if a file of the graph could not be read completely.
	Broken bool
	// GraphFile is the entry file of the graph, or "" if there is none.
	GraphFile string
	// Descriptor contains the keys of the descriptor and their positions. It is nil if the descriptor could not be
	// read.
	Descriptor *Properties

	// Resources are the folders directly below graph/, with their files relative to the folder, in the order of All.
	// For a component of Overlays, they are the files of all its layers; see RecipePath.
	Resources map[string][]string
	// Packages are sorted by name.
	Packages []Package
	// Overlays are the recipes that consist of more than one folder, by component.
	Overlays map[string]*Overlay
	// Images are the settings of the components that are container images, by component.
	Images map[string]*image.Spec
	// Installers are the files of the external installers, by name in lower case.
	Installers map[string]string

	options Options
	units   map[string]*fileUnit
	// cleanInstanceUnits are the instances files if they have no findings, and nil otherwise.
	cleanInstanceUnits []*fileUnit
	listing            *listing
	// knownNames comes from the most recent load that needed them.
	knownNames knownNames
	unparsed   unparsedParts
}

// Dir loads an application. fsys is its folder, or the build project around it (MOD-11). prev may be nil, or an earlier
// result for the same folder, from which unchanged parts are reused.
func Dir(fsys fs.FS, o Options, prev *Result) *Result {
	l := newLoader(openFolder(fsys), o, prev)
	l.listFolder()

	l.Recipe = o.Recipe || l.looksLikeRecipe()
	if l.Recipe {
		l.generateRecipeDescriptor()
	} else {
		l.loadDescriptor()
	}

	l.readPackages()
	l.readGraph()
	l.readOverlays()
	l.readPolicies()
	l.readTraits()
	l.excludeProjectFiles()
	l.readInstances()
	l.reportStrayFiles()
	l.readScripts()
	l.readRollout()

	return l.finish()
}

// Graph loads one graph file outside of a project. Its folder is the root of its imports (DSL-71).
func Graph(fsys fs.FS, entry string, o Options) *Result {
	l := newLoader(folder{fsys: fsys}, o, nil)
	l.GraphFile = entry
	l.buildGraph(l.readLanguage(graphLanguage, ".", entry))
	return l.finish()
}

// Instances loads one instances file outside of a project, with the components of a given graph. Its folder is the root
// of its imports (DSL-71).
func Instances(fsys fs.FS, entry string, g *model.Graph, o Options) *Result {
	l := newLoader(folder{fsys: fsys}, o, nil)
	l.App.Graph = g
	l.HasGraph = true
	l.buildInstances(l.readLanguage(instancesLanguage, ".", entry))
	return l.finish()
}

// loader builds a result.
type loader struct {
	*Result
	folder folder
	prev   *Result
	// locations holds the known files for suggestions, by language and folder. It is built on first use.
	locations map[string]*near.Known
	// missingPackage is true if a package requires another package that is not installed.
	missingPackage bool
	// clusterKeys holds the cluster keys of the recipes, by component.
	clusterKeys map[string]model.ClusterKeys
}

// newLoader returns a loader with an empty result, and reads nothing yet. It keeps the previous result prev for reuse
// only if prev was loaded with the same options.
func newLoader(f folder, o Options, prev *Result) *loader {
	if prev != nil && prev.options != o {
		prev = nil
	}

	l := &loader{
		Result: &Result{
			App:     &model.Application{Graph: model.NewGraph(nil, nil)},
			Files:   make(map[string]*File),
			Base:    f.base,
			options: o,
			units:   make(map[string]*fileUnit),
		},
		folder: f,
		prev:   prev,
	}

	if prev != nil {
		l.knownNames = prev.knownNames
	}

	return l
}

// listFolder lists the files of the application's folder and stores the lists in the result.
func (l *loader) listFolder() {
	var old *listing
	if l.prev != nil {
		old = l.prev.listing
	}

	l.listing = l.folder.list(old)
	l.All = l.listing.all
	l.Resources = l.listing.filesByRecipeFolder
	l.Scripts = l.listing.scripts
}

func (l *loader) report(p diag.Problem) { l.Problems = append(l.Problems, p) }

// finish sorts the problems and fills in their lines and columns.
func (l *loader) finish() *Result {
	l.Problems = l.Locate(l.Problems)
	return l.Result
}

// Locate sets the ranges of problems that have none, sorts the problems (DIA-3) and removes duplicates (DIA-2).
func (r *Result) Locate(list []diag.Problem) []diag.Problem {
	for i := range list {
		p := &list[i]
		if p.Range != (source.Range{}) {
			continue
		}

		p.Range = r.rangeOf(p.Place)

		// The slice is copied, because earlier results share it and have other line numbers.
		p.Related = slices.Clone(p.Related)
		for k := range p.Related {
			p.Related[k].Range = r.rangeOf(p.Related[k].Place)
		}
	}

	diag.Sort(list)
	return diag.Dedup(list)
}

// rangeOf returns the position of a place. It is the first line if the file has no text, for example a directory
// (DIA-13).
func (r *Result) rangeOf(p source.Place) source.Range {
	if p.IsZero() {
		return source.Range{}
	}

	if f := r.Files[p.File]; f != nil {
		return f.Lines.Range(p.Span)
	}

	first := source.Position{Line: 1, Column: 1}
	return source.Range{Start: first, End: first}
}

// FirstLine returns the place of a finding about a whole file (DIA-13).
func (r *Result) FirstLine(file string) source.Place {
	p := source.Place{File: file}
	if f := r.Files[file]; f != nil {
		p.Span = f.Lines.Span(1)
	}
	return p
}
