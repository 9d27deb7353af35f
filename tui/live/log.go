package live

import (
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/tui/traceback"
)

// Line is a line of output.
type Line struct {
	Time   time.Time
	Path   string // path of the instance whose recipe printed it, or of the machine whose agent did
	Source string // "start", "agent"
	Text   string
	Bad    bool           // the line was printed to standard error
	Cut    bool           // set by the log if the line was truncated; Text then ends with CutMark in English
	Role   traceback.Role // set by the log
}

// CutMark is appended to a line that was truncated.
const CutMark i18n.Text = " (cut)"

// The limits of a log. The size of a line includes its metadata.
const (
	Max      = 50_000
	maxBytes = 32 << 20
	maxWidth = 4 << 10 // the limit for one line; longer lines are truncated
)

// Log keeps the latest lines of output of a run. The zero value is empty. It is not safe for concurrent use. Lines are
// numbered from 0, and the lines before First have been deleted.
type Log struct {
	lines  []Line
	first  int
	bytes  int
	errors map[string]*instanceErrors // by path
}

// Add appends a line, as a terminal would show it without colours.
func (l *Log) Add(line Line) {
	const maxPrinted = 4 * maxWidth // agents cut lines at this length
	line.Text = sanitize.Plain(line.Text[:min(len(line.Text), maxPrinted)])
	if len(line.Text) > maxWidth {
		line.Text = strings.ToValidUTF8(line.Text[:maxWidth], "") + CutMark.String()
		line.Cut = true
	}

	line.Text = strings.Clone(line.Text) // it may be a slice of a much larger string
	for l.Len() == Max || (l.Len() > 0 && l.bytes+len(line.Text) > maxBytes) {
		l.dropOldest()
	}

	line.Role = l.trackErrors(line)
	l.bytes += len(line.Text)
	l.lines = append(l.lines, line)
}

// dropOldest deletes the oldest line. The memory is released when half of the array is unused.
func (l *Log) dropOldest() {
	if e := l.errors[l.lines[0].Path]; e != nil && len(e.unread) > 0 && e.unread[0] == l.first {
		e.unread = e.unread[1:]
	}

	l.bytes -= len(l.lines[0].Text)
	l.lines[0] = Line{}
	l.lines = l.lines[1:] // append copies the rest to a new array when this one is full
	l.first++
}

// Len returns the number of kept lines.
func (l *Log) Len() int { return len(l.lines) }

// First returns the number of the oldest kept line.
func (l *Log) First() int { return l.first }

// End returns the number of the next line.
func (l *Log) End() int { return l.first + len(l.lines) }

// At returns line number n, which must be at least First and less than End.
func (l *Log) At(n int) Line { return l.lines[n-l.first] }
