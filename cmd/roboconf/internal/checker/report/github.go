package report

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// maxAnnotations is how many annotations of one level GitHub shows per step. It silently drops the others.
const maxAnnotations = 10

// githubCommands are the workflow commands of the levels.
var githubCommands = map[diag.Level]string{diag.Severe: "error", diag.Warning: "warning", diag.Hint: "notice"}

// GitHub prints the findings as workflow commands, which GitHub shows next to the changed lines. Findings beyond
// GitHub's limit are printed to the log.
func (t Printer) GitHub(all []checker.Result) error {
	var b strings.Builder

	lang := t.Language
	root := rootFolder()
	room := map[diag.Level]int{diag.Severe: maxAnnotations, diag.Warning: maxAnnotations, diag.Hint: maxAnnotations}
	logged := 0
	for _, c := range all {
		fmt.Fprintf(&b, "::group::%s: %s\n", githubTextEscaper.Replace(c.Dir), Count(c.Shown, lang))

		for _, p := range c.Shown {
			room[p.Level()]--
			if room[p.Level()] >= 0 {
				b.WriteString(formatAnnotation(p, root.displayPath(c.Dir, p.Place.File), lang))
				continue
			}

			logged++
			p.Place.File = root.displayPath(c.Dir, p.Place.File)
			fmt.Fprintf(&b, "- %s\n", strings.ReplaceAll(p.Text(lang), "\n", " "))
		}

		b.WriteString("::endgroup::\n")
	}

	_, err := fmt.Fprint(t.Out, b.String())

	if logged > 0 {
		const text i18n.Text = "%d findings are only in the log: GitHub shows at most %d annotations per level and step"
		t.Summary("%s", locale.In(lang, text, logged, maxAnnotations))
	}

	return err
}

// formatAnnotation returns the workflow command for one finding. It omits columns if the place spans several lines,
// because GitHub ignores them.
func formatAnnotation(p diag.Problem, file string, lang diag.Language) string {
	where := ""
	if !p.Place.IsZero() {
		where = fmt.Sprintf("file=%s,line=%d,endLine=%d,",
			githubPropertyEscaper.Replace(file), p.Range.Start.Line, p.Range.End.Line)
		if p.Range.Start.Line == p.Range.End.Line {
			where += fmt.Sprintf("col=%d,endColumn=%d,", p.Range.Start.Column, p.Range.End.Column)
		}
	}

	return fmt.Sprintf("::%s %stitle=%s::%s\n",
		githubCommands[p.Level()], where, p.Code, githubTextEscaper.Replace(p.Message(lang)))
}

// Characters that workflow commands escape.
var (
	githubTextEscaper     = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	githubPropertyEscaper = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)

// displayPath returns a file relative to the root, or as the user gave it if it is outside of the root.
func (r rootDir) displayPath(dir, file string) string {
	given := filepath.Join(dir, filepath.FromSlash(file))
	if rel, inside := r.relative(given); inside {
		return rel
	}
	return filepath.ToSlash(given)
}
