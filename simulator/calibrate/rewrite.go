package calibrate

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/profile"
)

// mark starts the comment of measured lines. They are replaced each time; all other lines are the user's and stay.
const mark = "# measured"

// Rewrite puts measured durations into the text of a profile and returns the list of changes. If the user has a line
// for the same subject, that line stays and the measured value is only reported. A text with mistakes is refused,
// because its meaning is not certain.
func Rewrite(file, text string, learned []Line) (next string, told []string, err error) {
	before, err := profile.Parse(file, text)
	if err != nil {
		return text, nil, err
	}

	own, at := apartFrom(text)

	yours, _ := profile.Parse(file, strings.Join(own, "")) // the lines were checked before
	var block, news strings.Builder
	table := tabwriter.NewWriter(&block, 0, 0, 2, ' ', 0)
	list := tabwriter.NewWriter(&news, 0, 0, 2, ' ', 0)
	for _, l := range learned {
		if l.Runs == 0 && covers(yours, l) {
			continue
		}

		rule := profile.Rule{Min: l.Min, Max: l.Max}

		if r, kept := yours.Line(l.Subject, l.What); kept {
			fmt.Fprintf(list, "= %s\t%s\t%s\tyours, stays; measured: %s\n", l.Subject, l.What, r.Span(), rule.Span())
			continue
		}

		fmt.Fprintf(table, "%s\t%s\t%s\t%s, runs: %d\n", quoted(l.Subject), l.What, rule.Span(), mark, l.Runs)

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
		told = append(told, strings.TrimRight(line, " \n"))
	}

	return strings.Join(slices.Insert(own, at, block.String()), ""), told, nil
}

// covers reports whether a profile has a line that applies to the subject and the operation of another one.
func covers(p *profile.Profile, l Line) bool {
	op, _ := lifecycle.ParseOperation(l.What) // only recipes are estimated
	return p.Recipe("", []string{l.Subject}, op) != (*profile.Profile)(nil).Recipe("", nil, op)
}

// apartFrom returns the lines of the user, and the position of the measured ones among them; the end if there were
// none.
func apartFrom(text string) (own []string, at int) {
	at = -1
	for line := range strings.Lines(text) {
		before, _, found := strings.Cut(line, mark)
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

// quoted returns a subject as a profile has it.
func quoted(subject string) string {
	if strings.ContainsAny(subject, " \t#") {
		return `"` + subject + `"`
	}
	return subject
}
