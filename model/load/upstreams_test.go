package load_test

import (
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/load"
)

// Projects commit this file, so its first form must stay readable.
func TestUpstreamsOfTheFirstFormatAreRead(t *testing.T) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"descriptor/application.properties": "application-name = shop\ngraph-entry-point = main.graph\n",
		"descriptor/application.upstreams":  "# Written by roboconf init.\nGateway = web, API\n",
		"graph/main.graph":                  "VM {\ninstaller: target;\nchildren: Gateway;\n}\nGateway {\ninstaller: script;\n}\n",
		"graph/Gateway/recipe.properties":   "image = nginx:alpine\n",
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}

	app := load.Dir(files, load.Options{}, nil).App

	if got, want := app.Traits["Gateway"].Hosts, "api web"; got != want {
		t.Errorf("the gateway calls %q, want %q", got, want)
	}
}
