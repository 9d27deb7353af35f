package live

import (
	"iter"
	"slices"

	"github.com/roboconf/workbench/tui/traceback"
)

// AgentSource is the Source of the lines of an agent.
const AgentSource = "agent"

// instanceErrors are those in the output of one instance, as the numbers of their first lines.
type instanceErrors struct {
	scanner traceback.Scanner
	last    int // see LastFrame; -1 for none
	unread  []int
}

// scan returns the role of the line that is added next.
func (l *Log) scan(line Line) traceback.Role {
	if line.Source == AgentSource {
		return traceback.None
	}

	e := l.errors[line.Path]
	if e == nil {
		e = (&instanceErrors{last: -1})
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
			e.last = l.End()
		}
	}

	return role
}

// Unread returns how many errors of an instance the user has not read. A nil log has none.
func (l *Log) Unread(path string) int {
	if l == nil || l.errors[path] == nil {
		return 0
	}
	return len(l.errors[path].unread)
}

// UnreadOf is Unread for several instances.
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

// MarkRead marks the errors whose first lines are shown, and returns the first that was unread; End for none.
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

// LastFrame returns the last line of an instance that names a place within an error. A nil log has none.
func (l *Log) LastFrame(path string) (n int, found bool) {
	if l == nil || l.errors[path] == nil {
		return 0, false
	}
	return l.errors[path].last, l.errors[path].last >= l.first
}

// ErrorAt yields the lines of the error that a line is part of, with their numbers.
func (l *Log) ErrorAt(n int) iter.Seq2[int, Line] {
	const reach = 2000 // lines, with those of other instances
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
