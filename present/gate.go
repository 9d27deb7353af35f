package present

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
)

// GateTable returns a table that fits 78 columns, with a heading and a line for the old and for the new instances of
// each component at a gate. It returns nil if nothing was measured.
func GateTable(g api.Gate, translate func(i18n.Text) string) (lines []string) {
	if len(g.Sides) == 0 {
		return nil
	}

	since := i18n.Textf("[[gate]]since %s", g.Since.Local().Format(time.TimeOnly))
	rows := [][]string{nil}
	for _, title := range []i18n.Text{
		since, "[[gate]]requests", "[[gate]]errors", "[[gate]]restarts", "[[gate]]processor", "[[gate]]memory",
	} {
		rows[0] = append(rows[0], translate(title))
	}

	for _, s := range g.Sides {
		c := Figures(s.Figures)
		age := rollout.Old

		if t := s.Figures.Traffic; t != nil && t.Errors > 0 {
			c.Errors += fmt.Sprintf(" (%.1f%%)", 100*errorRate(s))
		}

		if s.New {
			age = rollout.New
		}

		name := fmt.Sprintf("%d %s %.13s", s.Instances, translate(Age(age)), s.Component)
		rows = append(rows, []string{name, c.Requests, c.Errors, strconv.Itoa(s.Figures.Restarts), c.CPU, c.Memory})
	}

	widths := make([]int, len(rows[0]))
	for _, row := range rows {
		for n, text := range row {
			widths[n] = max(widths[n], utf8.RuneCountInString(text))
		}
	}

	widths[0] = -widths[0] // a negative width aligns to the left
	for _, row := range rows {
		for n, text := range row {
			row[n] = fmt.Sprintf("%*s", widths[n], text)
		}
		lines = append(lines, strings.Join(row, "  "))
	}

	return lines
}

func errorRate(s api.GateSide) float64 {
	if t := s.Figures.Traffic; t != nil && t.Errors > 0 {
		return float64(t.Errors) / float64(max(t.Requests, t.Errors))
	}
	return 0
}

// IsWorse reports whether a side consists of new instances that have restarted, or that have a higher error rate than
// the old instances of the component.
func IsWorse(g api.Gate, side api.GateSide) bool {
	usual := 0.0
	for _, s := range g.Sides {
		if s.Component == side.Component && !s.New {
			usual = errorRate(s)
		}
	}
	return side.New && (side.Figures.Restarts > 0 || errorRate(side) > usual)
}
