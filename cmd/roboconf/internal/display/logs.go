package display

import (
	"fmt"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/runtime/api"
)

// ReportSkipped tells the user how many log lines were lost before l, if any.
func ReportSkipped(s cli.Streams, l api.LogLine) {
	if l.Skipped > 0 {
		s.Notify("the log filled up faster than it could be read; lines skipped: %d", l.Skipped)
	}
}

// LogLine formats a line of output with its time and its instance.
func LogLine(s cli.Streams, l api.LogLine) string {
	mark := "|"
	if l.Stream == "err" {
		mark = "!"
	}

	cut := ""
	if l.Cut {
		cut = s.Text(" (cut)")
	}

	at := l.Time.Local().Format("15:04:05.000")
	text := locale.LogLine(s.Language(), l.Text)
	if l.Path == "" { // an action of a user, which may be days old
		text = s.Text(locale.Restore(l.Text))
		at = l.Time.Local().Format("2006-01-02 15:04:05")
	} else {
		at += " " + l.Path
	}

	return fmt.Sprintf("%s %s %s %s%s", at, l.Op, mark, s.Clean(text), cut)
}
