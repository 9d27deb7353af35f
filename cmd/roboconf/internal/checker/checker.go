// Package checker checks the folders of applications for the command line.
//
// It also applies their automatic fixes. Its subpackage report prints the results.
package checker

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/page"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/sources"
)

// Result is a folder with its findings.
type Result struct {
	Dir        string // as the user gave it
	result     *load.Result
	Problems   []diag.Problem
	Shown      []diag.Problem // the findings to show
	Hidden     []diag.Problem // the findings that --level and --code leave out
	OverLimit  []diag.Problem // the findings that --max leaves out
	fsys       fs.FS          // nil for an example from the documentation
	neighbours []langquery.Neighbour
}

// folder is a folder to check, with the results of the previous check.
type folder struct {
	dir, abs string
	fsys     fs.FS
	disk     sources.Disk
	result   *load.Result
	memo     check.Memo
}

// Checker checks several folders concurrently.
type Checker struct {
	loadOptions    load.Options
	folders        []*folder
	validatePuppet func(manifest string) (message string, ok bool)
}

// New returns a checker for the folders of applications. Cancelling ctx stops the runs of Puppet and git.
func New(ctx context.Context, dirs []string, o load.Options) (*Checker, error) {
	g := &Checker{loadOptions: o, validatePuppet: puppetParser(ctx)}
	for _, dir := range dirs {
		abs, err := filepath.Abs(dir)
		if err != nil {
			return nil, err
		}
		disk := sources.Disk{Context: ctx, Dir: abs}
		g.folders = append(g.folders, &folder{dir: dir, abs: abs, fsys: os.DirFS(dir), disk: disk})
	}

	return g, nil
}

// Check checks all folders, and reuses the results of unchanged files.
func (g *Checker) Check() []Result {
	g.forEachFolder(func(_ int, f *folder) {
		f.result = load.Dir(f.fsys, check.Loading(f.fsys, g.loadOptions), f.result)
	})
	all := make([]Result, len(g.folders))
	g.forEachFolder(func(i int, f *folder) { all[i] = g.checkFolder(f, f.fsys) })
	return all
}

// forEachFolder calls do for all folders concurrently.
func (g *Checker) forEachFolder(do func(i int, f *folder)) {
	var wait sync.WaitGroup
	for i, f := range g.folders {
		wait.Go(func() { do(i, f) })
	}
	wait.Wait()
}

// checkFolder checks a loaded folder. All other folders must be loaded too.
func (g *Checker) checkFolder(f *folder, files fs.FS) Result {
	beside := g.neighboursOf(f)
	c := Result{Dir: f.dir, result: f.result, fsys: f.fsys, neighbours: beside}
	c.Problems = check.With(f.result, files, g.checkOptions(beside, f))
	c.Shown = c.Problems
	return c
}

// neighboursOf returns the other folders that are checked together with f.
func (g *Checker) neighboursOf(f *folder) (others []langquery.Neighbour) {
	for _, other := range g.folders {
		if other.abs != f.abs && other.result != nil {
			others = append(others, langquery.Neighbour{Dir: other.abs, Result: other.result})
		}
	}
	return others
}

// checkOptions returns the options with which a folder is checked beside its neighbours.
func (g *Checker) checkOptions(beside []langquery.Neighbour, f *folder) check.Options {
	o := check.Options{Strict: g.loadOptions.Strict, Memo: &f.memo, Puppet: g.validatePuppet, Disk: f.disk}
	for _, other := range beside {
		if !slices.Contains(o.Beside, other.Result.App) {
			o.Beside = append(o.Beside, other.Result.App)
		}
	}
	return o
}

// File returns the text of a file of the folder and the index of its lines. The lines are nil if the file cannot be
// read.
func (c Result) File(name string) (string, *source.Lines) {
	if f := c.result.Files[name]; f != nil {
		return f.Text, f.Lines
	}

	if c.fsys == nil || !fs.ValidPath(name) {
		return "", nil
	}

	text, _, err := textfile.Read(c.fsys, name) // a recipe or the settings, which are not part of the model
	if err != nil {
		return "", nil
	}

	return text, source.NewLines(text)
}

// maxFindingsWithFixes limits for how many findings the expensive fixes are computed, which need the whole model. With
// more findings, only the fixes attached to each finding are used.
const maxFindingsWithFixes = 300

func (c Result) canComputeFixes() bool { return c.fsys != nil && len(c.Shown) <= maxFindingsWithFixes }

func (c Result) snapshot(problems []diag.Problem, lang diag.Language) langquery.Snapshot {
	return langquery.Snapshot{Result: c.result, Problems: problems, FS: c.fsys, Beside: c.neighbours, Language: lang}
}

// Fixes returns the fixes of a finding, as in an editor (DIA-51).
func (c Result) Fixes(p diag.Problem) []diag.Fix {
	if !c.canComputeFixes() {
		return p.Fixes
	}
	return refactor.Fixes(c.snapshot(c.Problems, diag.English), p)
}

// Fixable reports whether --fix can fix a finding.
func (c Result) Fixable(p diag.Problem) bool {
	return c.canComputeFixes() &&
		!refactor.ApplyFixes(c.snapshot([]diag.Problem{p}, diag.English), "", "").Empty()
}

// WrongExample checks the incorrect example of a documentation page. The result has only the findings that the page
// explains.
func WrongExample(p page.Page) Result {
	fsys := page.Folder(p.Wrong)
	r := load.Dir(fsys, load.Options{Options: decl.Options{Strict: p.Strict}, Recipe: p.Recipe}, nil)
	found := check.With(r, fsys, check.Options{Strict: p.Strict})
	found = slices.DeleteFunc(found, func(f diag.Problem) bool { return f.Code != p.Code })
	return Result{result: r, Problems: found}
}
