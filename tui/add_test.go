package tui_test

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui"
)

// sourceTree returns a folder with a Procfile and no application.
func sourceTree(t testing.TB) string {
	t.Helper()

	dir := filepath.Join(t.TempDir(), "shop")
	if err := os.Mkdir(dir, 0o777); err != nil {
		t.Fatal(err)
	}

	for name, text := range map[string]string{
		"Procfile": "web: python3 app.py\nworker: python3 work.py\n", "app.py": "print(1)\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}

	return dir
}

// sitAtSource starts the program in a folder with a Procfile.
func sitAtSource(t testing.TB, w, h int, lang diag.Language) *driver {
	t.Helper()

	p := &driver{t: t, dir: sourceTree(t)}
	var err error
	p.ws, err = workspace.Open(p.dir)
	if err != nil {
		t.Fatal(err)
	}

	p.Driver = drive(t, w, h, tui.Config{
		Workspace: p.ws, Seed: 1, Getenv: getenv(), Language: lang, CreateEmpty: scaffold.CreateEmpty,
	}, &p.m)

	return p
}

// sitAtShop starts the program with an application that runs a Procfile.
func sitAtShop(t testing.TB, w, h int) *driver {
	t.Helper()
	p := sitAtSource(t, w, h, diag.English)
	p.Keys("ctrl+k", "C", "enter", "enter", "enter", "enter")
	p.See("added app")
	return p
}

// files returns the content of the folder.
func (p *driver) files() map[string]string {
	p.t.Helper()

	all := map[string]string{}
	err := fs.WalkDir(os.DirFS(p.dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all[name] = p.read(name)
		}
		return err
	})
	if err != nil {
		p.t.Fatal(err)
	}

	return all
}

func TestFromAProcfileToARun(t *testing.T) {
	for name, lang := range map[string]diag.Language{"en": diag.English, "fr": diag.French} {
		p := sitAtSource(t, 80, 24, lang)
		keep := func(screen string) {
			p.frame("add-" + screen + "-" + name)
			golden.Equal(t, fmt.Sprintf("screens/add-%s-%s.txt", screen, name), []byte(p.Screen()))
		}

		keep("source")
		p.Keys("ctrl+k", "C", "enter")
		p.See("haproxy", "mariadb")
		p.frame("add-list-" + name)
		p.Keys("enter", "up", "up", "up", "up")
		p.Type("2\n")
		keep("form")
		p.Keys("end", "enter")
		keep("summary")
		p.ClickOn("graph/main.graph")
		keep("file")
		p.Keys("enter")
		p.See("extends: App;") // the open file follows
		for _, problem := range p.ws.Snapshot().Problems {
			t.Errorf("%s: %s", problem.Place.File, problem.Message(diag.English))
		}

		p.Keys("f5")
		p.WaitRest()
		p.See("●8/8")
	}
}

func TestAProgramWithDependenciesBecomesAnImage(t *testing.T) {
	p := sitAtSource(t, 120, 40, diag.English)
	p.write("requirements.txt", "psycopg2-binary\n")
	p.Keys("ctrl+k", "C", "enter", "enter")
	p.See("Shop is built as an image", "psycopg2-binary suggests postgresql")
	p.Keys("up", "up", "up", "up", "up", "up", "up")
	p.Type("none\n")
	p.Keys("end", "enter", "enter")
	p.See("added app")
	if recipe := p.read("graph/ShopWeb/recipe.properties"); !strings.Contains(recipe, "build = .") ||
		strings.Contains(recipe, "DATABASE") {
		t.Errorf("the recipe is\n%s", recipe)
	}

	if script := p.copied("a"); !strings.Contains(script, "--needs none") {
		t.Errorf("the commands are\n%s", script)
	}
}

func TestEscapeAddsNothingAndUndoRemovesAll(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	before := p.files()
	p.command(">", "package")
	p.Type("redis\n")
	p.Keys("enter")
	p.See("Write these changes?", "redis 1.2.0 runs at /redis/server", "packages/base/")
	p.Keys("b", "enter", "esc")
	if !maps.Equal(before, p.files()) {
		t.Fatal("Esc has changed files")
	}

	p.Keys("ctrl+k", "C")
	p.Type("redis\n")
	p.Keys("enter", "enter")
	p.See("added redis")
	if script := p.copied("a"); !strings.Contains(script, "roboconf add redis -C ") {
		t.Errorf("the commands are\n%s", script)
	}

	p.Keys("ctrl+k", "u")
	p.See("undone: added redis")
	if !maps.Equal(before, p.files()) {
		t.Error("undo has left other files")
	}
}

func TestAddingKeepsUnsavedText(t *testing.T) {
	const file, comment = "graph/main.graph", "# typed before\n"
	p := sit(t, "lamp", 120, 40)
	p.Paste(comment)
	p.Keys("ctrl+k", "C")
	p.See("Save these files, then add a component?")
	p.Keys("esc")
	if strings.Contains(p.read(file), comment) || !strings.Contains(p.text(file), comment) {
		t.Fatal("Esc has saved or dropped the text")
	}

	p.Keys("ctrl+k", "C", "enter")
	p.Type("redis\n")
	p.Keys("enter", "enter")
	if text := p.read(file); !strings.HasPrefix(text, comment) || !strings.Contains(text, "RedisMachine") {
		t.Fatalf("the graph is\n%s", text)
	}

	p.Paste("# typed after\n")
	p.Keys("ctrl+k", "u")
	p.See("not undone: graph/main.graph has unsaved text")
}

func TestAddingRefusesFilesThatChangedMeanwhile(t *testing.T) {
	p := sit(t, "lamp", 120, 40)
	p.Keys("ctrl+k", "C")
	p.Type("redis\n")
	p.Keys("enter")
	p.write("graph/main.graph", p.read("graph/main.graph")+"# of another editor\n")

	before := p.files()
	p.Keys("enter")
	p.See("graph/main.graph was changed meanwhile")
	if !maps.Equal(before, p.files()) {
		t.Error("files were written")
	}
}

func TestWrongAnswersAreCorrectedInTheForm(t *testing.T) {
	p := sit(t, "lamp", 80, 24)
	p.Keys("ctrl+k", "C", "enter")
	p.See("the folder of your program")
	p.Type("nowhere\n")
	p.See("✗ nowhere", "there is no folder")

	source := sourceTree(t)
	p.Type(source + "\n")
	p.See("The component HAProxy is declared several times") // the sample has its own
	p.Keys("end", "up", "up", "up")
	p.Type("nginx\n")
	p.See("/Procfile: web, worker")
	p.Keys("up", "up", "up", "up")
	p.Type("many\n")
	p.See("✗ many", "the number of web processes is 1 or more")
	p.Type("3\n")
	p.Keys("enter", "enter")

	instances := p.read("instances/" + p.ws.Snapshot().Result.App.Descriptor.InstanceEntry)
	inPlace, _ := filepath.Rel(p.dir, source)
	if !strings.Contains(p.read("graph/Lamp/recipe.properties"), "source = "+inPlace) ||
		!strings.Contains(instances, "count: 3;") {
		t.Error("the answers were not used")
	}
}

func TestRunsFollowAnAddedComponent(t *testing.T) {
	p := sitInLab(t, 120, 40)
	p.Keys("f5", "l")
	reloads := p.lab.Reloads
	p.Keys("ctrl+k", "C")
	p.Type("redis\n")
	p.Keys("enter", "enter")
	if p.lab.Reloads == reloads {
		t.Errorf("the lab was not reloaded:\n%s", p.Screen())
	}

	s := sit(t, "lamp", 120, 40)
	s.Keys("f5")
	s.WaitRest()
	s.Keys("ctrl+k", "C")
	s.Type("redis\n")
	s.Keys("enter", "enter")
	s.WaitRest()
	s.See("●12/12")
}

func TestAnApplicationWithoutSoftwareSaysHowToAddSome(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "empty")
	if err := scaffold.CreateEmpty(dir); err != nil {
		t.Fatal(err)
	}

	p := sitAt(t, dir, 160, 50)
	p.See("there is no software yet; ^K C adds a component", "There is no software yet.")
	p.Keys("ctrl+k", "t", "i")
	p.See("c: show the components, ^K C: add one")
}
