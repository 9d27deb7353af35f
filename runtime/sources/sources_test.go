//go:build unix

package sources_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/sources"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// write creates files. An entry is NAME, NAME=TEXT or NAME->TARGET.
func write(t testing.TB, dir string, entries ...string) {
	t.Helper()

	for _, entry := range entries {
		name, text, _ := strings.Cut(entry, "=")
		name, target, isLink := strings.Cut(name, "->")
		name = filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(name), 0o755))

		if isLink {
			must(t, os.Symlink(target, name))
		} else {
			must(t, os.WriteFile(name, []byte(text), 0o644))
		}
	}
}

// writeModel creates an application whose component Web has some settings.
func writeModel(t testing.TB, dir, settings string) string {
	t.Helper()
	write(t, dir, "descriptor/application.properties=name = shop\nversion = 1.0\ndsl-id = roboconf-1.0\n"+
		"graph-entry-point = main.graph\n",
		"graph/main.graph=VM {\n\tinstaller: target;\n\tchildren: Web;\n}\n\nWeb {\n\tinstaller: script;\n}\n",
		"graph/VM/target.properties=id = a\nname = a\nhandler = docker\n",
		"graph/Web/recipe.properties=run = sleep 1\n"+settings+"\n")
	return dir
}

func git(t testing.TB, dir string, args ...string) {
	t.Helper()

	if _, err := exec.LookPath("git"); err != nil {
		testenv.Missing(t, "git", err)
	}

	cmd := exec.CommandContext(t.Context(), "git", append([]string{"-C", dir}, args...)...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("git %v: %v\n%s", args, err, out)
	}
}

// tree returns the names of the files below a folder, with the targets of links and unusual modes.
func tree(t *testing.T, dir string) (names []string) {
	t.Helper()

	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}

		info, err := d.Info()
		if target, err := os.Readlink(filepath.Join(dir, name)); err == nil {
			name += "->" + target
		} else if info != nil && info.Mode().Perm() != 0o644 {
			name += fmt.Sprintf(":%o", info.Mode().Perm())
		}

		names = append(names, name)
		return err
	}))

	return names
}

// deliver returns the folder files/ that an agent writes for an application.
func deliver(t *testing.T, app string) string {
	t.Helper()

	read, err := template.Read(app)
	must(t, err)
	r := read.Recipes[0]
	dir := filepath.Join(t.TempDir(), "instance")

	at := map[string]int{}
	for i, f := range r.Files {
		at[f.SHA256] = i
	}

	must(t, files.Write(dir, r.Files, 0, func(digest string) (io.ReadCloser, error) {
		return r.Open(os.DirFS(app), at[digest])
	}))

	return filepath.Join(dir, "files")
}

// copies returns the copy of an application that a manager stores, and the one of a push.
func copies(t *testing.T, app string) []string {
	t.Helper()

	store, err := template.Open(t.TempDir())
	must(t, err)
	stored, err := store.Load(t.Context(), app, template.Loading{})
	must(t, err)
	pushed := t.TempDir()
	must(t, template.CopyModel(t.Context(), app, pushed))

	return []string{stored.Dir, pushed}
}

// findings returns the findings about sources.
func findings(t *testing.T, app string) (found []diag.Problem) {
	t.Helper()
	fsys := os.DirFS(app)
	o := check.Options{Disk: sources.Disk{Context: t.Context(), Dir: app}}
	return slices.DeleteFunc(check.With(load.Dir(fsys, load.Options{}, nil), fsys, o), func(p diag.Problem) bool {
		return p.Code == diag.XNeverInstantiated
	})
}

// expectFindings expects one finding for each text, which is a part of its code and message.
func expectFindings(t *testing.T, app string, texts ...string) []diag.Problem {
	t.Helper()

	found := findings(t, app)
	var got []string
	for _, p := range found {
		got = append(got, string(p.Code)+" "+p.Message(diag.English))
	}

	if !slices.EqualFunc(got, texts, strings.Contains) {
		t.Fatalf("the findings are\n%s\nnot\n%s", strings.Join(got, "\n"), strings.Join(texts, "\n"))
	}

	return found
}

// A4, A5, A11: wherever the model is, machines and copies get all files of the project, and no ignored one.
func TestTheSourceIsWhatGitSees(t *testing.T) {
	for _, layout := range []struct{ model, project, settings string }{
		{".", ".", "source = .\nsource.files = git"},
		{".", "src", "source = src\nsource.files = git"},
		{"roboconf", ".", "source = .."},
		{"model", "project", "source = ../project"},
	} {
		t.Run(layout.model+" "+layout.project, func(t *testing.T) {
			top := t.TempDir()
			app := writeModel(t, filepath.Join(top, layout.model), layout.settings)
			project := filepath.Join(top, layout.project)
			write(t, app, ".rbcignore=*.md\n!README.md", "commands/note.commands=write a into output/note.txt\n")
			write(t, top, ".gitignore=.env*\n*.log\n*.lock\nenv/\ntmp/", ".env=secret")

			write(t, project, ".env.local=secret", "dev.log=secret", "env/python->/usr/bin/python3", "tmp/x=secret",
				"packages/ui/.env=secret", "NOTES.md=secret", ".app.py.swp=secret", "README.md", "yarn.lock", "app.py",
				"main.py->app.py", "key", "bin/run", "packages/ui/mod.py", "output/report.py", "installers/setup.sh",
				"commands/import.py", "graph/schema.py", "probes/ready.py", "data/road.graph")

			must(t, errors.Join(syscall.Mkfifo(project+"/tmp/socket", 0o600), os.Chmod(project+"/key", 0o600),
				os.Chmod(project+"/bin/run", 0o775)))
			git(t, top, "init", "-q")
			git(t, project, "add", "-f", "yarn.lock", "output")
			write(t, app, "output/mail/1.eml=secret")

			for _, dir := range append(copies(t, app), app) {
				got := slices.DeleteFunc(tree(t, deliver(t, dir)), func(name string) bool {
					return strings.HasSuffix(name, "ignore")
				})
				const want = "README.md app.py bin/run:755 commands/import.py data/road.graph graph/schema.py " +
					"installers/setup.sh key:600 main.py->app.py output/report.py packages/ui/mod.py probes/ready.py yarn.lock"
				if strings.Join(got, " ") != want {
					t.Errorf("from %s machines get\n%s\nnot\n%s", dir, strings.Join(got, " "), want)
				}

				expectFindings(t, dir)

				for _, name := range tree(t, dir) {
					name, _, _ = strings.Cut(name, ":")
					if dir == app {
						break
					} else if text, _ := os.ReadFile(filepath.Join(dir, name)); strings.Contains(string(text),
						"secret") {
						t.Errorf("the copy %s has %s", dir, name)
					}
				}
			}
		})
	}
}

// Without the line, an application keeps its meaning, and check tells what it sends and what it leaves out.
func TestPlainSourceGetsFindingsWithAFix(t *testing.T) {
	app := writeModel(t, t.TempDir(), "source = .")
	write(t, app, ".gitignore=dist/\n.env", "dist/a.js", ".env", "app.py", "packages/ui/mod.py")
	if got := strings.Join(tree(t, deliver(t, app)), " "); got != ".env .gitignore app.py dist/a.js" {
		t.Errorf("machines get %s", got)
	}

	found := expectFindings(t, app,
		"X_SOURCE_DROPPED Machines do not get files in folders that models use (1), such as packages/ui/",
		"X_SOURCE_IGNORED Machines get files that git ignores (2), such as .env.")
	edit := found[1].Fixes[0].Edits[0]
	text, err := os.ReadFile(filepath.Join(app, edit.Place.File))
	must(t, err)

	at := edit.Place.Span.Start
	write(t, app, edit.Place.File+"="+string(text[:at])+edit.With+string(text[at:]), ".rbcignore=!dist/")
	expectFindings(t, app)

	got := strings.Join(tree(t, deliver(t, app)), " ")
	if got != ".gitignore .rbcignore app.py dist/a.js packages/ui/mod.py" {
		t.Errorf("after the fix machines get %s", got)
	}
}

// A11: check reports what a deployment refuses.
func TestRefusedSources(t *testing.T) {
	for _, tt := range []struct {
		settings string
		entries  []string
		size     int64 // of a file data/dump
		finding  string
	}{
		{"source = ..", []string{"a->../b"}, 0, "X_SOURCE_LINK The link ../a leads to ../b"},
		{"source = ..", []string{"a->/x"}, 0, "X_SOURCE_LINK The link ../a leads to /x"},
		{"source = ..", []string{"d/up->..", "a->d/up/.."}, 0, "X_SOURCE_LINK The link ../a leads to d/up/.."},
		{"source = ..", []string{"a\nb"}, 0, `X_RECIPE_FILE_NAME ../a\nb`},
		{"source = ..", []string{".rbcignore=[a"}, 0, "is not a valid pattern"},
		{"source = ..", nil, 2<<30 + 1, "more than 2 GiB, and data/dump has 2048 MiB"},
		{"source = ../missing", nil, 0, "X_SOURCE_FOLDER"},
		{"source = data", nil, 65 << 20, "X_TOO_LARGE"},
	} {
		top := t.TempDir()
		app := writeModel(t, filepath.Join(top, "roboconf"), tt.settings)
		write(t, top, tt.entries...)
		if tt.size > 0 {
			dir := map[bool]string{true: top, false: app}[tt.settings == "source = .."]
			write(t, dir, "data/dump")
			must(t, os.Truncate(filepath.Join(dir, "data/dump"), tt.size))
		}

		expectFindings(t, app, tt.finding)
		if _, err := template.Read(app); err == nil {
			t.Errorf("%s: it is not refused", tt.finding)
		}
	}
}

func TestConsent(t *testing.T) {
	top := t.TempDir()
	write(t, top, "shop/.git/HEAD", "shop/web/a", "shop/model/link->../../other", "other/a",
		"plain/roboconf/a", "plain/model/a")
	for reference, needs := range map[string]bool{
		"shop/model ..": false, "shop/model ../web": false, "plain/roboconf ..": false,
		"shop/model ../../other": true, "shop/model link": true, "shop/model ../..": true, "plain/model ..": true,
	} {
		app, source, _ := strings.Cut(reference, " ")
		if uses := sources.Uses(filepath.Join(top, app), []string{source}); len(uses) > 0 != needs {
			t.Errorf("%s: %v", reference, uses)
		}
	}

	app := writeModel(t, filepath.Join(top, "plain/model"), "source = ../../other")
	if sources.CheckConfined(app) == nil {
		t.Error("uploaded files may read a folder of the host")
	}

	for _, dir := range copies(t, app) {
		if uses := sources.Uses(dir, []string{"../../other"}); uses != nil || sources.CheckConfined(dir) != nil {
			t.Errorf("a copy reads %v: %v", uses, sources.CheckConfined(dir))
		}
	}
}

// The first format of stored sources.
func TestStoredFormat(t *testing.T) {
	const digest = "6b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b"
	const index = `.rbcsource/index.json={"format":1,"sources":{"..":[` +
		`{"name":"a","mode":"0600","size":1,"sha256":"` + digest + `"}]}}`

	app := writeModel(t, t.TempDir(), "source = ..")
	write(t, app, index, ".rbcsource/"+digest+"=1")
	if got := tree(t, deliver(t, app)); !slices.Equal(got, []string{"a:600"}) {
		t.Errorf("machines get %s", got)
	}

	for damage, want := range map[string]string{
		strings.Replace(index, `"format":1`, `"format":2`, 1): "newer version",
		strings.Replace(index, digest, "../../x", 1):          "damaged",
		".rbcsource/" + digest + "=2":                         "changed",
	} {
		write(t, app, index, damage)
		if err := template.Copy(t.Context(), app, t.TempDir()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", damage, err)
		}
	}
}

// A4: a growing log causes no reload, and neither does a socket in an ignored folder.
func TestScope(t *testing.T) {
	top, err := filepath.EvalSymlinks(t.TempDir())
	must(t, err)
	app := writeModel(t, filepath.Join(top, "roboconf"), "source = ..")
	write(t, top, ".gitignore=*.log\ntmp/", "dev.log", "tmp/a", "app.py", ".config/a")
	must(t, os.Mkdir(filepath.Join(top, "empty"), 0o755))

	scope, ok := sources.ScopeOf(t.Context(), app)
	if want := []string{top, top + "/.config", top + "/empty"}; !ok || !slices.Equal(scope.Folders(), want) {
		t.Fatalf("it watches %v", scope.Folders())
	}

	write(t, top, "new.log", "new.py", "new/a", "tmp/b", ".new.py.swp")

	for name, counts := range map[string]bool{
		"app.py": true, ".config/a": true, "new.py": true, "new": true, ".rbcignore": true,
		"dev.log": false, "new.log": false, "tmp": false, "tmp/b": false, ".new.py.swp": false, "roboconf/graph": false,
	} {
		if scope.InSource(filepath.Join(top, name), true) != counts {
			t.Errorf("%s: want %t", name, counts)
		}
	}

	if !scope.InModel(app+"/graph/main.graph", false) || scope.InModel(app+"/dev.log", false) {
		t.Error("the model is not told from other files")
	}
}
