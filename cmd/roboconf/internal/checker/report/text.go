// Package report presents findings in the formats of the commands.
package report

import (
	"fmt"
	"io"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker"
	"github.com/roboconf/workbench/cmd/roboconf/internal/excerpt"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model/diag"
)

// levelTexts are the singular and plural formats for the number of findings of each level.
var levelTexts = [...][2]i18n.Text{
	{"%d severe problem", "%d severe problems"}, {"%d warning", "%d warnings"}, {"%d hint", "%d hints"},
}

func fileCountText(n int, lang diag.Language) string {
	return locale.Count(lang, n, "in %d file", "in %d files")
}

// Printer prints findings and their explanations.
type Printer struct {
	Out      io.Writer
	Summary  func(format string, args ...any) // prints a line of a summary
	Language diag.Language
	Width    int // the width of the terminal; 0 for no limit
	Bold     func(text string) string
	Paint    func(part excerpt.Part, text string) string

	ByCode bool // groups findings by code instead of by file
	Fold   bool // counts findings that are alike, instead of showing all
	Fixed  bool // the automatic fixes were applied
	Max    int  // the limit of the filter
}

// Text prints the findings with excerpts, then a summary.
func (t Printer) Text(all []checker.Result) error {
	list := shownFindings(all, t.ByCode)
	var folded []*foldedFindings
	if t.Fold {
		list, folded = foldAlike(list)
	}

	if err := t.printGroups(groupFindings(list, t.ByCode)); err != nil {
		return err
	}

	const more i18n.Text = "… and %d more %s %s; show them with --all"
	for _, f := range folded {
		if _, err := fmt.Fprintln(t.Out,
			locale.In(t.Language, more, f.count, f.code, fileCountText(len(f.files), t.Language))); err != nil {
			return err
		}
	}

	t.printSummary(all)
	return nil
}

// printGroups prints the findings, with headings if there are several groups.
func (t Printer) printGroups(all []group) error {
	for i, g := range all {
		if len(all) > 1 {
			if i > 0 {
				fmt.Fprintln(t.Out)
			}
			fmt.Fprintln(t.Out, t.Bold(t.groupHeading(g)))
		}

		for _, f := range g.list {
			f.Fixes = f.result.Fixes(f.Problem)
			o := excerpt.Options{
				Paint:    t.Paint,
				Dir:      f.result.Dir,
				Language: t.Language,
				Width:    t.Width,
				File:     f.result.File,
			}
			if err := excerpt.Write(t.Out, f.Problem, o); err != nil {
				return err
			}
		}
	}

	return nil
}

func (t Printer) groupHeading(g group) string {
	problems := make([]diag.Problem, len(g.list))
	for i, f := range g.list {
		problems[i] = f.Problem
	}

	title := locale.In(t.Language, "── %s: %s", g.title, Count(problems, t.Language))
	if t.ByCode {
		title += ". " + diag.FirstSentence(g.list[0].Code, t.Language)
	}

	return title
}

// printSummary prints the number of findings by folder, level and code, what was not shown, and the next steps.
func (t Printer) printSummary(all []checker.Result) {
	lang := t.Language
	for _, c := range all {
		text := Count(c.Problems, lang)
		if n := len(filesWithFindings(c.Problems)); n > 0 {
			text += " " + fileCountText(n, lang)
		}
		t.Summary("%s: %s", c.Dir, text)
	}

	t.printHiddenCount(all)

	list := shownFindings(all, false)
	if len(list) == 0 {
		return
	}

	counts := countByCode(list)
	if len(counts) > 1 {
		t.printCountTable(counts)
	}

	fixable := 0
	for _, c := range counts {
		fixable += c.fixable
	}

	if fixable > 0 && !t.Fixed {
		t.printNote("--fix can fix %d of them", fixable)
	}

	t.printNote("details and an example: roboconf explain %s", counts[0].code)
}

// printNote prints a line below the numbers of findings.
func (t Printer) printNote(text i18n.Text, args ...any) {
	t.Summary("  %s", locale.In(t.Language, text, args...))
}

// filesWithFindings returns the names of the files with findings.
func filesWithFindings(problems []diag.Problem) map[string]bool {
	names := map[string]bool{}
	for _, p := range problems {
		if p.Place.File != "" {
			names[p.Place.File] = true
		}
	}
	return names
}

// printHiddenCount prints how many findings are hidden by --max, --level or --code.
func (t Printer) printHiddenCount(all []checker.Result) {
	var left, hidden []diag.Problem
	for _, c := range all {
		left = append(left, c.OverLimit...)
		hidden = append(hidden, c.Hidden...)
	}

	if len(left) > 0 {
		t.printNote("… and %s more, hidden by --max %d", Count(left, t.Language), t.Max)
	}
	if len(hidden) > 0 {
		t.printNote("not shown: %s (--level, --code)", Count(hidden, t.Language))
	}
}

// printCountTable prints one aligned line for each code, with its number of findings and how many of them --fix can
// fix.
func (t Printer) printCountTable(counts []codeCount) {
	lang := t.Language
	number := 0
	word := 0
	name := 0
	for _, c := range counts {
		number = max(number, len(fmt.Sprint(c.count)))
		word = max(word, len([]rune(c.level.Word(lang))))
		name = max(name, len(c.code))
	}

	for _, c := range counts {
		line := fmt.Sprintf("  %*d %-*s  %-*s", number, c.count, word, c.level.Word(lang), name, c.code)
		if c.fixable > 0 {
			line += fmt.Sprintf("  --fix: %d", c.fixable)
		}
		t.Summary("%s", strings.TrimRight(line, " "))
	}
}

// Count returns the number of findings of each level, as text.
func Count(problems []diag.Problem, lang diag.Language) string {
	var n [3]int
	for _, p := range problems {
		n[p.Level()]++
	}

	var parts []string
	for level, text := range levelTexts {
		if n[level] > 0 {
			parts = append(parts, locale.Count(lang, n[level], text[0], text[1]))
		}
	}

	if parts == nil {
		return locale.In(lang, "no problems found")
	}

	return strings.Join(parts, ", ")
}
