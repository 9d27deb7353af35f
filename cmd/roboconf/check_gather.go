package main

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/readahead"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/model/textfile"
)

// checked is a folder with its findings.
type checked struct {
	dir      string // as the user gave it
	result   *load.Result
	problems []diag.Problem
	shown    []diag.Problem // those to show
	hidden   []diag.Problem // those that --level and --code leave out
	left     []diag.Problem // those that --max leaves out
	fsys     fs.FS          // nil for an example of a page
	beside   []langquery.Neighbour
}

// folder is a folder to check, with the results of the previous check.
type folder struct {
	dir, abs string
	fsys     fs.FS
	result   *load.Result
	memo     check.Memo
}

// checker checks several folders concurrently.
type checker struct {
	loading load.Options
	folders []*folder
	puppet  func(manifest string) (message string, ok bool)
}

// newChecker returns a checker for the folders of applications. ctx limits the runs of Puppet.
func newChecker(ctx context.Context, dirs []string, o load.Options) (*checker, error) {
	g := &checker{loading: o, puppet: puppetParser(ctx)}
	for _, dir := range dirs {
		abs, err := filepath.Abs(dir)
		if err != nil {
			return nil, err
		}
		g.folders = append(g.folders, &folder{dir: dir, abs: abs, fsys: os.DirFS(dir)})
	}
	return g, nil
}

// look checks all folders, and reuses the results of unchanged files.
func (g *checker) look() []checked {
	files := make([]*readahead.FS, len(g.folders))
	g.each(func(i int, f *folder) {
		files[i] = readahead.Open(f.dir)
		f.result = load.Dir(files[i], check.Loading(f.fsys, g.loading), f.result)
	})
	all := make([]checked, len(g.folders))
	g.each(func(i int, f *folder) {
		defer files[i].Close()
		all[i] = g.judge(f, files[i])
	})
	return all
}

// each calls do for all folders concurrently.
func (g *checker) each(do func(i int, f *folder)) {
	var wait sync.WaitGroup
	for i, f := range g.folders {
		wait.Go(func() { do(i, f) })
	}
	wait.Wait()
}

// judge checks a loaded folder. All other folders must be loaded too.
func (g *checker) judge(f *folder, files fs.FS) checked {
	beside := g.beside(f)
	c := checked{dir: f.dir, result: f.result, fsys: f.fsys, beside: beside}
	c.problems = check.With(f.result, files, g.rules(beside, &f.memo))
	c.shown = c.problems
	return c
}

// beside returns the other folders that are checked together with f.
func (g *checker) beside(f *folder) (others []langquery.Neighbour) {
	for _, other := range g.folders {
		if other.abs != f.abs && other.result != nil {
			others = append(others, langquery.Neighbour{Dir: other.abs, Result: other.result})
		}
	}
	return others
}

func (g *checker) rules(beside []langquery.Neighbour, memo *check.Memo) check.Options {
	o := check.Options{Strict: g.loading.Strict, Memo: memo, Puppet: g.puppet}
	for _, other := range beside {
		if !slices.Contains(o.Beside, other.Result.App) {
			o.Beside = append(o.Beside, other.Result.App)
		}
	}
	return o
}

// file returns the text of a file that was read.
func (c checked) file(name string) (string, *source.Lines) {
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

// manageable limits for how many findings the expensive fixes are computed, which need the whole model. With more
// findings, only the fixes attached to each finding are used.
const manageable = 300

func (c checked) manageable() bool { return c.fsys != nil && len(c.shown) <= manageable }

func (c checked) ground(problems []diag.Problem, lang diag.Language) langquery.Snapshot {
	return langquery.Snapshot{Result: c.result, Problems: problems, FS: c.fsys, Beside: c.beside, Language: lang}
}

// cures returns the fixes of a finding, as in an editor (DIA-51).
func (c checked) cures(p diag.Problem) []diag.Fix {
	if !c.manageable() {
		return p.Fixes
	}
	return refactor.Fixes(c.ground(c.problems, diag.English), p)
}

// curable reports whether --fix can fix a finding.
func (c checked) curable(p diag.Problem) bool {
	return c.manageable() &&
		!refactor.Cure(c.ground([]diag.Problem{p}, diag.English), "", "").Empty()
}
