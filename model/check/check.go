// Package check finds mistakes in a model.
package check

import (
	"io/fs"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// Options configure a check, in addition to the settings of the application (.roboconf/check).
type Options struct {
	// Strict selects the profile for models that the historical platform must read too: hints about portability become
	// warnings (DIA-42).
	Strict bool
	// Beside are the other known applications, whose exports satisfy external imports.
	Beside []*model.Application
	// Memo caches results between two checks of a folder. It may be nil.
	Memo *Memo
	// Puppet runs Puppet's own parser on a manifest and returns its message. With a Memo it is called once for each
	// text. It is nil if Puppet is not installed; manifests are then not checked for syntax errors.
	Puppet func(manifest string) (message string, ok bool)
	// Disk gives access to the source folders. If it is nil, their files are not checked.
	Disk Disk
}

// All returns the problems that the loader and all rules find in a loaded application, sorted (DIA-3) and without
// duplicates (DIA-2).
func All(r *load.Result, fsys fs.FS) []diag.Problem { return With(r, fsys, Options{}) }

// With is like All, but takes options.
func With(r *load.Result, fsys fs.FS, o Options) []diag.Problem {
	settings, mistakes := ReadSettings(fsys)
	s := newSubject(r, fsys)
	s.options = o
	s.settings = settings
	s.countMeant()
	s.remember()

	found := append(slices.Clone(r.Problems), mistakes...)
	for _, rule := range projectRules {
		found = append(found, rule(s)...)
	}

	if r.HasGraph {
		for _, rule := range modelRules {
			found = append(found, rule(s)...)
		}

		found = append(found, s.names()...)
		found = append(found, s.declarations()...)
		found = append(found, sharedTargetIDs(s)...)
		if settings.wants(diag.XCmdNeverUsed) {
			found = append(found, neverUsed(s)...)
		}
	}

	s.keep()
	found = withoutWrongNesting(found, r.Problems)
	if r.Recipe {
		found = slices.DeleteFunc(found, droppedForRecipes)
	}

	if len(r.Packages) > 0 {
		found = slices.DeleteFunc(found, s.droppedForPackages)
	}

	return r.Locate(settings.apply(found, o.Strict || settings.Strict))
}

// Dir loads and checks a folder.
func Dir(fsys fs.FS, o load.Options) (*load.Result, []diag.Problem) {
	r := load.Dir(fsys, Loading(fsys, o), nil)
	return r, All(r, fsys)
}

// Model checks an application that a program has built in memory, as in MOD-31. Such an application has no folder.
func Model(app *model.Application) []diag.Problem {
	r := &load.Result{App: app, HasGraph: app.Graph != nil}
	if !r.HasGraph {
		return []diag.Problem{{Code: diag.RMMissingApplicationGraphs}}
	}

	s := newSubject(r, nil)
	s.program = true

	var found []diag.Problem
	for _, rule := range slices.Concat(descriptorRules, modelRules) {
		found = append(found, rule(s)...)
	}

	found = append(found, s.names()...)
	found = append(found, s.declarations()...)
	return r.Locate(found)
}

// ruleFunc is a rule that checks the application and returns its findings.
type question func(*subject) []diag.Problem

// descriptorRules check the descriptor alone.
var descriptorRules = []question{
	applicationName, applicationVersion, applicationDSL, applicationGraph,
	exportsPrefix, externalNames, externalAliases, externalVariables,
}

// projectRules check the folder, with or without a graph.
var projectRules = slices.Concat(descriptorRules, []question{
	descriptorKeys, unknownDSL, entryFiles, importedFiles, recipeFolder, texts, configuration, profileLines,
	rulesAlone, ruleCommands, ruleNames, scheduled, commandTwins, probesAlone, probeExtensions, events, rolloutLines,
	unnamedDebian,
	lockedPackages, sourceFolders, procfiles, externalInstallers, misplacedRollouts, rolloutEnvironments,
})

// nameRules check only the names of types and files. If no name changed, only the rules with findings run again.
var nameRules = []question{unusedFolders, similarTypes}

// modelRules check the graph and the instances as a whole.
var modelRules = []question{
	noRoot, importsOwnExports, unresolvableImports,
	containmentCycles, componentCycles, facetCycles, deadlocks,
	orphanFacets, unreachableComponents, unreachable, unusedFacets, neverInstantiated,
	similarSiblings, prefixIsLocal,
	instanceNames, instanceParents, instanceValues, sharedPorts, unsatisfied, keptData, explosion,
	unresolvedValues, consumers, secondSources, twoImages, replicatedImages,
	commandFiles, ruleParameters, ruleComponents, ruleQuantities, scaleRules, unbounded, allOnChange,
	opposites, closeThresholds, probeComponents, profileNames, deployable,
}

// componentRules check one component: its properties, inheritance, relations and recipes. A rule that uses other data
// must set checker.mustRecheck.
var componentRules = []func(*subject, *model.Component) []diag.Problem{
	componentName, variableNames, componentVariables, installer, installerSpelling,
	fixedPorts, valueless, shadowed, ambiguousValues, randomInherited,
	redundantFacets, redundantChildren, redundantImports, importsBesideAll, unboundPrefixes,
	unusedExports, unusedImports, resources,
}

// facetRules check one facet, as componentRules check a component.
var facetRules = []func(*subject, *model.Facet) []diag.Problem{
	facetName, facetVariableNames, facetVariables, facetInstallerSpelling,
	facetValueless, facetShadowed, redundantSuperFacets, redundantFacetChildren, facetUnusedExports,
}

// droppedForRecipes reports whether a finding is left out for reusable recipes, because only a whole application can
// satisfy it (MOD-18, DIA-32).
func droppedForRecipes(p diag.Problem) bool {
	switch p.Code {
	case diag.RMRootInstallerMustBeTarget, diag.RMUnresolvableFacetVariable, diag.RMUnreachableComponent,
		diag.RMOrphanFacet, diag.RMOrphanFacetWithChildren, diag.XUnreachableComponent:
		return true
	}
	return false
}
