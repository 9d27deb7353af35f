package checker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/source"
)

// maxFixRounds limits how often fixes are applied. Several rounds are needed, because one fix can reveal another
// problem, and because fixes can overlap.
const maxFixRounds = 50

// FixOptions say what to fix, and where to report it.
type FixOptions struct {
	Codes []diag.Code // empty for all
	// DryRun changes no file, and writes the changes to Patch.
	DryRun   bool
	Patch    io.Writer
	Language diag.Language
	Progress func(line string)
}

// Fix applies all automatic fixes to all folders (DIA-52), then reports the changes. Each file is replaced
// atomically, and the folder is readable after each round. The folders must have been checked before, because that
// loads the exports that they share.
func (g *Checker) Fix(ctx context.Context, o FixOptions) error {
	for _, f := range g.folders {
		w, err := workspace.Open(f.dir)
		if err != nil {
			return err
		}

		m := newFixer(g, f, w, o)
		if err := m.run(ctx); err != nil {
			return i18n.Errorf("fix %s: %w", f.dir, err)
		}

		if err := m.printReport(); err != nil {
			return err
		}
	}

	return nil
}

// fixer applies --fix to one folder.
type fixer struct {
	*Checker
	FixOptions
	folder    *folder
	workspace *workspace.Workspace
	lastLoad  *load.Result

	// remaining are the findings after the last fix.
	remaining []diag.Problem

	fixed   map[fixedFinding]int
	created []string
	moved   []source.Move
	// recoded are the files that were converted to UTF-8.
	recoded   []string
	protected map[string]error // files that must not change, with the reason
	skipped   map[string]bool  // the protected files that have fixes
}

func newFixer(g *Checker, f *folder, w *workspace.Workspace, o FixOptions) *fixer {
	m := &fixer{
		Checker:    g,
		FixOptions: o,
		folder:     f,
		workspace:  w,
		fixed:      map[fixedFinding]int{},
		protected:  map[string]error{},
		skipped:    map[string]bool{},
	}

	m.findProtectedFiles()
	return m
}

// fixedFinding identifies fixed findings: one code in one file.
type fixedFinding struct {
	file string
	code diag.Code
}

// errFilesChanged reports that another program changed files, so the fixes must be computed again.
var errFilesChanged = i18n.Errorf("the files changed while they were being fixed")

// findProtectedFiles marks read-only files, and model files whose encoding is unknown, as protected.
func (m *fixer) findProtectedFiles() {
	now := m.workspace.Snapshot()
	for _, name := range now.All {
		info, err := os.Stat(filepath.Join(m.workspace.Dir(), filepath.FromSlash(name)))
		if err == nil && info.Mode().Perm()&0o222 == 0 {
			m.protected[name] = workspace.ErrReadOnly
		}
	}

	for name, f := range now.Result.Files {
		if !f.Form.Readable() {
			m.protected[name] = workspace.ErrEncoding
		}
	}
}

// run applies fixes in rounds, until none is left or maxFixRounds is reached.
func (m *fixer) run(ctx context.Context) error {
	now := m.recheck()
	for range maxFixRounds {
		if ctx.Err() != nil {
			return ctx.Err()
		}

		change := m.nextChange(now)
		if change.Empty() {
			m.remaining = now.Problems
			return nil
		}

		err := m.applyChange(change)
		if err != nil && !errors.Is(err, errFilesChanged) {
			return err
		}

		after := m.recheck()
		if err == nil {
			m.recordFixed(now.Problems, after.Problems)
		}

		now = after
	}

	return nil
}

// recheck loads and checks the folder as it currently is in the workspace.
func (m *fixer) recheck() Result {
	fsys := m.workspace.Snapshot().FS
	m.lastLoad = load.Dir(fsys, check.Loading(fsys, m.loadOptions), m.lastLoad)
	c := Result{Dir: m.folder.dir, result: m.lastLoad, fsys: fsys, neighbours: m.neighboursOf(m.folder)}
	c.Problems = check.With(m.lastLoad, fsys, m.checkOptions(c.neighbours, m.folder))
	return c
}

// nextChange returns the next fixes to apply: all of them together, or the fixes of the first requested code that has
// any.
func (m *fixer) nextChange(c Result) source.Change {
	g := c.snapshot(m.unprotectedProblems(c), diag.English)

	if len(m.Codes) == 0 {
		return m.withoutRecorded(refactor.ApplyFixes(g, "", ""))
	}

	for _, code := range m.Codes {
		if change := m.withoutRecorded(refactor.ApplyFixes(g, code, "")); !change.Empty() {
			return change
		}
	}

	return source.Change{}
}

// unprotectedProblems returns the findings whose fixes change no protected file. It records the protected files that
// have fixes in m.skipped.
func (m *fixer) unprotectedProblems(c Result) []diag.Problem {
	if len(m.protected) == 0 {
		return c.Problems
	}

	return slices.DeleteFunc(slices.Clone(c.Problems), func(p diag.Problem) bool {
		if len(m.Codes) > 0 && !slices.Contains(m.Codes, p.Code) {
			return true
		}

		code := diag.Code("")
		if len(m.Codes) > 0 {
			code = p.Code
		}

		name, touched := m.findProtectedFile(refactor.ApplyFixes(c.snapshot([]diag.Problem{p}, diag.English), code, ""))
		if touched {
			m.skipped[name] = true
		}

		return touched
	})
}

// findProtectedFile returns a protected file that a change would modify, if there is one.
func (m *fixer) findProtectedFile(c source.Change) (string, bool) {
	for _, e := range c.Edits {
		if m.protected[e.Place.File] != nil {
			return e.Place.File, true
		}
	}

	for _, name := range c.UTF8 {
		if m.protected[name] != nil {
			return name, true
		}
	}

	for _, move := range c.Moves {
		for name := range m.protected {
			if name == move.From || strings.HasPrefix(name, move.From+"/") {
				return name, true
			}
		}
	}

	return "", false
}

// withoutRecorded removes the moves and conversions that a dry run has already recorded. A dry run does not perform
// them, so they would be found again.
func (m *fixer) withoutRecorded(c source.Change) source.Change {
	if m.DryRun {
		c.Moves = slices.DeleteFunc(c.Moves, func(move source.Move) bool { return slices.Contains(m.moved, move) })
		c.UTF8 = slices.DeleteFunc(c.UTF8, func(name string) bool { return slices.Contains(m.recoded, name) })
	}
	return c
}

// applyChange applies a change, or records it in a dry run.
func (m *fixer) applyChange(c source.Change) error {
	act := m.applyAndSave
	if m.DryRun {
		act = m.applyInMemory
	}

	if err := act(c); err != nil {
		return err
	}

	for _, f := range c.Files {
		m.created = append(m.created, f.Name)
	}

	m.moved = append(m.moved, c.Moves...)
	m.recoded = append(m.recoded, c.UTF8...)
	return nil
}

// applyInMemory applies a change to the workspace without saving it, for a dry run. Moves are only recorded.
func (m *fixer) applyInMemory(c source.Change) error {
	edits := map[string][]source.Edit{}
	for _, e := range c.Edits {
		edits[e.Place.File] = append(edits[e.Place.File], e)
	}

	for _, name := range slices.Sorted(maps.Keys(edits)) {
		doc, err := m.workspace.Read(name)
		if err != nil {
			return err
		}
		m.workspace.Edit(name, source.Apply(doc.Text, edits[name]))
	}

	for _, f := range c.Files {
		m.workspace.Edit(f.Name, f.Text)
	}

	return nil
}

// applyAndSave applies and saves a change, unless another program changed the folder since the last check.
func (m *fixer) applyAndSave(c source.Change) error {
	if _, changes, err := m.workspace.Rescan(); err != nil {
		return err
	} else if len(changes) > 0 {
		return errFilesChanged
	}

	for _, name := range c.UTF8 {
		if _, _, err := m.workspace.Recode(name); err != nil {
			return err
		}
	}

	now, err := m.workspace.Apply(c)
	if err != nil {
		return err
	}

	for _, name := range slices.Sorted(maps.Keys(now.Dirty)) {
		if err := m.saveFile(name); err != nil {
			return err
		}
	}

	return nil
}

// saveFile writes a file together with everything that changed with it. Files that cannot be written are reverted, and
// marked as protected.
func (m *fixer) saveFile(name string) error {
	for {
		_, err := m.workspace.Save(name, false)
		var at *fs.PathError
		refused := errors.Is(err, workspace.ErrChanged) || errors.Is(err, workspace.ErrReadOnly) ||
			errors.Is(err, workspace.ErrEncoding)
		if !refused || !errors.As(err, &at) {
			return err
		}
		if m.protected[at.Path] != nil {
			return err // reverting it did not help
		}

		m.workspace.Revert(at.Path)
		m.protected[at.Path] = at.Err
		m.skipped[at.Path] = true
	}
}

// recordFixed records the findings that a round fixed.
func (m *fixer) recordFixed(before, after []diag.Problem) {
	n := map[fixedFinding]int{}
	for _, p := range before {
		n[fixedFinding{p.Place.File, p.Code}]++
	}

	for _, p := range after {
		n[fixedFinding{p.Place.File, p.Code}]--
	}

	for what, gone := range n {
		if gone > 0 {
			m.fixed[what] += gone
		}
	}
}

// printReport prints the changes. For a dry run, it also prints the patch.
func (m *fixer) printReport() error {
	did := i18n.Text("fixed %s: %s")
	made := i18n.Text("created %s")
	moved := i18n.Text("moved %s to %s")
	if m.DryRun {
		if err := m.writePatch(); err != nil {
			return err
		}
		did = "would fix %s: %s"
		made = "would create %s"
		moved = "would move %s to %s"
	}

	progress := func(text i18n.Text, args ...any) {
		m.Progress(m.folder.dir + ": " + locale.In(m.Language, text, args...))
	}
	for file, what := range m.fixedByFile() {
		progress(did, cmp.Or(file, "."), what)
	}

	for _, name := range m.created {
		progress(made, name)
	}

	for _, move := range m.moved {
		progress(moved, move.From, move.To)
	}

	for _, name := range slices.Sorted(maps.Keys(m.skipped)) {
		progress("did not change %s: %s", name, locale.In(m.Language, skipReason(m.protected[name])))
	}

	for _, code := range m.Codes {
		if slices.ContainsFunc(m.remaining, func(p diag.Problem) bool { return p.Code == code && len(p.Fixes) == 0 }) {
			progress("%[1]s has no automatic fix here; roboconf explain %[1]s says what to write", code)
		}
	}

	return nil
}

// fixedByFile iterates over the files with their fixed codes, such as "2 X_TRAILING_BLANKS, 1 X_TRAILING_COMMA".
func (m *fixer) fixedByFile() func(yield func(file, what string) bool) {
	order := slices.SortedFunc(maps.Keys(m.fixed), func(a, b fixedFinding) int {
		return cmp.Or(cmp.Compare(a.file, b.file), diag.CompareCodes(a.code, b.code))
	})
	return func(yield func(file, what string) bool) {
		for len(order) > 0 {
			file := order[0].file
			parts := []string(nil)
			for len(order) > 0 && order[0].file == file {
				parts = append(parts, fmt.Sprintf("%d %s", m.fixed[order[0]], order[0].code))
				order = order[1:]
			}

			if !yield(file, strings.Join(parts, ", ")) {
				return
			}
		}
	}
}

// skipReason returns why a file was not changed.
func skipReason(err error) i18n.Text {
	if errors.Is(err, workspace.ErrReadOnly) {
		return "it is read-only"
	}
	if errors.Is(err, workspace.ErrEncoding) {
		return "its encoding is unknown; save it as UTF-8 first"
	}

	return "another program changed it; run the command again"
}
