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

	if c.snap != snap || !c.isForProblem(p) || c.problem.Place != p.Place {
		*c = Fixes{snap, p, refactor.Fixes(snap.QuerySnapshot(lang), p)}
	}

	return c.fixes
}

// Titles returns the titles of the fixes of a problem. They are kept while only comments and values of the model
// change, because each fix is tried on the whole file before it is offered.
func (c *Fixes) Titles(snap *workspace.Snapshot, p diag.Problem, lang diag.Language) (titles []string) {
	fixes := c.fixes
	if !c.isForProblem(p) || !c.isValidFor(snap, p) {
		fixes = c.Of(snap, p, lang)
	}

	for _, fix := range fixes {
		titles = append(titles, fix.Title.In(lang))
	}

	return titles
}

// isForProblem reports whether the cache holds the fixes of p. The problem may have moved within its file.
func (c *Fixes) isForProblem(p diag.Problem) bool {
	old := c.problem
	isSameKind := old.Code == p.Code && old.On == p.On
	return isSameKind && old.Place.File == p.Place.File && slices.Equal(old.Details, p.Details)
}

// isValidFor reports whether the cached fixes also apply to a later snapshot. That can only be true for a problem in a
// graph file or an instances file.
func (c *Fixes) isValidFor(snap *workspace.Snapshot, p diag.Problem) bool {
	isLaterSnapshot := c.snap != nil && snap != nil && snap != c.snap
	if !isLaterSnapshot || snap.Result == nil {
		return false
	}

	f := snap.Result.Files[p.Place.File]
	if f == nil || f.Tree == nil {
		return false
	}

	sameProblems := p.Range == c.problem.Range && len(snap.Problems) == len(c.snap.Problems)
	return sameProblems && snap.Result.SameFiles(c.snap.Result) && snap.Result.App.Alike(c.snap.Result.App)
}

// OfferFixes returns the intents that apply the only fix of a problem, or that ask the user to choose among several.
func OfferFixes(fixes []diag.Fix, lang diag.Language) []Intent {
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
