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
	quotedCode            = regexp.MustCompile("(?s)```.*?```|`[^`]+`")
	commentPattern        = regexp.MustCompile(`(?m)#.*$`)
	surroundingNonLetters = regexp.MustCompile(`^[^\pL]+|[^\pL]+$`)
)

// FrenchOnly returns a function that fails the test if a screen of the exercise contains English. It reports each
// English phrase once. Code from the exercise's files and text is allowed, even if a pane has wrapped or truncated it,
// but comments are not.
func FrenchOnly(t testing.TB, e *course.Exercise) func(screen string) {
	t.Helper()

	fr := e.In(diag.French)
	text := strings.Join(append(fr.Hints[:], fr.Title, fr.Body, fr.After), "\n")
	english.Check(t, quotedCode.ReplaceAllString(text, "_"))

	parts := []string{strings.NewReplacer("`", "", "*", "").Replace(text)}
	for _, p := range []course.Project{e.Start, e.Solution} {
		for name, code := range p {
			if !strings.Contains(name, "packages/") && !strings.HasSuffix(name, ".md") {
				parts = append(parts, commentPattern.ReplaceAllString(code, ""))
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
			if !strings.Contains(known, surroundingNonLetters.ReplaceAllString(phrase, "")) &&
				!slices.Contains(reported, phrase) {
				reported = append(reported, phrase)
			}
		}

		if len(reported) > before {
			t.Errorf("English for a French student: %q\n%s", reported[before:], screen)
		}
	}
}
