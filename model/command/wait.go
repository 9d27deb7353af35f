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
func (in *Instruction) readWait(rest mappedText) bool {
	until, after, ok := rest.cutKeyword("until")
	if !ok {
		in.length = rest.part()
		return in.length.Text != ""
	}

	in.keywords = append(in.keywords, until.span())

	limit := after.findSeparator("for", true)
	if limit < 0 {
		return false
	}

	_, last, _ := after.sliceFrom(limit).cutKeyword("for")
	_, last, at := last.cutKeyword("at")
	maximum, last, ok := last.cutKeyword("most")
	if !at || !ok {
		return false
	}

	in.keywords = append(in.keywords, source.Span{Start: after.sliceFrom(limit).span().Start, End: maximum.span().End})
	in.length = last.part()
	left, right, ok := in.splitAtKeyword(after.slice(0, limit), "is", true, false)
	in.Status = right.part()

	return ok && in.readPath(left, &in.Path) && in.length.Text != ""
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

	r.checkStatus(in, slices.Concat(requestableStates, unrequestableStates))
	r.requireInstance(in.Path, true)
}
