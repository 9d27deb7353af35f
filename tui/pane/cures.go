package pane

import (
	"fmt"
	"slices"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
)

// Fixes caches the fixes of the selected problem, because they are shown in every frame. The zero value is an empty
// cache.
type Fixes struct {
	snap    *workspace.Snapshot
	problem diag.Problem
	fixes   []diag.Fix
}

// Of returns the fixes of a problem.
func (c *Fixes) Of(snap *workspace.Snapshot, p diag.Problem, lang diag.Language) []diag.Fix {
	if snap == nil || snap.Result == nil || snap.Result.App == nil {
		return p.Fixes
	}

	if c.snap != snap || !c.about(p) || c.problem.Place != p.Place {
		*c = Fixes{snap, p, refactor.Fixes(snap.QuerySnapshot(lang), p)}
	}

	return c.fixes
}

// Titles returns the titles of the fixes of a problem. They are kept while only comments and values of the model
// change, because each fix is tried on the whole file before it is offered.
func (c *Fixes) Titles(snap *workspace.Snapshot, p diag.Problem, lang diag.Language) (titles []string) {
	fixes := c.fixes
	if !c.about(p) || !c.outlives(snap, p) {
		fixes = c.Of(snap, p, lang)
	}

	for _, fix := range fixes {
		titles = append(titles, fix.Title.In(lang))
	}

	return titles
}

// about reports whether the cache is about a problem, which may have moved in its file.
func (c *Fixes) about(p diag.Problem) bool {
	old := c.problem
	return old.Code == p.Code && old.On == p.On &&
		old.Place.File == p.Place.File && slices.Equal(old.Details, p.Details)
}

// outlives reports whether a later snapshot offers the same fixes for a problem of a graph or of instances.
func (c *Fixes) outlives(snap *workspace.Snapshot, p diag.Problem) bool {
	if c.snap == nil || snap == nil || snap == c.snap || snap.Result == nil {
		return false
	}
	f := snap.Result.Files[p.Place.File]
	return f != nil && f.Tree != nil && p.Range == c.problem.Range && len(snap.Problems) == len(c.snap.Problems) &&
		snap.Result.SameFiles(c.snap.Result) && snap.Result.App.Alike(c.snap.Result.App)
}

// Cured applies the only fix of a problem, or asks the user to choose one.
func Cured(fixes []diag.Fix, lang diag.Language) []Intent {
	switch len(fixes) {
	case 0:
		return nil
	case 1:
		return []Intent{ApplyFix{Fix: fixes[0]}}
	}

	choose := Choose{Title: "Quick fix"}
	for i, fix := range fixes[:min(len(fixes), 9)] {
		choose.Options = append(choose.Options, Action{
			ID:    fmt.Sprintf("fix.%d", i+1),
			Key:   fmt.Sprint(i + 1),
			Title: i18n.Raw(fix.Title.In(lang)),
			Do:    func() []Intent { return []Intent{ApplyFix{Fix: fix}} },
		})
	}

	return []Intent{choose}
}
