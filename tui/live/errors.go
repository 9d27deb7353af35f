package live

import (
	"iter"
	"slices"
	"strings"

	"github.com/roboconf/workbench/tui/traceback"
)

// AgentSource is the Line.Source of the lines that an agent prints itself.
const AgentSource = "agent"

// instanceErrors tracks the errors in the output of one instance. An error is identified by the number of its first
// line.
type instanceErrors struct {
	scanner   traceback.Scanner
	lastFrame int    // the result of LastFrame; -1 for none
	lastLine  string // the result of LastError
	unread    []int
}

// trackErrors returns the role that the next line has in an error. It also records a new error as unread, and remembers
// the line if it is a stack frame.
func (l *Log) trackErrors(line Line) traceback.Role {
	if line.Source == AgentSource {
		return traceback.None
	}

	e := l.errors[line.Path]
	if e == nil {
		e = (&instanceErrors{lastFrame: -1})
		if l.errors == nil {
			l.errors = map[string]*instanceErrors{}
		}
		l.errors[line.Path] = e
	}

	role := e.scanner.Scan(line.Text, line.Time)
	if role == traceback.Begins {
		e.unread = append(e.unread, l.End())
	}

	if role != traceback.None {
		if _, named := traceback.Find(line.Text); named {
			e.lastFrame = l.End()
		} else if text := strings.TrimSpace(line.Text); text == line.Text && text != "" { // frames are indented
			e.lastLine = text
		}
	}

	return role
}

// LastError returns the last line of the latest error of an instance, or "" if it has printed none. A nil log has none.
func (l *Log) LastError(path string) string {
	if l == nil || l.errors[path] == nil {
		return ""
	}
	return l.errors[path].lastLine
}

// Unread returns how many errors of an instance the user has not read. A nil log has none.
func (l *Log) Unread(path string) int {
	if l == nil || l.errors[path] == nil {
		return 0
	}
	return len(l.errors[path].unread)
}

// UnreadOf returns the total number of unread errors of the instances for which counts is true.
func (l *Log) UnreadOf(counts func(path string) bool) (count int) {
	if l != nil {
		for path, e := range l.errors {
			if len(e.unread) > 0 && counts(path) {
				count += len(e.unread)
			}
		}
	}

	return count
}

// MarkRead marks the errors whose first lines are shown as read. It returns the line number of the first of these
// errors that was unread, or End() if there was none.
func (l *Log) MarkRead(shown func(n int) bool) (first int) {
	first = l.End()
	for _, e := range l.errors {
		if k := slices.IndexFunc(e.unread, shown); k >= 0 {
			first = min(first, e.unread[k])
			e.unread = slices.DeleteFunc(e.unread, shown)
		}
	}

	return first
}

// LastFrame returns the number of the latest line of an instance that is part of an error and names a source location.
// A nil log has no such line.
func (l *Log) LastFrame(path string) (n int, found bool) {
	if l == nil || l.errors[path] == nil {
		return 0, false
	}
	return l.errors[path].lastFrame, l.errors[path].lastFrame >= l.first
}

// ErrorAt yields the lines of the error that a line is part of, with their numbers.
func (l *Log) ErrorAt(n int) iter.Seq2[int, Line] {
	const reach = 2000 // the maximum number of lines searched, including lines of other instances
	return func(yield func(int, Line) bool) {
		if l.At(n).Role == traceback.None {
			return
		}

		path := l.At(n).Path
		first := n
		begins := func(k int) bool { return l.At(k).Role == traceback.Begins && l.At(k).Path == path }
		for first > max(l.first, n-reach) && !begins(first) {
			first--
		}

		for k := first; k < min(l.End(), n+reach) && (k == first || !begins(k)); k++ {
			if line := l.At(k); line.Role != traceback.None && line.Path == path && !yield(k, line) {
				return
			}
		}
	}
}
