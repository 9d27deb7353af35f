package stored

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/simulator/capacity"
	"github.com/roboconf/workbench/simulator/weak"
)

const (
	webRecipe = "build = web\ncommand = gunicorn app:app\n"
	database  = "instance of VM { name: db; instance of Db { name: db; } }\n"
)

var shop = map[string]string{
	"roboconf/descriptor/application.properties": "name = shop\nversion = 1\ndsl-id = roboconf-1.0\n" +
		"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
	"roboconf/graph/main.graph": "VM { installer: target; children: Web, Db; }\n" +
		"Web { installer: script; exports: port = 80; imports: Db.*; }\n" +
		"Db { installer: script; exports: ip, port = 5432; }\n",
	"roboconf/graph/Web/recipe.properties": webRecipe,
	"roboconf/graph/Db/recipe.properties":  "run = db\n",
	"roboconf/instances/main.instances":    "instance of VM { name: web; instance of Web { name: web; } }\n" + database,
	"web/app.py":                           "app = 1\n",
	".gitignore":                           "*.log\n",
}

// breakLines puts each declaration on a line of its own, as the language requires.
var breakLines = strings.NewReplacer("{ ", "{\n", "; ", ";\n", "} ", "}\n")

func writeFile(t *testing.T, dir, name, text string) {
	t.Helper()

	file := filepath.Join(dir, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}

	if err := os.WriteFile(file, []byte(breakLines.Replace(text)), 0o644); err != nil {
		t.Fatal(err)
	}
}

func open(t *testing.T, dir string) Project {
	t.Helper()

	p := Project{Dir: filepath.Join(dir, "roboconf")}
	p.Files = os.DirFS(p.Dir)
	p.Loaded = load.Dir(p.Files, load.Options{}, nil)

	var err error
	if p.Subject, err = weak.Read(p.Files, p.Loaded, weak.Options{}); err != nil {
		t.Fatal(err)
	}

	return p
}

// measuredShop returns the folder of a project that has a measurement.
func measuredShop(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range shop {
		writeFile(t, dir, name, text)
	}

	p := open(t, dir)
	d, err := p.Design(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	idle := capacity.Readings{"/web": {}, "/db": {}}
	loaded := capacity.Readings{"/web": {Cores: 0.5}, "/db": {Cores: 0.1}}
	if err := Write(p.Dir, capacity.Derive(d, capacity.Observation{Rate: 50, Idle: idle, Loaded: loaded})); err != nil {
		t.Fatal(err)
	}

	return dir
}

func TestOnlyChangedCodeOrSettingsMakeAServiceStale(t *testing.T) {
	const instances, recipe = "roboconf/instances/main.instances", "roboconf/graph/Web/recipe.properties"
	const graph = "roboconf/graph/main.graph"

	for _, c := range []struct {
		name, file, text string
		stale            []string
	}{
		{"replicas", instances, "instance of VM { name: web; count: 3; instance of Web { name: web; } }\n" + database, nil},
		{"CPU limit and comment", recipe, "# faster\n" + webRecipe + "option.nano-cpus = 500000000\n", nil},
		{"load balancing", graph, strings.Replace(shop[graph], "5432", "5432, load_balancing = tcp", 1), nil},
		{"document", "web/README.md", "Hello", nil},
		{"ignored file", "web/debug.log", "Hello", nil},
		{"code of no service", "tools/import.py", "pass", nil},
		{"code", "web/app.py", "app = 2\n", []string{"web"}},
		{"command", recipe, "build = web\ncommand = gunicorn -w 4 app:app\n", []string{"web"}},
		{"variable", "roboconf/.roboconf/lab.properties", "env.WEB_CONCURRENCY = 4\n", []string{"web"}},
		{"template", "roboconf/graph/Db/templates/db.conf", "fsync = off\n", []string{"db"}},
		{"export", instances, "instance of VM { name: web; instance of Web { name: web; port: 81; } }\n" + database, []string{"web"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := measuredShop(t)
			writeFile(t, dir, c.file, c.text)

			p := open(t, dir)
			m, err := Read(p.Files)
			if err != nil {
				t.Fatal(err)
			}

			prediction, err := p.Predict(t.Context(), m, capacity.Options{})
			if err != nil {
				t.Fatal(err)
			}

			var stale []string
			for _, s := range prediction.Services {
				if s.Knowledge != capacity.Measured {
					stale = append(stale, s.Name)
				}
			}

			if len(prediction.Services) != 2 || !slices.Equal(stale, c.stale) {
				t.Errorf("%v of %d services are stale, want %v", stale, len(prediction.Services), c.stale)
			}
		})
	}
}

func TestApplicationWithoutAMeasurement(t *testing.T) {
	if m, err := Read(os.DirFS(t.TempDir())); m != nil || err != nil {
		t.Errorf("got %v, %v", m, err)
	}
}
