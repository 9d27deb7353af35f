package build

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/managerd/template"
)

// jobFixture has the job migrate with some mounts, and a service that mounts the whole project.
func jobFixture(t *testing.T, job string) *fixture {
	return newFixture(t, texts{
		"migrate": "image = a\njob = true\n" + job,
		"web":     "image = a\nworkdir = /app\nvolumes = .:/app",
	}, texts{
		".gitignore": "dist/\nprivate/\n*.pyc\n", "app.py": "a", "sql/001.sql": "a", "migrations/001.sql": "a",
		"schema.sql": "a", "shop.db": "a", "dist/a.js": "a", "private/a.csv": "a", "reset.sh": "rails db:reset",
	})
}

func (f *fixture) save(name, text string) string {
	f.t.Helper()

	file := filepath.Join(f.Project, name)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		f.t.Fatal(err)
	}

	return file
}

func mountsOf(l template.Lock, component string) string {
	return l.Components[component].Properties[template.MountsKey]
}

func TestWhichMountedFilesRunAJobAgain(t *testing.T) {
	for _, c := range []struct {
		recipe, file string
		byUp, bySave bool
	}{
		{"volumes = ./migrations:/m:ro", "migrations/002.sql", true, true},
		{"volumes = ./sql:/flyway/sql", "sql/002.sql", true, true},
		{"volumes = ./sql:/s:ro", "sql/001.sql", true, true},
		{"volumes = ./sql:/s:ro", "sql/rows.csv", true, true},
		{"volumes = ./private:/p:ro", "private/a.csv", true, true},
		{"volumes = ./schema.sql:/schema.sql", "schema.sql", true, true},
		{"volumes = .:/app\nworkdir = /app", "migrations/002.sql", true, true},
		{"volumes = .:/app\nworkdir = /app", "app.py", true, false},
		{"volumes = .:/app\nworkdir = /app", "app.pyc", false, false},
		{"volumes = .:/app\nworkdir = /app", "shop.db", false, false},
		{"volumes = .:/app\nworkdir = /app", "README.md", false, false},
		{"volumes = .:/app\nworkdir = /app\ncommand = sh reset.sh", "migrations/002.sql", false, false},
		{"volumes = ./shop.db:/shop.db", "shop.db", false, false},
		{"volumes = ./sql:/s:ro", "app.py", false, false},
		{"volumes = ./dist:/out", "dist/a.js", false, true}, // unless the job has written it
	} {
		f := jobFixture(t, c.recipe)
		before := f.lock()

		file := f.save(c.file, "changed")
		after := f.lock()

		byUp := mountsOf(before, "migrate") != mountsOf(after, "migrate")
		effect := Routes(f.Request)[0].Of(file)
		if bySave := effect.Migrate || effect.Rebuild; byUp != c.byUp || bySave != c.bySave {
			t.Errorf("with %q, a change of %s runs the job with up: %t, with a save: %t",
				c.recipe, c.file, byUp, bySave)
		}

		same(t, "the service", after.Components["web"], before.Components["web"])
	}
}

func TestThePlanNamesAJobThatIgnoresItsMountedFiles(t *testing.T) {
	notes := jobFixture(t, "volumes = .:/app\nworkdir = /app\ncommand = sh reset.sh").lock().Notes

	const want = "! migrate therefore does not run again when its mounted files change; run it with roboconf do restart"
	if !slices.Contains(notes, want) {
		t.Errorf("the notes are %q, want %q among them", notes, want)
	}
}

func TestAnUnchangedSaveRunsNoJob(t *testing.T) {
	f := jobFixture(t, "volumes = ./sql:/s:ro")
	before := f.lock()

	later := time.Now().Add(time.Hour)
	if err := os.Chtimes(f.save("sql/001.sql", "a"), later, later); err != nil {
		t.Fatal(err)
	}

	same(t, "the lock", f.lock(), before)
}

// withEarlierLock gives a fixture the lock that a version without digests wrote at some time.
func withEarlierLock(t *testing.T, written time.Time) *fixture {
	f := jobFixture(t, "volumes = ./sql:/s:ro")
	lock := f.lock()
	delete(lock.Components["migrate"].Properties, template.MountsKey)

	f.Previous = filepath.Join(t.TempDir(), "lock.json")
	if err := Write(f.Previous, lock); err != nil {
		t.Fatal(err)
	}

	if err := os.Chtimes(f.Previous, written, written); err != nil {
		t.Fatal(err)
	}

	return f
}

func TestAnUpgradeOfTheProgramRunsNoJob(t *testing.T) {
	f := withEarlierLock(t, time.Now().Add(time.Hour))
	for range 2 {
		lock := f.lock()
		same(t, "the digest of unchanged files", mountsOf(lock, "migrate"), "")

		if err := Write(f.Previous, lock); err != nil {
			t.Fatal(err)
		}
	}

	f.save("sql/002.sql", "a")
	if mountsOf(f.lock(), "migrate") == "" {
		t.Error("a migration that was added after the upgrade does not run")
	}

	if mountsOf(withEarlierLock(t, time.Now().Add(-time.Hour)).lock(), "migrate") == "" {
		t.Error("a migration that was added before the upgrade does not run")
	}
}
