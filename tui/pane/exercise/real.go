package exercise

import (
	"cmp"
	"strings"

	"github.com/roboconf/workbench/course"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/weak"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Observed is the notification with the facts that snapshots and views do not contain. All its fields describe the same
// moment, so an exercise that needs a container engine is checked only against Observed.
type Observed struct {
	Weak     *weak.Report
	View     *live.View   // the current view; nil if nothing runs
	Real     *course.Real // nil unless that run is real
	NoEngine i18n.Text    // why the exercise cannot be done here; "" if it can
}

func (p *Pane) needsEngine() bool { return p.options.Exercise != nil && p.options.Exercise.Engine }

// observe stores new observations and evaluates the checks against them.
func (p *Pane) observe(o Observed) []pane.Intent {
	if !p.needsEngine() && o.Weak == p.checkInput.Weak {
		return nil
	}

	p.checkInput.Weak = o.Weak

	if !p.needsEngine() {
		return p.evaluate()
	}

	p.scrollToStep = p.scrollToStep || (o.View == nil) != (p.observed.View == nil) // the page takes rows of the text
	p.observed = o

	p.checkInput.Run = nil
	if o.Real != nil && !o.View.Silent {
		p.setView(o.View)
		p.checkInput.Run.Real = o.Real
	}

	return p.evaluate()
}

// noEngineRows returns the rows that say why the exercise cannot be done.
func (p *Pane) noEngineRows(width int, t *theme.Theme) (rows []row) {
	if p.observed.NoEngine == "" {
		return nil
	}

	const lead = "This exercise needs Docker or Podman. Press n to skip it."
	rows = append(wrapRuns([]run{{t.Translate(lead), theme.Warning}}, 0, width), row{})
	reason := strings.Join(strings.Fields(t.Translate(p.observed.NoEngine)), " ")

	return append(append(rows, wrapRuns([]run{{reason, theme.Text}}, 0, width)...), row{})
}

// webPage returns the web page that the running application serves, or the reason why there is none.
func (p *Pane) webPage() (i18n.Text, theme.Role) {
	switch r := p.observed.Real; {
	case r == nil:
		return "Only containers count here. Shift+F5 stops this run.", theme.Warning
	case r.Page.Waiting:
		return "waiting for a response...", theme.Warning
	case r.Page.Text == "":
		return cmp.Or(r.Page.Failure, "no page yet"), theme.Warning
	default:
		return i18n.Raw(r.Page.Text), theme.Text
	}
}

func (p *Pane) pageActions() []pane.Action {
	if !p.needsEngine() {
		return nil
	}

	var off i18n.Text
	if p.observed.View == nil {
		off = pane.NothingRuns
	}

	return []pane.Action{{ID: "exercise.page", Key: "p", Title: "Read the page", Off: off, Do: func() []pane.Intent {
		return []pane.Intent{pane.Read{Title: "Web page", Text: p.wholePage()}}
	}}}
}

// wholePage returns the text to read. While a request is waiting, that is the previous page below a notice, so that a
// page that is always slow can be read too.
func (p *Pane) wholePage() i18n.Text {
	if r := p.observed.Real; r != nil && r.Page.Waiting && r.Page.Text != "" {
		return i18n.Join("\n\n", "A request is waiting for a response. This is the previous page:", i18n.Raw(r.Page.Text))
	}

	text, _ := p.webPage()
	return text
}

// pageRows returns the beginning of the web page. The number of rows is fixed, so that the text does not jump. One more
// row may continue the last line.
func (p *Pane) pageRows(w, h int, t *theme.Theme) (rows []row) {
	if p.observed.View == nil {
		return nil
	}

	maximum := min(max(3, h/7), h/3)
	text, role := p.webPage()
	for line := range strings.Lines(t.Translate(text)) {
		if len(rows) < maximum {
			line = cell.Cut(strings.Join(strings.Fields(line), " "), maximum*w, "")
			rows = append(rows, wrapRuns([]run{{line, role}}, 0, w-2)...)
		}
	}

	return append(rows, make([]row, maximum)...)[:min(max(len(rows), maximum), maximum+1)]
}

// drawPage draws rows at the bottom, and returns the height above them.
func (p *Pane) drawPage(g *cell.Grid, rows []row, t *theme.Theme) int {
	w, h := g.Size()

	if len(rows) == 0 {
		return h
	}

	top := h - len(rows) - 1
	widget.Head(g.Sub(cell.Rect{Y: top, W: w, H: 1}), t, []widget.Tab{{Title: "Web page"}}, "", false)
	for i, r := range rows {
		r.draw(g, top+1+i, t)
	}

	return top
}
