package filesearch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/source"
)

func application(t *testing.T, files map[string]string) *workspace.Workspace {
	t.Helper()

	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	ws, err := workspace.Open(dir)
	if err != nil {
		t.Fatal(err)
	}

	return ws
}

var files = map[string]string{
	"graph/main.graph": "Tomcat {\r\n\timports: tomcat.ip, Tomcat.port;\r\n}\r\n",
	"recipes/start.sh": "#!/bin/sh\necho tomcat",
	"recipes/picture":  "\x00Tomcat",
	"recipes/mac.txt":  "\x8et\x8e Tomcat\n",
	"readme":           "nothing\n",
}

func written(f Found) string {
	var b strings.Builder
	for _, h := range f.Hits {
		fmt.Fprintf(&b, "%s:%d %s[%s]\n", h.File, h.Line, h.Text[:h.Start], h.Text[h.Start:h.End()])
	}
	return b.String()
}

func TestIn(t *testing.T) {
	ws := application(t, files)
	ws.Edit("readme", "nothing but Tomcat\n") // unsaved text counts
	for _, c := range []struct {
		q     text.Query
		limit int
		want  string
	}{
		{text.Query{}, 9, ""},
		{text.Query{Text: "tomcat"}, 9, `graph/main.graph:1 [Tomcat]
graph/main.graph:2 	imports: [tomcat]
graph/main.graph:2 	imports: tomcat.ip, [Tomcat]
readme:1 nothing but [Tomcat]
recipes/mac.txt:1 ` + "\x8et\x8e" + ` [Tomcat]
recipes/start.sh:2 echo [tomcat]
`},
		{text.Query{Text: "tomcat", Case: true}, 1, "graph/main.graph:2 \timports: [tomcat]\n"},
	} {
		f := In(ws, c.q, c.limit)
		if got := written(f); got != c.want || f.More != (c.limit == 1) {
			t.Errorf("%+v: more %v\n%s", c.q, f.More, got)
		}
	}
}

// All displayed hits are replaced, except the excluded ones and those in read-only files.
func TestReplaced(t *testing.T) {
	ws := application(t, files)
	f := In(ws, text.Query{Text: "tomcat"}, 99)
	c, n := f.Replaced("Tomcat", map[int]bool{4: true})
	if n != 1 || len(c.Edits) != 1 || c.Edits[0].Place.File != "graph/main.graph" {
		t.Fatalf("%d: %+v", n, c)
	}

	c, n = f.Replaced("Jetty", map[int]bool{1: true})
	byFile := map[string][]source.Edit{}
	for _, e := range c.Edits {
		byFile[e.Place.File] = append(byFile[e.Place.File], e)
	}

	if got := source.Apply(files["graph/main.graph"], byFile["graph/main.graph"]); n != 3 ||
		got != "Jetty {\r\n\timports: tomcat.ip, Jetty.port;\r\n}\r\n" || len(byFile) != 2 {
		t.Errorf("%d: %q, %v", n, got, byFile)
	}

	if h := f.Hits[2].Replaced("Jetty"); h.Text != "\timports: tomcat.ip, Jetty.port;" ||
		h.Text[h.Start:h.End()] != "Jetty" {
		t.Errorf("the line becomes %+v", h)
	}
}
