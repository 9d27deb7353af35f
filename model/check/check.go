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
	s := newChecker(r, fsys)
	s.options = o
	s.settings = settings
	s.countIntendedInstances()
	s.compareWithMemo()

	found := append(slices.Clone(r.Problems), mistakes...)
	for _, rule := range projectRules {
		found = append(found, rule(s)...)
	}

	if r.HasGraph {
		for _, rule := range modelRules {
			found = append(found, rule(s)...)
		}

		found = append(found, s.runNameRules()...)
		found = append(found, s.runDeclarationRules()...)
		found = append(found, checkSharedTargetIDs(s)...)
		if settings.isEnabled(diag.XCmdNeverUsed) {
			found = append(found, checkUnusedCommands(s)...)
		}
	}

	s.saveMemo()
	found = dropNestingFindings(found, r.Problems)
	if r.Recipe {
		found = slices.DeleteFunc(found, isDroppedForRecipes)
	}

	if len(r.Packages) > 0 {
		found = slices.DeleteFunc(found, s.isDroppedForPackages)
	}

	return r.Locate(settings.applyLevels(found, o.Strict || settings.Strict))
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

	s := newChecker(r, nil)
	s.isProgrammatic = true

	var found []diag.Problem
	for _, rule := range slices.Concat(descriptorRules, modelRules) {
		found = append(found, rule(s)...)
	}

	found = append(found, s.runNameRules()...)
	found = append(found, s.runDeclarationRules()...)
	return r.Locate(found)
}

// ruleFunc is a rule that checks the application and returns its findings.
type ruleFunc func(*checker) []diag.Problem

// descriptorRules check the descriptor alone.
var descriptorRules = []ruleFunc{
	checkApplicationName, checkApplicationVersion, checkApplicationDSL, checkApplicationGraph,
	checkExportsPrefix, checkExternalNames, checkExternalAliases, checkExternalVariables,
}

// projectRules check the folder, with or without a graph.
var projectRules = slices.Concat(descriptorRules, []ruleFunc{
	checkDescriptorKeys, checkUnknownDSL, checkEntryFiles, checkFileImports,
	checkReusableRecipe, checkFileBytes, checkConfigFiles, checkProfileSyntax,
	checkRuleFiles, checkRuleCommands, checkRuleNames, checkJobs, checkDuplicateCommands,
	checkProbeFiles, checkProbeExtensions, checkEvents, checkRolloutFiles,
	checkUnnamedDebianRelease,
	checkPackageLock, checkSourceFolders, checkProcfiles,
	checkExternalInstallers, checkMisplacedRollouts, checkRolloutEnvironments,
})

// nameRules check only the names of types and files. If no name changed, only the rules with findings run again.
var nameRules = []ruleFunc{checkUnusedFolders, checkSimilarTypes}

// modelRules check the graph and the instances as a whole.
var modelRules = []ruleFunc{
	checkHasRoot, checkSelfImports, checkUnresolvableImports,
	checkContainmentCycles, checkComponentCycles, checkFacetCycles, checkDeadlocks,
	checkOrphanFacets, checkChildrenOfOrphanFacets,
	checkUnreachableComponents, checkUnusedFacets, checkNeverInstantiated,
	checkSimilarSiblings, checkPrefixIsNotType,
	checkInstanceNames, checkInstanceParents, checkInstanceValues,
	checkSharedPorts, checkUnsatisfiedImports, checkSavedData, checkInstanceLimit,
	checkUnresolvedValues, checkConsumers, checkSecondSources, checkOneImagePerMachine, checkReplicatedImages,
	checkClusters, checkSharedCalls, checkBalancedImports,
	checkCommandFiles, checkRuleParameters, checkRuleComponents,
	checkRuleQuantities, checkScaleRules, checkUnboundedRules, checkAllConditions,
	checkOppositeRules, checkCloseThresholds, checkProbeComponents, checkProfileNames, checkDeployable,
}

// componentRules check one component: its properties, inheritance, relations and recipes. A rule that uses other data
// must set checker.mustRecheck.
var componentRules = []func(*checker, *model.Component) []diag.Problem{
	checkComponentName, checkVariableNames, checkComponentVariables, checkInstaller, checkInstallerSpelling,
	checkFixedPorts, checkValuelessExports, checkShadowedVariables, checkAmbiguousValues, checkInheritedRandomPorts,
	checkRedundantFacets, checkRedundantChildren, checkRedundantImports,
	checkImportsBesideWildcard, checkUnboundPrefixes,
	checkUnusedExports, checkUnusedImports, checkRecipe,
}

// facetRules check one facet, as componentRules check a component.
var facetRules = []func(*checker, *model.Facet) []diag.Problem{
	checkFacetName, checkFacetVariableNames, checkFacetVariables, checkFacetInstallerSpelling,
	checkFacetValuelessExports, checkFacetShadowedVariables,
	checkRedundantSuperFacets, checkRedundantFacetChildren, checkFacetUnusedExports,
}

// isDroppedForRecipes reports whether a finding is left out for reusable recipes, because only a whole application can
// satisfy it (MOD-18, DIA-32).
func isDroppedForRecipes(p diag.Problem) bool {
	switch p.Code {
	case diag.RMRootInstallerMustBeTarget, diag.RMUnresolvableFacetVariable, diag.RMUnreachableComponent,
		diag.RMOrphanFacet, diag.RMOrphanFacetWithChildren, diag.XUnreachableComponent:
		return true
	}
	return false
}
