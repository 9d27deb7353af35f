//go:build unix

package sources_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/sources"
)

// project creates a project with many files, and returns its model. Each tenth file is a style sheet.
func project(t testing.TB, count int, settings string) (app string) {
	t.Helper()

	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())

	top := t.TempDir()
	for n := range count {
		write(t, top, fmt.Sprintf("p%d/f%d.%s=%d", n/50, n, map[bool]string{true: "css", false: "py"}[n%10 == 0], n))
	}

	return writeModel(t, filepath.Join(top, "roboconf"), "source = ..\n"+settings)
}

func partsOf(t *testing.T, app string) []sources.Part {
	t.Helper()
	parts, err := sources.Read(t.Context(), app, load.Dir(os.DirFS(app), load.Options{}, nil), "..")
	must(t, err)
	return parts
}

// newParts returns the names of the parts with another content.
func newParts(before, now []sources.Part) (names []string) {
	for _, p := range now {
		if !slices.ContainsFunc(before, func(old sources.Part) bool { return old.SHA256 == p.SHA256 }) {
			names = append(names, p.Name)
		}
	}
	return names
}

// A11: more files than a request may have arrive in packs, and a change concerns one of them.
func TestLargeSource(t *testing.T) {
	app := project(t, 5200, "sync = *.css")
	top := filepath.Dir(app)
	write(t, top, "p1/link->f51.py", "p1/"+strings.Repeat("é", 100))
	must(t, os.Chmod(top+"/p1/f52.py", 0o600))

	want := slices.DeleteFunc(tree(t, top), func(name string) bool { return strings.HasPrefix(name, "roboconf/") })
	if got := tree(t, deliver(t, copies(t, app)[0])); !slices.Equal(got, want) {
		t.Errorf("machines get %d files, not %d", len(got), len(want))
	}

	before := partsOf(t, app)
	synced := model.Policy{Sync: "*.css"}.Synced
	for _, change := range []string{"p60/f3001.py=other", "p60/f3000.css=other", "p2/new.py"} {
		write(t, top, change)
		now := partsOf(t, app)
		changed := newParts(before, now)
		if len(now) > 100 || len(changed) != 1 || synced(changed[0]) != strings.Contains(change, ".css") {
			t.Errorf("%s changes %v of %d parts", change, changed, len(now))
		}
		before = now
	}
}

// The cache is used for old files only, and notices a change that keeps the size and the time of a file.
func TestCache(t *testing.T) {
	app := project(t, 1100, "")
	cached := func() []string {
		dir, err := os.UserCacheDir()
		must(t, err)
		names, _ := filepath.Glob(filepath.Join(dir, "roboconf", "sources", "*"))
		return names
	}
	sources.SetTimePrecision(t, time.Hour)
	partsOf(t, app)
	if cached() != nil {
		t.Fatal("files that may change within their time stamp are cached")
	}
	sources.SetTimePrecision(t, 0)
	before := partsOf(t, app)
	text, err := os.ReadFile(cached()[0])
	must(t, err)
	other := strings.Repeat("0", 64)
	must(t, os.WriteFile(cached()[0], []byte(strings.Replace(string(text), before[0].SHA256, other, 1)), 0o600))
	if partsOf(t, app)[0].SHA256 != other {
		t.Error("an unchanged file is read again")
	}
	must(t, os.WriteFile(cached()[0], text, 0o600))

	name := filepath.Join(app, "../p0/f1.py")
	info, err := os.Stat(name)
	must(t, err)
	write(t, app, "../p0/f1.py=2")
	must(t, os.Chtimes(name, info.ModTime(), info.ModTime()))
	if now := partsOf(t, app); now[1].Name != "p0/f1.py" || now[1].SHA256 == before[1].SHA256 {
		t.Errorf("the change is missed: %s", now[1].Name)
	}
}

// BenchmarkUnchanged reads an application as a plan does, beside git status.
func BenchmarkUnchanged(b *testing.B) {
	for _, count := range []int{5_000, 50_000} {
		b.Run(fmt.Sprint(count, " files"), func(b *testing.B) { benchmarkUnchanged(b, count) })
	}
}

func benchmarkUnchanged(b *testing.B, count int) {
	app := project(b, count, "")
	top := filepath.Dir(app)
	git(b, top, "init", "-q")
	git(b, top, "add", ".")
	git(b, top, "-c", "user.name=Test", "-c", "user.email=test@example.org",
		"-c", "gc.auto=0", "commit", "-qm", "first")
	sources.SetTimePrecision(b, 0)

	read := func(b *testing.B) {
		_, err := template.Read(app)
		must(b, err)
	}

	read(b)

	b.Run("read", func(b *testing.B) {
		for b.Loop() {
			read(b)
		}
	})

	b.Run("git status", func(b *testing.B) {
		for b.Loop() {
			git(b, top, "status", "--porcelain")
		}
	})
}
