package classview

import (
	"fmt"
	"time"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/internal/i18n"
)

var stateWords = map[class.State]i18n.Text{
	class.Working: "at work", class.Stuck: "stuck", class.Idle: "[[student]]idle", class.Finished: "all done",
	class.Away: "away",
}

// stateText returns the state of a student in a word or two.
func stateText(r class.Row) i18n.Text {
	if r.State == class.Idle && r.Number > 0 && r.Results[r.Number-1].Solved {
		return "[[student]]solved"
	}
	return stateWords[r.State]
}

// formatDuration formats a duration in at most six columns, with units that English and French share.
func formatDuration(d time.Duration) string {
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%d s", d/time.Second)
	case d < 100*time.Minute:
		return fmt.Sprintf("%d min", d/time.Minute)
	}
	return fmt.Sprintf("%d h", min(d/time.Hour, 9999))
}

func studentCountText(rows []class.Row) i18n.Text {
	return i18n.Plural(len(rows), "%d student", "%d students")
}

func scoreText(r class.Row) i18n.Text { return i18n.Textf("%d of %d solved", r.Solved, len(r.Results)) }

// addressText describes where students can reach the class.
func addressText(c class.Code) i18n.Text {
	if c.Address.Addr().IsLoopback() {
		return "only on this host"
	}
	return i18n.Raw(c.Address.String())
}

func (c Config) invitationLines(code class.Code) []i18n.Text {
	return append([]i18n.Text{
		"Write this on the board:",
		i18n.Raw(c.Command + " " + code.String()),
		i18n.Textf("Students send their name and their progress to %s.", code.Address.String()),
	}, c.Notes...)
}

// attentionLines lists the students who are stuck and those who are away. rows must be ordered by the time spent on the
// current step.
func attentionLines(rows []class.Row, shorten func(name string) string) (lines []i18n.Text) {
	var longest, away []i18n.Text
	for _, r := range rows {
		if r.State == class.Away {
			away = append(away, i18n.Raw(shorten(r.Name)))
		} else if r.State == class.Stuck {
			longest = append(longest, i18n.Raw(shorten(r.Name)+" "+formatDuration(r.For)))
		}
	}

	if len(longest) > 0 {
		lines = append(lines, i18n.Textf("%d stuck: %s", len(longest), i18n.Join(", ", longest...)))
	}
	if len(away) > 0 {
		lines = append(lines, i18n.Textf("%d away: %s", len(away), i18n.Join(", ", away...)))
	}

	return lines
}

// describeRow describes a row for a screen reader.
func describeRow(r class.Row) i18n.Text {
	parts := []i18n.Text{stateText(r)}
	if r.Busy() {
		parts = append(parts,
			i18n.Textf("exercise %d, step %d of %d for %s", r.Number, r.At.Step, r.At.Steps, formatDuration(r.For)))
	} else if r.State == class.Away {
		parts[0] = i18n.Textf("away for %s", formatDuration(r.For))
	}

	parts = append(parts, scoreText(r))
	for i, result := range r.Results {
		if result.Skipped {
			parts = append(parts, i18n.Textf("exercise %d skipped", i+1))
		}
	}

	parts = append(parts, i18n.Plural(r.Hints, "%d hint used", "%d hints used"))
	return i18n.Join(": ", i18n.Raw(r.Name), i18n.Join(", ", parts...))
}

// Lines returns the table as sentences, starting with the student who has spent the longest time on one step.
func Lines(room class.Room, now time.Time) []i18n.Text {
	rows := room.Rows(now, class.ByTime)
	lines := []i18n.Text{i18n.Join(", ", i18n.Textf("Class code: %s", room.Code.String()), studentCountText(rows))}
	for _, r := range rows {
		lines = append(lines, describeRow(r))
	}

	return lines
}
