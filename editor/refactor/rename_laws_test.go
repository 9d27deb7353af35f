package refactor_test

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/editor/names"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/page"
)

// allNames are the names of an application, in the order of their kinds; those that occur in a file are found at each
// of its letters.
func allNames(snap langquery.Snapshot, files folder) []names.Name {
	found := make(map[names.Name]bool)
	for _, file := range slices.Sorted(maps.Keys(files)) {
		for at := 0; at <= len(files[file]); at++ {
			if u, ok := names.At(snap, file, at); ok {
				found[u.Name] = true
				at = max(at, u.Place.Span.End-1)
			}
		}
	}

	return slices.SortedFunc(maps.Keys(found), func(a, b names.Name) int {
		return cmp.Or(int(a.Kind)-int(b.Kind), strings.Compare(a.Owner, b.Owner), strings.Compare(a.Text, b.Text))
	})
}

// fresh is a name that nothing resembles, of the form that a kind asks for.
func fresh(n names.Name) string {
	if n.Kind == names.File {
		return "Qzqz" + path.Ext(n.Text)
	}
	return "Qzqz"
}

// renamedAs is the name of what had a name, after a renaming.
func renamedAs(snap langquery.Snapshot, n names.Name, to string) names.Name {
	switch n.Kind {
	case names.File:
		n.Text = path.Join(path.Dir(n.Text), to)
	case names.Instance:
		old := path.Base(n.Text)
		for _, u := range names.Uses(snap, n) {
			if text, _ := snap.Text(u.Place.File); u.Role == names.Declaration {
				to += strings.TrimPrefix(old, u.Place.Span.Of(text)) // the index of a copy
				break
			}
		}
		n.Text = path.Join(path.Dir(n.Text), to)
	default:
		n.Text = to
	}

	return n
}

// lawful checks what holds of every renaming: it keeps the number of occurrences, makes no new finding, and back again
// is nothing.
func lawful(t *testing.T, files folder, o load.Options, n names.Name) (done bool) {
	t.Helper()

	snap := snapshotOf(files, o)
	to := fresh(n)
	r, err := refactor.RenameName(snap, n, to)
	if err != nil {
		return false
	}

	after := applied(t, files, r)

	h := snapshotOf(after, o)
	now := renamedAs(snap, n, to)
	was := len(names.Uses(snap, n))
	is := len(names.Uses(h, now))
	if was != is {
		t.Errorf("%v: %d occurrences, then %d of %v\n%s", n, was, is, now, strings.Join(differing(files, after), "\n"))
	}

	newFindings(t, n, snap, h)

	if len(h.Problems) < len(snap.Problems) {
		return true // it cured something: nobody wants the old name back
	}

	old := oldWord(snap, n)
	back, err := refactor.RenameName(h, now, old)
	if err != nil {
		t.Errorf("%v: not back again: %v", n, err)
		return true
	}

	if again := applied(t, after, back); !maps.Equal(files, again) {
		t.Errorf("%v: there and back is not nothing:\n%s", n, strings.Join(differing(files, again), "\n"))
	}

	return true
}

func applied(t *testing.T, files folder, r refactor.Renaming) folder {
	t.Helper()
	return done(t, files, everything(r))
}

// oldWord is what a name is given back as.
func oldWord(snap langquery.Snapshot, n names.Name) string {
	for _, u := range names.Uses(snap, n) {
		if text, _ := snap.Text(u.Place.File); n.Kind != names.File &&
			u.Role == names.Declaration && u.Place.Span.Len() > 0 && u.Dir == "" {
			return u.Place.Span.Of(text)
		}
	}
	return path.Base(n.Text)
}

// newFindings compares how often each code is found. Findings about an unknown name may change their advice, but not
// their number. Findings that only follow from an unknown name are suppressed while it resembles another name, so they
// may appear afterwards.
func newFindings(t *testing.T, n names.Name, snap, h langquery.Snapshot) {
	t.Helper()

	times := make(map[diag.Code]int)
	unknown := false
	for _, p := range snap.Problems {
		times[p.Code]++
		unknown = unknown || p.Level() == diag.Severe
	}

	for _, p := range h.Problems {
		times[p.Code]--
		if times[p.Code] < 0 && (!unknown || !slices.Contains(followers, p.Code)) {
			t.Errorf("%v: new is %s", n, p)
		}
	}
}

// followers are the codes of what may follow from another mistake.
var followers = []diag.Code{
	diag.RMRootInstallerMustBeTarget, diag.RMOrphanFacet, diag.RMOrphanFacetWithChildren, diag.RMUnreachableComponent,
	diag.RMUnresolvableFacetVariable, diag.RMInvalidInstanceParent, diag.RMMissingVariableValue, diag.XValuelessExport,
	diag.XUnusedExport, diag.XUnusedFacet, diag.XNeverInstantiated, diag.XUnreachableComponent, diag.XUnsatisfiedImport,
}

func TestRenamingIsLawful(t *testing.T) {
	t.Parallel()

	for name, files := range map[string]folder{
		"shop": filesOf(busyShop), "lamp": readFolder(t, "../../samples/lamp"),
		"hello": readFolder(t, "../../samples/hello"), "generated": gen.Application(60, 40),
	} {
		t.Run(name, func(t *testing.T) {
			snap := snapshotOf(files, load.Options{})
			all := allNames(snap, files)
			did := 0
			for _, n := range all {
				if lawful(t, files, load.Options{}, n) {
					did++
				}
			}

			t.Logf("%d of %d names", did, len(all))
			if did*2 < len(all) {
				t.Errorf("only %d of %d names can be changed", did, len(all))
			}
		})
	}
}

// The examples of what is wrong are applications with every mistake that there is.
func TestRenamingIsLawfulInExamples(t *testing.T) {
	t.Parallel()

	did := 0
	all := slices.Collect(page.All())
	pages := seed.Sample(all, 8)
	for _, p := range pages {
		if len(p.Wrong) == 0 {
			continue
		}

		t.Run(string(p.Code), func(t *testing.T) {
			o := load.Options{Recipe: p.Recipe}
			o.Strict = p.Strict
			for _, n := range allNames(snapshotOf(p.Wrong, o), p.Wrong) {
				if lawful(t, p.Wrong, o, n) {
					did++
				}
			}
		})
	}

	if did < 500*len(pages)/len(all) {
		t.Errorf("only %d names were changed", did)
	}
}

// The same in the shared corpus, read in place.
func TestRenamingIsLawfulInTheCorpus(t *testing.T) {
	t.Parallel()

	corpus := testenv.Corpus(t)
	for _, dir := range seed.Sample(projects(t, corpus), 8) {
		t.Run(strings.TrimPrefix(dir, corpus), func(t *testing.T) {
			files := readFolder(t, dir)
			for _, n := range allNames(snapshotOf(files, load.Options{}), files) {
				lawful(t, files, load.Options{}, n)
			}
		})
	}
}
