package calibrate

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/profile"
)

// measuredMark starts the comment of a measured line. Measured lines are replaced each time, and all other lines belong
// to the user and are kept.
const measuredMark = "# measured"

// Rewrite puts measured durations into the text of a profile, and returns the new text and a list of the changes. If
// the user has a line for the same subject, that line is kept and the measured value is only reported. A text with
// mistakes is rejected, because its meaning is uncertain.
func Rewrite(file, text string, learned []Line) (next string, changes []string, err error) {
	before, err := profile.Parse(file, text)
	if err != nil {
		return text, nil, err
	}

	own, at := userLines(text)

	yours, _ := profile.Parse(file, strings.Join(own, "")) // the lines were checked before
	var block, news strings.Builder
	table := tabwriter.NewWriter(&block, 0, 0, 2, ' ', 0)
	list := tabwriter.NewWriter(&news, 0, 0, 2, ' ', 0)
	for _, l := range learned {
		if l.Runs == 0 && hasRuleFor(yours, l) {
			continue
		}

		rule := profile.Rule{Min: l.Min, Max: l.Max}

		if r, kept := yours.Line(l.Subject, l.What); kept {
			fmt.Fprintf(list, "= %s\t%s\t%s\tyours, stays; measured: %s\n", l.Subject, l.What, r.Span(), rule.Span())
			continue
		}

		fmt.Fprintf(table, "%s\t%s\t%s\t%s, runs: %d\n",
			quoteSubject(l.Subject), l.What, rule.Span(), measuredMark, l.Runs)

		switch was, there := before.Line(l.Subject, l.What); {
		case !there:
			fmt.Fprintf(list, "+ %s\t%s\t%s\t\n", l.Subject, l.What, rule.Span())
		case was.Span() != rule.Span():
			fmt.Fprintf(list, "~ %s\t%s\t%s\twas %s\n", l.Subject, l.What, rule.Span(), was.Span())
		}
	}

	// writes to memory cannot fail
	_ = table.Flush()
	_ = list.Flush()

	if at == len(own) && at > 0 {
		if !strings.HasSuffix(own[at-1], "\n") {
			own[at-1] += "\n"
		}

		if strings.TrimSpace(own[at-1]) != "" {
			own = append(own, "\n")
			at++
		}
	}

	for line := range strings.Lines(news.String()) {
		changes = append(changes, strings.TrimRight(line, " \n"))
	}

	return strings.Join(slices.Insert(own, at, block.String()), ""), changes, nil
}

// hasRuleFor reports whether a profile has a rule that applies to the subject and the operation of l.
func hasRuleFor(p *profile.Profile, l Line) bool {
	op, _ := lifecycle.ParseOperation(l.What) // only recipes are estimated
	return p.Recipe("", []string{l.Subject}, op) != (*profile.Profile)(nil).Recipe("", nil, op)
}

// userLines returns the lines that the user wrote, and the index among them at which the measured lines were. If there
// were none, that index is the end.
func userLines(text string) (own []string, at int) {
	at = -1
	for line := range strings.Lines(text) {
		before, _, found := strings.Cut(line, measuredMark)
		before = strings.TrimSpace(before)
		if !found || before == "" || before[0] == '#' {
			own = append(own, line)
		} else if at < 0 {
			at = len(own)
		}
	}

	if at < 0 {
		at = len(own)
	}

	return own, at
}

// quoteSubject quotes a subject if the syntax of a profile requires that.
func quoteSubject(subject string) string {
	if strings.ContainsAny(subject, " \t#") {
		return `"` + subject + `"`
	}
	return subject
}
