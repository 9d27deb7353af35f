package command

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/scalar"
	"github.com/roboconf/workbench/model/source"
)

// longestWait limits how long a command waits, because most other commands of the application wait for it.
const longestWait = 24 * time.Hour

// readWait parses "DURATION" or "until PATH is STATE for at most DURATION".
func (in *Instruction) readWait(rest text) bool {
	until, after, ok := rest.word("until")
	if !ok {
		in.length = rest.part()
		return in.length.Text != ""
	}

	in.words = append(in.words, until.span())

	limit := after.separator("for", true)
	if limit < 0 {
		return false
	}

	_, last, _ := after.from(limit).word("for")
	_, last, at := last.word("at")
	maximum, last, ok := last.word("most")
	if !at || !ok {
		return false
	}

	in.words = append(in.words, source.Span{Start: after.from(limit).span().Start, End: maximum.span().End})
	in.length = last.part()
	left, right, ok := in.split(after.sub(0, limit), "is", true, false)
	in.Status = right.part()

	return ok && in.path(left, &in.Path) && in.length.Text != ""
}

// wait checks how long to wait, and for what.
func (r *runner) wait(in *Instruction) {
	d, err := scalar.Duration(strings.ReplaceAll(in.length.Text, " ", ""))
	if err != nil || d <= 0 || d > longestWait {
		r.report(diag.XCmdInvalidAmount, in.length, detail(diag.KindValue, in.length.Text))
	}

	in.For = d

	if in.Path.Span.Len() == 0 {
		return
	}

	r.state(in, slices.Concat(requestable, reached))
	r.known(in.Path, true)
}
