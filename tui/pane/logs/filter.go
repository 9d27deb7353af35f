package logs

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/traceback"
)

// shownService returns the service whose replicas are shown, or nil if there is none.
func (p *Pane) shownService() *services.Service {
	if !p.onlySelected || !p.wholeService {
		return nil
	}
	return p.folding.OfRun(p.view).At(p.selectedPath)
}

// inScope returns a function that reports whether the lines of an instance are shown.
func (p *Pane) inScope() func(path string) bool {
	var paths []string
	if s := p.shownService(); s != nil {
		for _, c := range s.Copies {
			paths = append(paths, c.Path)
		}
	} else if p.onlySelected && p.selectedPath != "" {
		paths = []string{p.selectedPath}
	}

	return func(path string) bool {
		return paths == nil || slices.ContainsFunc(paths, func(top string) bool { return model.Within(path, top) })
	}
}

// matchesFilter reports whether a line is listed. The filter also applies to the path, and to a stack frame in the form
// in which it is shown.
func (p *Pane) matchesFilter(l live.Line, inScope func(string) bool) bool {
	return inScope(l.Path) && (p.filter.Passes(l.Text, l.Path, l.Source) ||
		(l.Role != traceback.None && p.filter.Passes(l.Text, p.shortenLocation(l).text)))
}

// MarkRead marks the errors among the listed lines as read. It returns the line number of the first of these errors
// that was unread, and whether there was one.
func (p *Pane) MarkRead() (first int, found bool) {
	if p.log == nil {
		return 0, false
	}

	first = p.log.MarkRead(func(n int) bool {
		_, listed := slices.BinarySearch(p.rows, n)
		return listed
	})

	return first, first < p.log.End()
}

// seekUnreadError shows the requested unread error once it is listed, and marks the listed errors as read.
func (p *Pane) seekUnreadError() {
	p.seeking = p.seeking && p.follow
	if !p.seeking {
		return
	}

	if n, found := p.MarkRead(); found {
		p.seeking = false
		p.showError(n)
	}
}

// followError shows the selected error again if it continues in the new lines, which start at number from. It does
// nothing if the user has moved the selection.
func (p *Pane) followError(from int) {
	if p.follow || p.nextLine == from || p.errorLine < 0 || p.selectedLineNumber() != p.errorLine {
		return
	}

	first := p.errorLine
	last := p.errorLine
	for n := range p.log.ErrorAt(p.errorLine) {
		first = min(first, n)
		last = n
	}

	if last >= from {
		p.showError(first)
	}
}

// showError selects the innermost frame of the user's code in the error that begins at line n.
func (p *Pane) showError(n int) {
	_, frame := p.project.InnermostFrame(p.snap, p.view, n)
	row, _ := slices.BinarySearch(p.rows, frame)
	p.list.Select(row)
	p.list.Top, _ = slices.BinarySearch(p.rows, n)
	p.follow = false
	p.extraVisibleRow = 0
	p.errorLine = p.selectedLineNumber()

	// the error message follows the frame
	if f, named := traceback.Find(p.log.At(frame).Text); named && f.InnermostLast() {
		for last := range p.log.ErrorAt(n) {
			p.extraVisibleRow, _ = slices.BinarySearch(p.rows, last)
		}
	}
}

// nextError shows the first error after the selected line, or before it if step is negative.
func (p *Pane) nextError(step int) []pane.Intent {
	from := p.list.At
	for first := range p.log.ErrorAt(p.selectedLineNumber()) {
		from, _ = slices.BinarySearch(p.rows, first)
		break
	}

	for k := range p.rows {
		if n := p.rows[(from+step*(k+1)+len(p.rows))%len(p.rows)]; p.log.At(n).Role == traceback.Begins {
			p.showError(n)
			return nil
		}
	}

	return []pane.Intent{pane.ShowStatus{Text: "there is no error in these lines"}}
}
