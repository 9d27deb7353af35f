package progress

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/tui/theme"
)

// Layout formats rows in aligned columns.
type Layout struct {
	NameWidth int
	ASCII     bool // the terminal cannot show other characters
	Translate func(i18n.Text) string
	Paint     func(theme.Role, string) string
}

// NewLayout returns the layout for the output of a command, in the language and the colors of the user.
func NewLayout(s cli.Streams) Layout {
	return Layout{
		ASCII:     theme.Choose(os.Getenv, true).Glyphs().Started != theme.Unicode().Started,
		Translate: func(t i18n.Text) string { return sanitize.Plain(s.Text(t)) },
		Paint:     s.Styles().Paint,
	}
}

// textWidth is the width of the column with the result, which the time follows.
const textWidth = 14

// marks has the sign and the style of each mark except Working.
var marks = map[Mark]struct {
	sign, ascii string
	role        theme.Role
}{
	Waiting:   {"·", ".", theme.Muted},
	Done:      {"✔", "+", theme.Good},
	Failed:    {"✘", "x", theme.Severe},
	Skipped:   {"-", "-", theme.Muted},
	Attention: {"!", "!", theme.Warning},
	Planned:   {"~", "~", theme.Warning},
}

// FrameInterval is how long the spinner of a row shows each of its signs.
const FrameInterval = 100 * time.Millisecond

// Line returns a row as a line of at most width columns. A width of 0 means no limit.
func (l Layout) Line(r Row, width int) string {
	text := " " + pad(r.Name, l.NameWidth) + "  " + l.Translate(r.Text)
	if r.Took > 0 {
		text = pad(text, 1+l.NameWidth+2+textWidth) + " " + formatDuration(r.Took)
	}

	const indent = "  "
	if width > 0 {
		text = cell.Cut(text, max(1, width-len(indent)-2), "...") // the last column stays empty, so no line wraps
	}

	return indent + l.sign(r) + text
}

// sign returns the painted mark of a row. The spinner of a row that is being worked on turns with its time.
func (l Layout) sign(r Row) string {
	if r.Mark == Working {
		frames := []rune("⠋⠙⠹⠸⠼⠴⠦⠧⠇⠏")
		if l.ASCII {
			frames = []rune(`|/-\`)
		}

		return l.Paint(theme.StateMoving, string(frames[int(r.Took/FrameInterval)%len(frames)]))
	}

	m := marks[r.Mark]
	if l.ASCII {
		return l.Paint(m.role, m.ascii)
	}

	return l.Paint(m.role, m.sign)
}

func pad(text string, width int) string {
	return text + strings.Repeat(" ", max(0, width-cell.Width(text)))
}

// formatDuration returns a time such as " 2.4s", "  12s" or "1m05s".
func formatDuration(d time.Duration) string {
	switch seconds := int(d.Seconds()); {
	case d < 9950*time.Millisecond:
		return fmt.Sprintf("%4.1fs", d.Seconds())
	case seconds < 60:
		return fmt.Sprintf("%4ds", max(10, seconds))
	default:
		return fmt.Sprintf("%dm%02ds", seconds/60, seconds%60)
	}
}
