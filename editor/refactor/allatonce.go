package refactor

import (
	"slices"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// ambiguousCodes holds the codes whose findings contain a fix, but for which other fixes are equally good.
var ambiguousCodes = map[diag.Code]bool{diag.RMRootInstallerMustBeTarget: true}

// obviousFix returns the only fix, or the fix that the finding itself contains. It returns false if the user must
// choose.
func obviousFix(p diag.Problem, fixes []diag.Fix) (diag.Fix, bool) {
	if len(fixes) == 1 {
		return fixes[0], true
	}

	if len(p.Fixes) == 1 && !ambiguousCodes[p.Code] {
		for _, f := range fixes {
			if sameChange(f, p.Fixes[0]) {
				return f, true
			}
		}
	}

	return diag.Fix{}, false
}

// ApplyFixes returns the change that applies all fixes that need no choice. It is limited to one code unless code is
// "", and to one file unless file is "". Overlapping fixes are applied in further rounds. Without a code, it neither
// removes nor creates anything that may be intended. No round causes a new severe finding of the families P_ and PM_
// (DIA-52).
func ApplyFixes(snap langquery.Snapshot, code diag.Code, file string) source.Change {
	cache := newFixCache()
	set := &fixSet{edits: map[string][]source.Edit{}, files: map[string]bool{}, moved: map[string]bool{}}
	for _, p := range snap.Problems {
		if (code != "" && p.Code != code) || (file != "" && p.Place.File != file) ||
			(fixFinders[p.Code] == nil && len(p.Fixes) == 0) {
			continue
		}

		fix, ok := obviousFix(p, cache.findFixes(snap, p))
		if !ok || (code == "" && !isSafeToAutoApply(p, fix)) {
			continue
		}

		if canReadChangedFiles(snap, fix) {
			set.addIfDisjoint(fix)
		}
	}

	c := set.combine(snap)
	c.Edits = sortedEdits(c.Edits)
	return c
}

// isSafeToAutoApply reports whether a fix may be applied without being selected. Such a fix creates no file, only moves
// files that are named after something that it renames, and removes nothing that may be intended. A name that is
// similar to an existing name counts as misspelt (DIA-47).
func isSafeToAutoApply(p diag.Problem, f diag.Fix) bool {
	if len(f.Files) > 0 || (len(f.Moves) > 0 && len(f.Edits) == 0) {
		return false
	}
	return !destructiveCodes[p.Code] ||
		(misspellingCodes[p.Code] &&
			slices.ContainsFunc(p.Fixes, func(own diag.Fix) bool { return sameChange(own, f) }))
}

// canReadChangedFiles reports whether all files that a fix changes can be read.
func canReadChangedFiles(snap langquery.Snapshot, f diag.Fix) bool {
	return !slices.ContainsFunc(f.Edits, func(e source.Edit) bool {
		text, ok := snap.Text(e.Place.File)
		return !ok || e.Place.Span.End > len(text)
	})
}

// fixSet is a set of fixes that do not overlap.
type fixSet struct {
	fixes []diag.Fix
	edits map[string][]source.Edit // by file, sorted
	files map[string]bool
	moved map[string]bool
}

// addIfDisjoint adds a fix if it does not overlap an earlier fix.
func (set *fixSet) addIfDisjoint(f diag.Fix) {
	for _, e := range f.Edits {
		if set.moved[e.Place.File] || set.touchesEarlierEdit(e) {
			return
		}
	}

	for _, file := range f.Files {
		if set.files[file.Name] {
			return
		}
	}

	for _, move := range f.Moves {
		if set.files[move.To] || set.moved[move.From] || len(set.edits[move.From]) > 0 {
			return
		}
	}

	for _, e := range f.Edits {
		list := set.edits[e.Place.File]
		at, _ := slices.BinarySearchFunc(list, e, compareStarts)
		set.edits[e.Place.File] = slices.Insert(list, at, e)
	}

	for _, file := range f.Files {
		set.files[file.Name] = true
	}

	for _, move := range f.Moves {
		set.files[move.To] = true
		set.moved[move.From] = true
	}

	set.fixes = append(set.fixes, f)
}

func compareStarts(a, b source.Edit) int { return a.Place.Span.Start - b.Place.Span.Start }

// touchesEarlierEdit reports whether an edit touches an edit that is already in the set.
func (set *fixSet) touchesEarlierEdit(e source.Edit) bool {
	list := set.edits[e.Place.File]
	at, _ := slices.BinarySearchFunc(list, e, compareStarts)
	return (at < len(list) && list[at].Place.Span.Start <= e.Place.Span.End) ||
		(at > 0 && list[at-1].Place.Span.End >= e.Place.Span.Start)
}

// combine merges the fixes into one change. Fixes can cause new errors together, for example two fixes in one block. It
// then takes them in order, and skips each fix that would add an error.
func (set *fixSet) combine(snap langquery.Snapshot) (c source.Change) {
	bad := map[string]bool{}
	for file, edits := range set.edits {
		bad[file] = addsSevereFindings(snap.Result, edits)
	}

	good := map[string][]source.Edit{}
	for _, f := range set.fixes {
		if !set.isCompatible(snap, f, bad, good) {
			continue
		}

		for _, e := range f.Edits {
			good[e.Place.File] = append(good[e.Place.File], e)
		}

		c.Edits = append(c.Edits, f.Edits...)
		c.Files = append(c.Files, f.Files...)
		c.Moves = append(c.Moves, f.Moves...)

		for _, file := range f.UTF8 {
			if !slices.Contains(c.UTF8, file) {
				c.UTF8 = append(c.UTF8, file)
			}
		}
	}

	return c
}

// isCompatible reports whether a fix causes no new error together with the accepted edits. It only checks the files in
// which all fixes together cause errors.
func (set *fixSet) isCompatible(
	snap langquery.Snapshot, f diag.Fix, bad map[string]bool, accepted map[string][]source.Edit,
) bool {
	for _, e := range f.Edits {
		if bad[e.Place.File] && addsSevereFindings(snap.Result, slices.Concat(accepted[e.Place.File], f.Edits)) {
			return false
		}
	}
	return true
}
