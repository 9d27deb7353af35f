package template

import (
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/load"
)

func packagedApplication(source string) fstest.MapFS {
	fsys := fstest.MapFS{}
	for name, text := range map[string]string{
		"descriptor/application.properties": "name = a\nversion = 1\ngraph-entry-point = main.graph\n",
		"graph/main.graph": "Shop {\nextends: App;\n}\nTask {\nextends: Shop;\nfacets: job;\n}\n" +
			"Plain {\ninstaller: script;\n}\nHeir {\nextends: Plain;\n}\nPlay {\ninstaller: Tool;\n}\n",
		"graph/Shop/recipe.properties":             "source = " + source + "\npackages = python3\ntimeout.stop = 1s",
		"graph/Shop/scripts/start.sh":              "own start",
		"graph/Plain/scripts/start.sh":             "plain start",
		"graph/Heir/scripts/stop.sh":               "heir stop",
		"src/Procfile":                             "web: serve",
		"packages/app/package.properties":          "name = app\nversion = 1.0.0\n",
		"packages/app/graph/main.graph":            "App {\ninstaller: script;\n}\nfacet job {\n}\n",
		"packages/app/graph/App/recipe.properties": "run = serve \\\n  now\npackages = curl\ntimeout.stop = 9s\nuser = app",
		"packages/app/graph/App/scripts/start.sh":  "packaged start",
		"packages/app/graph/App/scripts/stop.sh":   "packaged stop",
		"packages/app/graph/job/recipe.properties": "job = true\n",
		"packages/app/installers/tool":             "#!/bin/sh",
		"packages/app/installers/tool.properties":  "packages = make",
		"packages.lock":                            "format 1\n",
	} {
		fsys[name] = &fstest.MapFile{Data: []byte(text)}
	}

	return fsys
}

// contents returns the texts of the recipes by "COMPONENT FILE".
func contents(t *testing.T, fsys fstest.MapFS, loaded *load.Result) map[string]string {
	t.Helper()

	list, err := Recipes(fsys, loaded)
	if err != nil {
		t.Fatal(err)
	}

	got := map[string]string{}
	for _, r := range list {
		for i, f := range r.Files {
			content, err := r.Open(fsys, i)
			if err != nil {
				t.Fatal(err)
			}
			text, _ := io.ReadAll(content)
			got[r.Component+" "+f.Name] = string(text)
		}
	}

	return got
}

func TestOverlays(t *testing.T) { // MOD-55, MOD-58
	fsys := packagedApplication("src")
	loaded := load.Dir(fsys, load.Options{}, nil)
	got := contents(t, fsys, loaded)
	for name, want := range map[string]string{
		"App scripts/start.sh":  "packaged start",
		"App files/Procfile":    "",
		"Task scripts/start.sh": "own start",
		"Task scripts/stop.sh":  "packaged stop",
		"Task files/Procfile":   "web: serve",
		"Heir scripts/stop.sh":  "heir stop",
		"Heir scripts/start.sh": "",
		"Play installers/tool":  "#!/bin/sh",
	} {
		if got[name] != want {
			t.Errorf("%s is %q, want %q", name, got[name], want)
		}
	}

	if text := got["Shop recipe.properties"]; !strings.Contains(text, "timeout.stop = 1s") ||
		strings.Contains(text, "9s") {
		t.Errorf("the merged settings are %q", text)
	}

	g := loaded.App.Graph
	if p := g.Policy("Shop"); p.Run != "serve now" || p.Packages != "curl python3" || p.Job {
		t.Errorf("Shop has %+v", p)
	}

	if p := g.Policy("Task"); p.Run != "" || !p.Job || p.User != "app" {
		t.Errorf("Task has %+v", p)
	}

	if p := g.Policy("Play"); p.Packages != "make" {
		t.Errorf("Play has %+v", p)
	}
}

func TestTheWholeFolderAsSourceLeavesTheModelOut(t *testing.T) {
	fsys := packagedApplication(".")
	got := slices.Sorted(maps.Keys(contents(t, fsys, load.Dir(fsys, load.Options{}, nil))))
	got = slices.DeleteFunc(got, func(name string) bool { return !strings.HasPrefix(name, "Shop files/") })
	if !slices.Equal(got, []string{"Shop files/src/Procfile"}) {
		t.Errorf("the source has %q", got)
	}
}

func TestCopyModelTakesPackagesAndSources(t *testing.T) {
	fsys := packagedApplication("src")
	from := t.TempDir()
	to := t.TempDir()

	fsys["notes/private.txt"] = &fstest.MapFile{}
	if err := os.CopyFS(from, fsys); err != nil {
		t.Fatal(err)
	}

	if err := CopyModel(t.Context(), from, to); err != nil {
		t.Fatal(err)
	}

	for name := range fsys {
		if _, err := os.Stat(to + "/" + name); (err == nil) == (name == "notes/private.txt") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
