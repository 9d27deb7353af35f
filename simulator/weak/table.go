package weak

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
)

// Table returns the lines of each loss, laid out in columns. Text that does not fit into width continues on further
// lines. translate renders a text in the user's language, and wrap breaks it into lines.
func (r *Report) Table(width int, translate func(i18n.Text) string, wrap func(string, int) []string) (rows [][]string) {
	titles := 0
	effects := 0
	count := utf8.RuneCountInString
	for _, l := range r.Losses {
		titles = max(titles, count(translate(l.Title())))
		effects = max(effects, count(translate(l.Effect())))
	}

	titles = min(titles, width*2/5)
	for _, l := range r.Losses {
		sign := " "
		if l.Weak() {
			sign = Sign
		} else if l.Visitors == Unknown {
			sign = "?"
		}

		lines := []string{fmt.Sprintf("%s %-*s", sign, titles, translate(l.Title()))}
		for _, cell := range []string{translate(l.Effect()), translate(l.DataWords())} {
			if last := &lines[len(lines)-1]; cell == "" || count(*last)+2+count(cell) <= width {
				*last += fmt.Sprintf("  %-*s", effects, cell)
				continue
			}

			for _, part := range wrap(cell, max(width-titles-4, 10)) {
				lines = append(lines, strings.Repeat(" ", titles+4)+part)
			}
		}

		for k := range lines {
			lines[k] = strings.TrimRight(lines[k], " ")
		}

		rows = append(rows, lines)
	}

	return rows
}

// Sign begins the row of a weak point in a table.
const Sign = "!"
