package coursetest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/internal/testing/english"
	"github.com/roboconf/workbench/model/diag"
)

var (
	quotedCode = regexp.MustCompile("(?s)```.*?```|`[^`]+`")
	comment    = regexp.MustCompile(`(?m)#.*$`)
	rowMarks   = regexp.MustCompile(`^[^\pL]+|[^\pL]+$`)
)

// FrenchOnly returns a check of the screens of an exercise. It reports each English phrase once. The code of the files
// and of the text passes, also where a pane has wrapped or cut it; comments do not.
func FrenchOnly(t testing.TB, e *course.Exercise) func(screen string) {
	t.Helper()

	fr := e.In(diag.French)
	text := strings.Join(append(fr.Hints[:], fr.Title, fr.Body, fr.After), "\n")
	english.Check(t, quotedCode.ReplaceAllString(text, "_"))

	parts := []string{strings.NewReplacer("`", "", "*", "").Replace(text)}
	for _, p := range []course.Project{e.Start, e.Solution} {
		for name, code := range p {
			if !strings.Contains(name, "packages/") && !strings.HasSuffix(name, ".md") {
				parts = append(parts, comment.ReplaceAllString(code, ""))
			}
		}
	}

	known := strings.Join(strings.Fields(strings.Join(parts, " ")), " ")
	code := []string{"shared by", "over 10m", "memcached", "when,", "then,", `rule "nom"`} // in prompts and findings
	var reported []string
	return func(screen string) {
		t.Helper()

		before := len(reported)

		for _, phrase := range english.Find(t, screen, code...) {
			if !strings.Contains(known, rowMarks.ReplaceAllString(phrase, "")) && !slices.Contains(reported, phrase) {
				reported = append(reported, phrase)
			}
		}

		if len(reported) > before {
			t.Errorf("English for a French student: %q\n%s", reported[before:], screen)
		}
	}
}
