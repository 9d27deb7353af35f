package compose

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/decl"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
)

func TestTheShopBecomesAnApplication(t *testing.T) {
	app, err := ReadFrom(t.Context(), Source{Files: []string{"testdata/shop/compose.yaml"}}, "")
	if err != nil {
		t.Fatal(err)
	}

	var b strings.Builder
	for _, f := range app.Files {
		fmt.Fprintf(&b, "-- %s --\n%s", f.Name, f.Text)
	}

	golden.Equal(t, "shop.golden", []byte(b.String()))
	if found := findings(app); len(found) > 0 {
		t.Errorf("findings: %v", found)
	}
}

// findings returns the findings of the checker for an application.
func findings(app *Application) []diag.Problem {
	fsys := fstest.MapFS{}
	for _, f := range app.Files {
		fsys[f.Name] = &fstest.MapFile{Data: []byte(f.Text)}
	}

	_, found := check.Dir(fsys, load.Options{Options: decl.Options{Strict: true}})
	return found
}

// read converts the text of a Compose file.
func read(t *testing.T, text string) (*Application, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "compose.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return ReadFrom(t.Context(), Source{Files: []string{file}}, "demo")
}

func (a *Application) text(name string) string {
	for _, f := range a.Files {
		if f.Name == name {
			return f.Text
		}
	}
	return ""
}

func TestNamesAreFitAndDifferent(t *testing.T) {
	app, err := read(t, "services:\n  web-app: {image: x}\n  web_app: {image: x}\n  2nd.try: {image: x, scale: 0}\n")
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range []string{
		"\nWebApp {", "\nWebApp2 {", "\nS2ndTry {", "\nWebAppMachine {", "\nWebApp2Machine {",
	} {
		if !strings.Contains(app.text("graph/main.graph"), name) {
			t.Errorf("no %q in\n%s", name, app.text("graph/main.graph"))
		}
	}

	if strings.Contains(app.text("instances/main.instances"), "S2ndTry") {
		t.Error("a service without copies has an instance")
	}

	if found := findings(app); diag.Has(found, diag.Warning) {
		t.Errorf("findings: %v", found)
	}
}

func TestKeywordsAndSimilarNamesAsServices(t *testing.T) {
	for _, name := range strings.Fields(`import Import IMPORT facet instance instanceof instance-of of external optional children
		exports imports installer extends facets name count channels random target script ip port container a.b w1 . .. -`) {
		app, err := read(t, fmt.Sprintf("services: {%q: {image: x, expose: [80]}, a-b: {image: x}, "+
			"w: {image: x, scale: 2, depends_on: [%[1]q]}}", name))
		if err != nil {
			t.Fatal(err)
		}

		if found := findings(app); len(found) > 0 {
			t.Errorf("%s: %v", name, found)
		}
	}
}

func TestTargetIDsAreValid(t *testing.T) {
	for _, name := range []string{"c app", "café", "_shop", strings.Repeat("long ", 20) + "name"} {
		app, err := Read(t.Context(), "testdata/shop/compose.yaml", name)
		if err != nil {
			t.Fatal(err)
		}

		if id := properties.Parse(app.text("graph/Container/target.properties")).Value("id"); !model.IsTargetID(id) {
			t.Errorf("%s: the id is %q", name, id)
		}
	}
}

func TestWhatCannotBeReadIsSaid(t *testing.T) {
	for name, text := range map[string]string{
		"no service":  "name: x\n",
		"no YAML":     "services: [\n",
		"not Compose": "services:\n  a: {imagee: x}\n",
		"a circle":    "services:\n  a: {image: x, depends_on: [b]}\n  b: {image: x, depends_on: [a]}\n",
		"nobody":      "services:\n  a: {image: x, depends_on: [b]}\n",
	} {
		if app, err := read(t, text); err == nil {
			t.Errorf("%s: %v", name, app.Files)
		}
	}

	if _, err := ReadFrom(t.Context(), Source{Files: []string{"testdata/none.yaml"}}, ""); err == nil ||
		!strings.Contains(err.Error(), "read testdata/none.yaml") {
		t.Errorf("a file that is not there: %v", err)
	}

	if _, err := ReadFrom(t.Context(), Source{Files: []string{"testdata"}}, ""); err == nil {
		t.Error("a folder was read")
	}
}

// Every file that Compose accepts becomes an application without severe findings.
func FuzzRead(f *testing.F) {
	shop, err := os.ReadFile("testdata/shop/compose.yaml")
	if err != nil {
		f.Fatal(err)
	}

	f.Add(string(shop))
	f.Add("services:\n  a: {image: 'x', environment: {B: 'http://a.b:80'}}\n")
	f.Add("services:\n  '0': {image: x, ports: ['1-3:1-3/udp']}\n")
	f.Add("services:\n  a: {build: '${D:-.}', ports: ['${P}:80'], volumes: ['${PWD}/x:/y:ro', '$V'], command: 'a $$b'}\n")

	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "include") || strings.Contains(text, "extends") || strings.Contains(text, "_file") {
			return // they would read other files of this machine
		}

		app, err := read(t, text)
		if err != nil {
			return
		}

		if found := findings(app); diag.Has(found, diag.Severe) {
			t.Errorf("%v\n%v", found, app.Files)
		}
	})
}
