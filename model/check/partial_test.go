package check_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// inheriting returns an application whose instance /vm/db has some lines, and an environment with others.
func inheriting(instance, environment string) fstest.MapFS {
	files := project(`facet Tuned {
	exports: level = 1;
}
VM {
	installer: target;
	children: Pg, Api;
}
Store {
	installer: logger;
	facets: Tuned;
	exports: ip, port = 7100, label = a;
}
Pg {
	extends: Store;
}
Api {
	installer: logger;
	imports: Store.port, Store.level;
}
`, "instance of VM {\nname: vm;\ninstance of Pg {\nname: db;\n"+instance+"\n}\n}\n")

	files[".roboconf/targets/t.properties"] = &fstest.MapFile{Data: []byte("handler = local\n")}
	files[".roboconf/environments/e.properties"] = &fstest.MapFile{Data: []byte("target = t\n" + environment)}
	return files
}

// MOD-111: a name that does not reach the recipes and all importers is a warning, in instances and in environments.
func TestPartialOverrides(t *testing.T) {
	for names, want := range map[string]string{
		"Pg.port":              "Store.port",
		"Store.port":           "Pg.port",
		"Tuned.level":          "Pg.level Store.level",
		"port":                 "",
		"level":                "",
		"Pg.label":             "",
		"Pg.port Store.port":   "",
		"port Store.port":      "",
		"Pg.level Store.level": "",
	} {
		var instance, environment string
		for n, name := range strings.Fields(names) {
			instance += fmt.Sprintf("%s: 9%d;\n", name, n)
			environment += fmt.Sprintf("export./vm/db.%s = 9%d\n", name, n)
		}

		for _, files := range []fstest.MapFS{inheriting(instance, ""), inheriting("", environment)} {
			_, found := check.Dir(files, load.Options{})
			if want != "" {
				var got []string
				for _, d := range find(t, found, diag.XPartialOverride).Details[2:] {
					got = append(got, d.Text)
				}

				if strings.Join(got, " ") != want {
					t.Errorf("%s leaves out %q, want %s", names, got, want)
				}

				_, found = check.Dir(fixed(t, files, found, diag.XPartialOverride), load.Options{})
			}

			same(t, found, "X_PARTIAL", nil)
			same(t, found, "X_ENVIRONMENT", nil)
		}
	}
}

// A local name in an environment wins over all names in the instances, and a full name there wins over it.
func TestLocalNameInAnEnvironment(t *testing.T) {
	result, _ := check.Dir(inheriting("Store.port: 1;\nPg.port: 2;", ""), load.Options{})
	app, unknown := result.App.WithValues(map[string]string{
		"/vm/db.port": "7999", "/vm/db.level": "9", "/vm/db.Tuned.level": "8", "/vm/db.prot": "1",
	})
	got := fmt.Sprint(unknown)
	for _, v := range model.EffectiveExports(app.Graph, "/vm/db", app.Instances[0].Children[0], "") {
		if strings.HasSuffix(v.Name, ".port") || strings.HasSuffix(v.Name, ".level") {
			got += " " + v.Name + "=" + v.Value.Text
		}
	}

	if want := "[/vm/db.prot] Pg.level=9 Pg.port=7999 Store.level=9 Store.port=7999 Tuned.level=8"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
