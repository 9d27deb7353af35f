package report

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/diag"
)

// A sign that French writes apart never begins a line.
func TestWrap(t *testing.T) {
	text := strings.Repeat("mot ", 30) + ": suite « " + strings.Repeat("a", 70) + " » ; fin\n\nautre paragraphe"
	for line := range strings.Lines(wrap(text)) {
		if strings.ContainsAny(line[:1], ":;»") || strings.HasSuffix(strings.TrimSpace(line), "«") {
			t.Errorf("a line %q", line)
		}
	}

	if got := wrap("a\n\nb c"); got != "a\n\nb c" {
		t.Errorf("paragraphs: %q", got)
	}
}

func TestCountsReadWell(t *testing.T) {
	severe := diag.Problem{Code: "P_IO_ERROR"}
	hint := diag.Problem{Code: "X_TRAILING_BLANKS"}
	for want, problems := range map[string][]diag.Problem{
		"no problems found":         nil,
		"1 severe problem":          {severe},
		"2 severe problems, 1 hint": {severe, hint, severe},
	} {
		if got := Count(problems, diag.English); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
