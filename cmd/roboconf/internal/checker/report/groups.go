package report

import (
	"cmp"
	"path"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/model/diag"
)

// finding is a problem together with the result of its folder.
type finding struct {
	diag.Problem
	result *checker.Result
}

// displayPath returns the file that a finding is about, in a form that a terminal can open. It returns the folder if
// there is no file.
func (f finding) displayPath() string {
	return path.Join(filepath.ToSlash(f.result.Dir), f.Place.File)
}

// shownFindings returns the shown findings of all folders, in the order of DIA-3, or sorted by code (DIA-4).
func shownFindings(all []checker.Result, byCode bool) (list []finding) {
	for i := range all {
		shown := all[i].Shown
		if byCode {
			shown = slices.Clone(shown)
			diag.SortByCode(shown)
		}

		for _, p := range shown {
			list = append(list, finding{p, &all[i]})
		}
	}

	if byCode {
		slices.SortStableFunc(list, func(a, b finding) int { return diag.CompareCodes(a.Code, b.Code) })
	}

	return list
}

// foldThreshold is how many findings of one code are shown individually. If there are more, only the first
// shownWhenFolded are shown, and the others are counted.
const foldThreshold, shownWhenFolded = 10, 5

// foldedFindings counts the findings of one code that are not shown.
type foldedFindings struct {
	code  diag.Code
	count int
	files map[string]bool
}

// foldAlike shortens the list if there are many findings with the same code. Severe findings are never left out.
func foldAlike(list []finding) (shown []finding, folded []*foldedFindings) {
	total := map[diag.Code]int{}
	seen := map[diag.Code]int{}
	for _, f := range list {
		if f.Level() != diag.Severe {
			total[f.Code]++
		}
	}

	byCode := map[diag.Code]*foldedFindings{}
	for _, f := range list {
		if f.Level() == diag.Severe || total[f.Code] <= foldThreshold || seen[f.Code] < shownWhenFolded {
			shown = append(shown, f)
			seen[f.Code]++
			continue
		}

		if byCode[f.Code] == nil {
			byCode[f.Code] = &foldedFindings{code: f.Code, files: map[string]bool{}}
			folded = append(folded, byCode[f.Code])
		}

		byCode[f.Code].count++
		byCode[f.Code].files[f.displayPath()] = true
	}

	slices.SortFunc(folded, func(a, b *foldedFindings) int { return diag.CompareCodes(a.code, b.code) })
	return shown, folded
}

// group is a sequence of findings below one heading.
type group struct {
	title string
	list  []finding
}

// groupFindings splits a sorted list into groups by file, or by code.
func groupFindings(list []finding, byCode bool) (out []group) {
	for _, f := range list {
		title := f.displayPath()
		if byCode {
			title = string(f.Code)
		}

		if n := len(out) - 1; n >= 0 && out[n].title == title {
			out[n].list = append(out[n].list, f)
			continue
		}

		out = append(out, group{title, []finding{f}})
	}

	return out
}

// codeCount counts the findings of one code.
type codeCount struct {
	code    diag.Code
	level   diag.Level
	count   int
	fixable int
}

// countByCode counts the findings of each code. The result is sorted by level, then by code.
func countByCode(list []finding) (out []codeCount) {
	type key struct {
		code  diag.Code
		level diag.Level
	}

	at := map[key]int{}
	for _, f := range list {
		k := key{f.Code, f.Level()}
		i, known := at[k]
		if !known {
			i = len(out)
			at[k] = i
			out = append(out, codeCount{code: f.Code, level: f.Level()})
		}

		out[i].count++

		if f.result.Fixable(f.Problem) {
			out[i].fixable++
		}
	}

	slices.SortFunc(out, func(a, b codeCount) int {
		return cmp.Or(cmp.Compare(a.level, b.level), diag.CompareCodes(a.code, b.code))
	})

	return out
}
