package excerpt

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/source"
)

// Of a line, or a name, of megabytes a user sees the part around the mistake.
func TestLongLinesAreCut(t *testing.T) {
	name := strings.Repeat("é", 1<<20)
	text := "\tchildren: " + name + ";\n"
	at := source.Span{Start: 11, End: 11 + len(name)}
	lines := source.NewLines(text)
	p := diag.Problem{
		Code: diag.COInexistingChild, Place: source.Place{File: "a.graph", Span: at}, Range: lines.Range(at),
		Details: []diag.Detail{{Kind: diag.KindUnrecognized, Text: name}},
	}

	var b strings.Builder
	if err := Write(&b, p, Options{File: func(string) (string, *source.Lines) { return text, lines }}); err != nil {
		t.Fatal(err)
	}

	if got := b.String(); len(got) > 10_000 || !strings.Contains(got, "children: éé") || !strings.Contains(got, "é…") {
		t.Errorf("%d bytes: %.300s", len(got), got)
	}
}
