package tui_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui/live"
)

const appGraph = "packages/app/graph/main.graph"

func TestPackagesStayOutOfTheListsOfFiles(t *testing.T) {
	p := sitAtShop(t, 160, 50)
	again := sitAt(t, p.dir, 160, 50)
	for _, p := range []*driver{p, again} {
		p.See("▸ packages")
		p.Miss("package.properties")
		p.Keys("ctrl+o")
		p.Type("main.graph")
		p.Miss(appGraph)
		p.Keys("esc", "ctrl+o")
		p.Type("packages/app")
		p.See(appGraph)
	}
}

func TestPackagesAreReadOnly(t *testing.T) {
	const refusal = "The package app is read-only."
	p := sitAtShop(t, 160, 50)
	before := p.files()
	p.goTo("graph/main.graph", "extends: App;")
	p.Keys("end", "left", "left", "f2")
	p.See("rename App: the package app declares it")
	p.Keys("f12")
	p.See("A program with a Procfile.", refusal)
	p.Type("x")
	p.Keys("ctrl+k", "d", "ctrl+k", "a", "ctrl+k", "s")

	p.Keys("ctrl+k", "f", "d")
	p.See("delete " + appGraph + ": only roboconf packages changes")
	p.Keys("r")
	p.Type("other.graph\n")
	p.See("only roboconf packages changes the files of the package app")
	if !maps.Equal(before, p.files()) || len(p.ws.Snapshot().Dirty) > 0 {
		t.Error("a package was changed")
	}

	p.write(appGraph, "# of an upgrade\n"+p.read(appGraph))
	p.See("# of an upgrade")
}

func TestAnImportWithoutProviderLeadsToItsPackage(t *testing.T) {
	const file = "graph/main.graph"
	p := sitAtShop(t, 160, 50)
	p.write(file, strings.Replace(p.read(file), "extends: App;", "extends: App;\n\timports: sql.*;", 1))
	p.See("to get it, run roboconf add sql; in the workbench, ^K C")
	p.Keys("ctrl+k", "C")
	p.Type("postgresql\n")
	p.Keys("enter", "enter")
	p.See("added postgresql", "No problems found.")
}

func TestLiveReloadFollowsTheSourceOfAnApplication(t *testing.T) {
	p := sitInLabAt(t, sitAtShop(t, 80, 24).dir, 160, 50)
	p.Keys("f5", "l")
	p.lab.Outdated = []string{"/shop-web/web"}
	p.write("app.py", "import os\n\nos.environ['prot']\n")
	p.See("applied 1 step")

	p.lab.During = func() {
		p.lab.Alter = func(v *live.View) {
			for i := range v.Statuses {
				if s := &v.Statuses[i]; s.Path == "/shop-web/web" {
					crashed(lifecycle.Cause{Output: `File "/srv/web/files/app.py", line 3`})(s)
				}
			}
		}
	}
	p.write("app.py", "import os\n\nos.environ['prot']\n\n")
	p.Keys("f8")
	p.Type("# ")
	p.See("# os.environ['prot']")
}
