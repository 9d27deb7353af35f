package editor

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/langquery"
)

func TestEnterLeavesAPlaceholderAlone(t *testing.T) {
	for _, c := range []struct{ snippet, typed, want string }{
		{"installer: ${1:script};$0", "|x", "installer: script;\nx"},
		{"installer: ${1:script};$0", "file|x", "installer: file;\nx"},
		{"every ${1:5s}", "|x", "every 5s\nx"},
		{"data: ${1:key} = ${2:value};", "||x", "data: key = value;\nx"},
		{"data: ${1:key} = ${2:value};", "a|b|x", "data: a = b;\nx"},
		{"name: ${1:web};\n$0", "db|x", "name: db;\nx"},
		{"then\n${1:repair}\nend", "a|b", "then\na\nb\nend"},
	} {
		d := drive(t, 80, 24)
		d.open("notes.txt", "")
		d.take(d.p.acceptCompletion(langquery.Item{Text: c.snippet, Snippet: true}))

		for i, part := range strings.Split(c.typed, "|") {
			if i > 0 {
				d.keys("enter")
			}
			d.typed(part)
		}

		if d.text() != c.want {
			t.Errorf("%q with %q: got %q, want %q", c.snippet, c.typed, d.text(), c.want)
		}
	}
}
