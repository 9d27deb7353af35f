package recipe_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/load"
)

// In each text, | is the cursor.
func TestServices(t *testing.T) {
	const settings, config = "graph/Balancer/recipe.properties", "graph/Balancer/templates/a.conf"
	for _, c := range []struct{ file, text, offered, hover string }{
		{settings, "ru|n", "run", "foreground"},
		{settings, "reload = H|UP", "HUP", "signal"},
		{settings, "run = a \\\n $po|rt", "port", "8000"},
		{settings, "ready = exec test -d $ROBOCONF_DA|TA_DIR", "ROBOCONF_DATA_DIR", "empties"},
		{config, "{{#Ser|ver}}{{/Server}}", "Server", "repeated"},
		{config, "{{#Server}}{{clean|Path}}{{/Server}}", "cleanPath", "one word"},
		{config, "{{Server.i|p}}", "Server.ip", "import `Server`"},
	} {
		fsys := fstest.MapFS{c.file: {Data: []byte(strings.Replace(c.text, "|", "", 1))}}
		for name, text := range shop {
			fsys[name] = &fstest.MapFile{Data: []byte(text)}
		}

		snap := langquery.Snapshot{Result: load.Dir(fsys, load.Options{}, nil), FS: fsys}
		lang := assist.Of(c.file)
		at := strings.Index(c.text, "|")
		items := lang.Complete(snap, c.file, at).Items
		if !slices.ContainsFunc(items, func(i langquery.Item) bool { return i.Label == c.offered }) {
			t.Errorf("%s: %s is not offered", c.text, c.offered)
		}

		if h, _ := lang.Hover(snap, c.file, at); !strings.Contains(h.Markdown, c.hover) {
			t.Errorf("%s: the hover is %q, want %q in it", c.text, h.Markdown, c.hover)
		}
	}
}
