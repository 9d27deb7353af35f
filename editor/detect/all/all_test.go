package all_test

import (
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/detect/all"
)

func TestLanguageAmongSeveral(t *testing.T) {
	const main = "package main\nfunc main() {}"
	for _, c := range []struct {
		files      map[string]string
		from, want string
	}{
		{map[string]string{"index.html": "", "app.js": ""}, "", "index.html"},
		{map[string]string{"index.html": "", "server.js": ""}, "", "server.js"},
		{map[string]string{"index.js": ""}, "", "index.js"},
		{map[string]string{"htdocs/index.html": "", "htdocs/app.js": ""}, "", "htdocs/index.html"},
		{map[string]string{"views/index.html": "", "app.js": ""}, "", "app.js"},
		{map[string]string{"index.php": "", "package.json": "{}"}, "", "index.php"},
		{map[string]string{"Procfile": "web: node shop.js", "tool.py": ""}, "", "Procfile"},
		{map[string]string{"Procfile": "web: node shop.js", "package.json": "{}"}, "", "package.json"},
		{map[string]string{"Procfile": "web: shop", "go.mod": "module shop", "main.go": main}, "Procfile", "go.mod"},
	} {
		fsys := fstest.MapFS{}
		for name, text := range c.files {
			fsys[name] = &fstest.MapFile{Data: []byte(text)}
		}

		p := detect.NewProject(fsys, slices.Sorted(maps.Keys(fsys)), detect.Choices{Manifest: c.from})
		if _, err := detect.Describe(all.Languages(), p); err != nil || p.Manifest != c.want {
			t.Errorf("%v: %s decides (error %v), want %s", p.Files, p.Manifest, err, c.want)
		}
	}
}
