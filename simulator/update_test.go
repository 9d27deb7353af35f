package simulator

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestUpdateRestartsOnlyWhatCannotApplyIt(t *testing.T) {
	for _, c := range []struct {
		settings, file string
		restarts       bool
	}{
		{"run = serve", "files/a", true},
		{"run = serve\nreload = HUP", "files/a", false},
		{"run = serve", "scripts/update.sh", false},
		{"run = serve", "roboconf-templates/default.template", false},
		{"", "scripts/start.sh", false},
		{"image = web", "files/a", false},
		{"image = web", "templates/a", true},
		{"image = web\nenv.PORT = {{Data_0_port}}", "files/a", false},
		{"image = web\nenv.HOSTS = {{Data_0_ip}},{{Data_1_ip}}", "files/a", true},
	} {
		files := fstest.MapFS{}
		for name, text := range map[string]string{
			"descriptor/application.properties": "name = a\ngraph-entry-point = a.graph\ninstance-entry-point = a.instances",
			"graph/a.graph": "VM {\ninstaller: target;\nchildren: Data, Web;\n}\n" +
				"Data {\ninstaller: script;\nexports: ip, port = 1;\n}\nWeb {\ninstaller: script;\nimports: Data.*;\n}\n",
			"instances/a.instances": "instance of VM {\nname: d;\ncount: 2;\ninstance of Data {\nname: it;\n}\n}\n" +
				"instance of VM {\nname: w;\ninstance of Web {\nname: it;\n}\n}\n",
			"graph/Web/recipe.properties": c.settings, "graph/Web/" + c.file: "",
		} {
			files[name] = &fstest.MapFile{Data: []byte(text)}
		}

		w := New(load.Dir(files, load.Options{}, nil).App, Options{Seed: 1})
		w.Do(manager.DeployAndStart{})
		w.Settle(time.Hour)
		w.Do(manager.Request{Path: "/d1/it", State: lifecycle.DeployedStopped})

		away := false
		serves := false
		for !w.AtRest() && w.Step() {
			for _, p := range w.Changes(nil) {
				if strings.HasPrefix(p.Path, "/w/") {
					away = away || !p.Serving
					serves = p.Serving
				}
			}
		}

		if away != c.restarts || !serves || w.Broken() != nil {
			t.Errorf("%+v: was away: %t, serves: %t, %v", c, away, serves, w.Broken())
		}
	}
}
