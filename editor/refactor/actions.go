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
	notes   *notes
	graph   *model.Graph
	file    string
	in      source.Span
	body    body
	inBlock bool
}

// Actions returns the changes that are offered for a part of a file: fixes of its findings, the same fixes for the
// whole file and project, then refactorings.
func Actions(g langquery.Snapshot, file string, in source.Span) []Action {
	if g.Result == nil {
		return nil
	}

	p := selection{Snapshot: g, notes: newNotes(), graph: g.Result.App.Graph, file: file, in: in}
	p.body, p.inBlock = bodyAt(g.Result, file, in.Start)
	list := p.fixes()
	list = append(list, p.inserts()...)

	list = append(list, p.extract()...)
	list = append(list, p.moves()...)
	list = append(list, p.skeletons()...)
	list = append(list, p.convert()...)
	for i := range list {
		list[i].Edits = ordered(list[i].Edits)
	}

	return slices.DeleteFunc(list, func(a Action) bool {
		fixes := a.Kind == QuickFix || a.Kind == FixFile || a.Kind == FixAll
		return !fixes && (harms(g.Result, a.Edits) || !possible(p.notes, g.Result, a.Change))
	})
}

// enclosingComponent returns the component around the selection, if its block is the declaration that the model uses.
func (p selection) component() *model.Component {
	if !p.inBlock || p.body.node.Kind() != syntax.Component {
		return nil
	}

	t := p.graph.Component(p.body.word(p.body.node.Name()))
	if t == nil || t.File != p.file || t.Base != p.body.base {
		return nil
	}

	return t
}

// fixActions returns the fixes of the findings in the selection.
func (p selection) fixes() (list []Action) {
	var codes []many
	for _, problem := range p.Problems {
		if !p.touches(problem) {
			continue
		}

		fixes := p.notes.fixes(p.Snapshot, problem)
		sure, one := certain(problem, fixes)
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

		if one && !slices.ContainsFunc(codes, func(m many) bool { return m.code == problem.Code }) {
			codes = append(codes, many{problem.Code, atOnce(sure)})
		}
	}

	for _, m := range codes {
		list = append(list, p.everywhere(m.code, m.limit)...)
	}

	return list
}

// touchesProblem reports whether a finding is displayed in the selection.
func (p selection) touches(problem diag.Problem) bool {
	if p.meets(problem.Place) {
		return true
	}
	return slices.ContainsFunc(problem.Related, func(r diag.Related) bool { return r.Exact && p.meets(r.Place) })
}

func (p selection) meets(at source.Place) bool {
	return at.File == p.file && at.Span.Start <= p.in.End && p.in.Start <= at.Span.End
}

// bulkFixable is a code whose findings can be fixed together, if there are at most limit of them.
type many struct {
	code  diag.Code
	limit int
}

// bulkFixLimit returns up to how many findings a fix for all of them is offered. Such a fix is computed before the user
// selects it, and the list must appear without delay. The command line has no such limit. New files take longer than
// edits.
func atOnce(f diag.Fix) int {
	if len(f.Files) > 0 {
		return 40
	}
	return 200
}

// bulkFixActions returns the actions that fix all findings of a code in the file, and in the project.
func (p selection) everywhere(code diag.Code, limit int) (list []Action) {
	here := 0
	all := 0
	for _, problem := range p.Problems {
		if problem.Code != code {
			continue
		}

		all++

		if problem.Place.File == p.file {
			here++
		}
	}

	if here > 1 && here <= limit {
		list = append(list, Action{
			ID:     "fix.file",
			Kind:   FixFile,
			Code:   code,
			Title:  diag.Say("Fix all findings of this kind in the file"),
			Change: ApplyFixes(p.Snapshot, code, p.file),
		})
	}

	if all > here && all > 1 && all <= limit {
		list = append(list, Action{
			ID:     "fix.all",
			Kind:   FixAll,
			Code:   code,
			Title:  diag.Say("Fix all findings of this kind in the project"),
			Change: ApplyFixes(p.Snapshot, code, ""),
		})
	}

	return slices.DeleteFunc(list, func(a Action) bool { return a.Empty() })
}

// skeletons returns the action that creates missing files of the recipe.
func (p selection) skeletons() []Action {
	t := p.component()
	if t == nil || p.graph.Installer(t) == "" || !model.IsTypeName(t.Name) {
		return nil
	}

	files := p.notes.skeleton(p.Result, t)
	if len(files) == 0 {
		return nil
	}

	title := diag.Say("Create the recipe of %s", t.Name)
	return []Action{{ID: "skeleton.recipe", Kind: Insert, Title: title, Change: source.Change{Files: files}}}
}

// modernizeActions returns the actions that convert the syntax of version 0.1 to the current syntax, in the file and in
// the project.
func (p selection) convert() (list []Action) {
	here := false
	elsewhere := false
	for _, problem := range p.Problems {
		if problem.Code == diag.XLegacySyntax {
			here = here || problem.Place.File == p.file
			elsewhere = elsewhere || problem.Place.File != p.file
		}
	}

	if !here {
		return nil
	}

	add := func(title diag.Phrase, file string) {
		if c := modernize(p.Snapshot, file); !c.Empty() {
			list = append(list, Action{ID: "convert.legacy", Kind: Rewrite, Title: title, Change: c})
		}
	}

	add(diag.Say("Convert the file to the current syntax"), p.file)

	if elsewhere {
		add(diag.Say("Convert the project to the current syntax"), "")
	}

	return list
}

// modernize converts the syntax of version 0.1 in a file, or in the whole project if file is "".
func modernize(g langquery.Snapshot, file string) source.Change {
	return ApplyFixes(g, diag.XLegacySyntax, file)
}
