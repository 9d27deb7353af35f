package refactor

import (
	"slices"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/syntax"
)

// selection is the part of a file for which actions are requested, with the block around it.
type selection struct {
	langquery.Snapshot
	cache   *fixCache
	graph   *model.Graph
	file    string
	span    source.Span
	body    body
	inBlock bool
}

// Actions returns the changes that are offered for a part of a file: fixes of its findings, the same fixes for the
// whole file and project, then refactorings.
func Actions(snap langquery.Snapshot, file string, in source.Span) []Action {
	if snap.Result == nil {
		return nil
	}

	sel := selection{Snapshot: snap, cache: newFixCache(), graph: snap.Result.App.Graph, file: file, span: in}
	sel.body, sel.inBlock = bodyAt(snap.Result, file, in.Start)
	list := sel.fixActions()
	list = append(list, sel.insertActions()...)

	list = append(list, sel.extractFacetActions()...)
	list = append(list, sel.moveTypeActions()...)
	list = append(list, sel.skeletonActions()...)
	list = append(list, sel.modernizeActions()...)
	for i := range list {
		list[i].Edits = sortedEdits(list[i].Edits)
	}

	return slices.DeleteFunc(list, func(a Action) bool {
		fixes := a.Kind == QuickFix || a.Kind == FixFile || a.Kind == FixAll
		return !fixes && (addsSevereFindings(snap.Result, a.Edits) || !isApplicable(sel.cache, snap.Result, a.Change))
	})
}

// enclosingComponent returns the component around the selection, if its block is the declaration that the model uses.
func (sel selection) enclosingComponent() *model.Component {
	if !sel.inBlock || sel.body.node.Kind() != syntax.Component {
		return nil
	}

	t := sel.graph.Component(sel.body.chunkText(sel.body.node.Name()))
	if t == nil || t.File != sel.file || t.Base != sel.body.base {
		return nil
	}

	return t
}

// fixActions returns the fixes of the findings in the selection.
func (sel selection) fixActions() (list []Action) {
	var codes []bulkFixable
	for _, problem := range sel.Problems {
		if !sel.touchesProblem(problem) {
			continue
		}

		fixes := sel.cache.findFixes(sel.Snapshot, problem)
		sure, one := obviousFix(problem, fixes)
		for _, f := range fixes {
			list = append(list, Action{
				ID:        "fix." + string(problem.Code),
				Kind:      QuickFix,
				Code:      problem.Code,
				Title:     f.Title,
				Preferred: one && sameChange(f, sure),
				Change:    f.Change(),
			})
		}

		if one && !slices.ContainsFunc(codes, func(m bulkFixable) bool { return m.code == problem.Code }) {
			codes = append(codes, bulkFixable{problem.Code, bulkFixLimit(sure)})
		}
	}

	for _, m := range codes {
		list = append(list, sel.bulkFixActions(m.code, m.limit)...)
	}

	return list
}

// touchesProblem reports whether a finding is displayed in the selection.
func (sel selection) touchesProblem(problem diag.Problem) bool {
	if sel.touchesPlace(problem.Place) {
		return true
	}
	return slices.ContainsFunc(problem.Related, func(r diag.Related) bool {
		return r.Exact &&
			sel.touchesPlace(r.Place)
	})
}

func (sel selection) touchesPlace(at source.Place) bool {
	return at.File == sel.file && at.Span.Start <= sel.span.End && sel.span.Start <= at.Span.End
}

// bulkFixable is a code whose findings can be fixed together, if there are at most limit of them.
type bulkFixable struct {
	code  diag.Code
	limit int
}

// bulkFixLimit returns up to how many findings a fix for all of them is offered. Such a fix is computed before the user
// selects it, and the list must appear without delay. The command line has no such limit. New files take longer than
// edits.
func bulkFixLimit(f diag.Fix) int {
	if len(f.Files) > 0 {
		return 40
	}
	return 200
}

// bulkFixActions returns the actions that fix all findings of a code in the file, and in the project.
func (sel selection) bulkFixActions(code diag.Code, limit int) (list []Action) {
	here := 0
	all := 0
	for _, problem := range sel.Problems {
		if problem.Code != code {
			continue
		}

		all++

		if problem.Place.File == sel.file {
			here++
		}
	}

	if here > 1 && here <= limit {
		list = append(list, Action{
			ID:     "fix.file",
			Kind:   FixFile,
			Code:   code,
			Title:  diag.Say("Fix all findings of this kind in the file"),
			Change: ApplyFixes(sel.Snapshot, code, sel.file),
		})
	}

	if all > here && all > 1 && all <= limit {
		list = append(list, Action{
			ID:     "fix.all",
			Kind:   FixAll,
			Code:   code,
			Title:  diag.Say("Fix all findings of this kind in the project"),
			Change: ApplyFixes(sel.Snapshot, code, ""),
		})
	}

	return slices.DeleteFunc(list, func(a Action) bool { return a.Empty() })
}

// skeletonActions returns the action that creates missing files of the recipe.
func (sel selection) skeletonActions() []Action {
	t := sel.enclosingComponent()
	if t == nil || sel.graph.Installer(t) == "" || !model.IsTypeName(t.Name) {
		return nil
	}

	files := sel.cache.missingRecipeFiles(sel.Result, t)
	if len(files) == 0 {
		return nil
	}

	title := diag.Say("Create the recipe of %s", t.Name)
	return []Action{{ID: "skeleton.recipe", Kind: Insert, Title: title, Change: source.Change{Files: files}}}
}

// modernizeActions returns the actions that convert the syntax of version 0.1 to the current syntax, in the file and in
// the project.
func (sel selection) modernizeActions() (list []Action) {
	here := false
	elsewhere := false
	for _, problem := range sel.Problems {
		if problem.Code == diag.XLegacySyntax {
			here = here || problem.Place.File == sel.file
			elsewhere = elsewhere || problem.Place.File != sel.file
		}
	}

	if !here {
		return nil
	}

	add := func(title diag.Phrase, file string) {
		if c := modernize(sel.Snapshot, file); !c.Empty() {
			list = append(list, Action{ID: "convert.legacy", Kind: Rewrite, Title: title, Change: c})
		}
	}

	add(diag.Say("Convert the file to the current syntax"), sel.file)

	if elsewhere {
		add(diag.Say("Convert the project to the current syntax"), "")
	}

	return list
}

// modernize converts the syntax of version 0.1 in a file, or in the whole project if file is "".
func modernize(snap langquery.Snapshot, file string) source.Change {
	return ApplyFixes(snap, diag.XLegacySyntax, file)
}
