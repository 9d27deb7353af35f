package editor

import (
	"strings"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// hintsByLine returns the hints to show after the visible lines, such as inherited values, importers and hidden values.
// There are no hints while the snapshot has an older text.
func (p *Pane) hintsByLine(t *tab, window source.Span) map[int][]string {
	if !p.showHints || p.snap == nil || p.snap.Result.App == nil {
		return nil
	}

	language := assist.Of(t.file)
	snapshot := p.snap.QuerySnapshot(p.options.Language)
	if text, ok := snapshot.Text(t.file); language == nil || !ok || text != t.buf.String() {
		return nil
	}

	byLine := map[int][]string{}
	for _, h := range language.Hints(snapshot, t.file, window) {
		line := t.buf.Text().LineOf(h.At)
		byLine[line] = append(byLine[line],
			strings.TrimSpace(hintSubject(t, line, h.At)+" "+strings.Trim(h.Text, " :")))
	}

	return byLine
}

// hintSubject returns the name of the list entry that a hint at an offset refers to, or "" outside of a property.
func hintSubject(t *tab, line, at int) string {
	s := t.buf.Text()
	before := s.Slice(source.Span{Start: s.LineStart(line), End: at})
	_, value, ok := strings.Cut(before, ":")
	if !ok {
		return ""
	}

	entry := value[strings.LastIndexByte(value, ',')+1:]
	name, _, _ := strings.Cut(entry, "=")
	return strings.TrimSpace(name)
}

// drawHints draws the hints after the end of a line, as far as they fit.
func (p *Pane) drawHints(f *frame, y int, r row, hints []string) {
	if len(hints) == 0 {
		return
	}

	s := f.t.buf.Text().Line(r.line)
	x := columnAt(s, len(s)) - r.from + 2
	area := f.g.Sub(p.layout.text)
	if room := p.layout.text.W - x; x >= 0 && room > 4 {
		area.Put(x, y, cell.Cut(strings.Join(hints, ", "), room, f.Theme.Glyphs().Ellipsis), f.style(theme.SynComment))
	}
}

// toggleHints shows or hides the hints.
func (p *Pane) toggleHints() []pane.Intent {
	p.showHints = !p.showHints
	if p.showHints {
		return []pane.Intent{pane.ShowStatus{Text: "hints at line ends: inherited values, importers"}}
	}
	return nil
}
