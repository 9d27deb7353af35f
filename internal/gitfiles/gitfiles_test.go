package gitfiles

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// write creates files. An entry is NAME, NAME=TEXT or NAME->TARGET.
func write(t testing.TB, dir string, entries ...string) {
	t.Helper()

	for _, entry := range entries {
		name, text, _ := strings.Cut(entry, "=")
		name, target, isLink := strings.Cut(name, "->")
		name = filepath.Join(dir, name)

		err := os.MkdirAll(filepath.Dir(name), 0o755)
		if isLink {
			err = errors.Join(err, os.Symlink(target, name))
		} else {
			err = errors.Join(err, os.WriteFile(name, []byte(text), 0o644))
		}

		if err != nil {
			t.Fatal(err)
		}
	}
}

func runGit(t testing.TB, dir string, args ...string) {
	t.Helper()

	if _, err := exec.LookPath("git"); err != nil {
		testenv.Missing(t, "git", err)
	}

	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)

	args = append([]string{"-c", "user.name=Test", "-c", "user.email=test@example.org"}, args...)
	if out, err := gitCommand(t.Context(), dir, args...).CombinedOutput(); err != nil {
		t.Fatalf("git %v: %v\n%s", args, err, out)
	}
}

func expect(t *testing.T, dir, want string) {
	t.Helper()
	names, err := List(t.Context(), dir)
	if got := strings.Join(names, " "); err != nil || got != want {
		t.Errorf("got  %s, %v\nwant %s", got, err, want)
	}
}

// withAndWithoutGit expects the same list from our patterns and from those of git.
func withAndWithoutGit(t *testing.T, want string, entries ...string) {
	t.Helper()
	dir := t.TempDir()
	write(t, dir, entries...)
	expect(t, dir, want)
	runGit(t, dir, "init", "-q")
	expect(t, dir, want)
}

func TestGitignore(t *testing.T) {
	withAndWithoutGit(t, ".env.example .gitignore LINK.md a/b/y.c doc/keep fa lib/.gitignore lib/x.log lib/z/top",
		".gitignore=\ufeff.env*\r\n!.env.example\r\n*.log  \r\nenv/\r\n/top\r\n# fa\r\na/**/x.c\r\ndoc/**\r\n"+
			"!doc/keep\r\n!env/keep\r\nf[!a-c]\r\ng[[:digit:]_-]\r\n\\#x\r\n[\r\n",
		".env", ".env.example", "dev.log", "env/keep", "env/python->/usr/bin/python3", "top", "a/x.c", "a/b/c/x.c",
		"a/b/y.c", "doc/keep", "doc/a/b", "fa", "fd", "g1", "g-", "#x", "LINK.md->README.md",
		"lib/.gitignore=!x.log\n/z/gen", "lib/x.log", "lib/y.log", "lib/z/gen/a", "lib/z/top")
}

func TestIgnoreFileAddsAndTakesAway(t *testing.T) {
	withAndWithoutGit(t, ".gitignore .rbcignore app.js cache/a/seed config/master.key dist/a/b.js docs/api.json",
		".gitignore=dist/*\n*.js\n*.key\ncache/\nnode_modules/",
		".rbcignore=!dist/\n*.map\n!app.js\n!master.key\n!cache/a/seed\ndocs/\n!docs/api.json",
		"app.js", "dist/a/b.js", "dist/a/b.map", "config/master.key", "cache/a/seed", "cache/a/other",
		"node_modules/x/app.js", "docs/a.md", "docs/api.json")
}

func TestInvalidPattern(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, ".rbcignore=a\n[b")
	if _, err := List(t.Context(), dir); err == nil || !strings.Contains(err.Error(), `.rbcignore:2: "[b" is not`) {
		t.Error(err)
	}
}

func TestTrackedFiles(t *testing.T) {
	dir := t.TempDir()
	outside := t.TempDir()
	write(t, outside, "a")
	write(t, dir, ".gitignore=*.lock", "yarn.lock", "other.lock", "deleted", "moved/a", "sub/.gitignore=*.o", "sub/a.o",
		"sub/b.o")
	runGit(t, filepath.Join(dir, "sub"), "init", "-q")
	runGit(t, filepath.Join(dir, "sub"), "add", "-f", "a.o")
	runGit(t, filepath.Join(dir, "sub"), "commit", "-qm", "first")
	runGit(t, dir, "init", "-q")
	runGit(t, dir, "add", "-f", "yarn.lock", "deleted", "moved", "sub")
	if err := errors.Join(os.Remove(dir+"/deleted"), os.RemoveAll(dir+"/moved")); err != nil {
		t.Fatal(err)
	}
	write(t, dir, "moved->"+outside, "nested/new.lock")
	runGit(t, filepath.Join(dir, "nested"), "init", "-q")
	expect(t, dir, ".gitignore moved nested/new.lock sub/.gitignore sub/a.o yarn.lock")

	files, err := Files(t.Context(), dir, "sub", "nested/new.lock", "yarn.lock")
	if err != nil || len(files) != 2 {
		t.Errorf("without three names: %v, %v", files, err)
	}
}

func TestFolderOfARepository(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, ".gitignore=*.log\n/work/", "web/a", "web/a.log", "logs/a.log", "work/p/.gitignore=b", "work/p/a",
		"work/p/b")
	runGit(t, dir, "init", "-q")
	expect(t, dir+"/web", "a")
	expect(t, dir+"/logs", "")
	expect(t, dir+"/work/p", ".gitignore a")
	t.Setenv("PATH", "")
	expect(t, dir, ".gitignore web/a")
}

func TestGitignoreAboveTheFolder(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, ".gitignore=.env\n*.map\n/apps/web/key\n/top\ndist/\nout/*",
		"apps/.gitignore=*.log\n!a.map", "roboconf/a",
		"apps/web/.env", "apps/web/key", "apps/web/top", "apps/web/a.log", "apps/web/a.map", "apps/web/b.map",
		"dist/b.map", "out/b.map")

	check := func(when, also string) {
		for folder, want := range map[string]string{"apps/web": "a.map top", "dist": "b.map", "out": "b.map"} {
			files, err := Query{Dir: filepath.Join(dir, folder), Also: also}.Files(t.Context())
			var names []string
			for _, f := range files {
				names = append(names, f.Name)
			}

			if got := strings.Join(names, " "); err != nil || got != want {
				t.Errorf("%s, %s has %s, %v; want %s", when, folder, got, err, want)
			}
		}
	}

	check("below an application", dir)
	check("beside an application", filepath.Join(dir, "roboconf"))
	runGit(t, dir, "init", "-q")
	check("with git", "")
	t.Setenv("PATH", "")
	check("in a repository without git", "")
}

func TestConfigurationStartsNoProgram(t *testing.T) {
	dir := t.TempDir()
	mark := filepath.Join(t.TempDir(), "started")
	write(t, dir, "a")
	runGit(t, dir, "init", "-q")
	runGit(t, dir, "add", "a")
	runGit(t, dir, "config", "core.fsmonitor", "touch "+mark)
	expect(t, dir, "a")
	if _, err := os.Stat(mark); err == nil {
		t.Error("git started the program of core.fsmonitor")
	}
}

func TestDamagedRepository(t *testing.T) {
	dir := t.TempDir()
	runGit(t, dir, "init", "-q")
	write(t, dir, ".git/index=damaged")
	if _, err := List(t.Context(), dir); err == nil || !strings.Contains(err.Error(), "git cannot list") {
		t.Error(err)
	}
}

// In a linked work tree and in a submodule, .git is a file that names the repository.
func TestDamagedRepositoryElsewhere(t *testing.T) {
	dir := t.TempDir()
	repository := filepath.Join(t.TempDir(), "repository")
	runGit(t, dir, "init", "-q", "--separate-git-dir", repository)
	write(t, dir, "a")
	write(t, repository, "index=damaged")
	if _, err := List(t.Context(), dir); err == nil || !strings.Contains(err.Error(), "git cannot list") {
		t.Error(err)
	}

	if err := os.RemoveAll(repository); err != nil { // as in a copy of the folder
		t.Fatal(err)
	}

	expect(t, dir, "a")
}

type sized struct {
	fs.FileInfo
	size int64
}

func (s sized) Size() int64 { return s.size }

func TestLimits(t *testing.T) {
	info, _ := fstest.MapFS{"a": {}}.Stat("a")
	files := []File{{Name: "web/index.js", Info: info}}
	for n := range MaxFiles {
		files = append(files, File{Name: "web/node_modules/" + strconv.Itoa(n%50) + "/" + strconv.Itoa(n), Info: info})
	}

	for want, files := range map[string][]File{
		"shop has more than 100000 files, and web/node_modules/ has 100000 of them": files,
		"shop has more than 2 GiB, and data/dump has 2048 MiB": {
			{Name: "a", Info: sized{info, 1}}, {Name: "data/dump", Info: sized{info, MaxBytes}},
		},
	} {
		if err := checkLimits("shop", files); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}

	if err := checkLimits("shop", files[1:]); err != nil {
		t.Error(err)
	}
}

func FuzzPattern(f *testing.F) {
	f.Add("a/**/b[!x]", "a/c/by")
	f.Add(`!**/**/\ `, "a/[*]")

	f.Fuzz(func(t *testing.T, line, name string) {
		if !fs.ValidPath(name) {
			return
		}

		if p, ok := parsePattern(line); ok && p.parts != nil {
			if p.matches(name, false) && !p.matches(name, true) {
				t.Errorf("%q matches the file %q, but not the folder", line, name)
			}
			patterns{p}.mayKeepBelow(name)
		}

		if !literalPattern(name).matches(name, false) {
			t.Errorf("%q does not match itself", name)
		}
	})
}

func TestIgnoreFileOfAnotherFolder(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, ".rbcignore=*.md\n/src/a\n/b\n**/c/d\n!src/dist/", "src/.gitignore=dist", "src/a", "src/b", "src/c/d",
		"src/x.md", "src/dist/e", "src/.a.swp")
	for also, want := range map[string]string{dir: ".gitignore b dist/e", dir + "/other": ".gitignore a b c/d x.md"} {
		files, err := Query{Dir: dir + "/src", Also: also}.Files(t.Context())
		var names []string
		for _, f := range files {
			names = append(names, f.Name)
		}

		if got := strings.Join(names, " "); err != nil || got != want {
			t.Errorf("with %s: %s, %v", also, got, err)
		}
	}
}
