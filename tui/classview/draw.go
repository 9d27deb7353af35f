package classview

import (
	"fmt"
	"strings"

	"github.com/roboconf/workbench/course/class"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/theme"
)

const (
	above, below        = 4, 3 // the number of lines above and below the rows
	minWidth, minHeight = 60, 10
	group               = 5 // narrow exercise columns have a gap after each group of this size
	figures             = "%3s %5s %6s %7s %s"
	figuresWidth        = 34
)

// layout divides a row into the student's name, the exercises, the statistics and, if there is room, the title of the
// open exercise.
type layout struct {
	name  int  // its width
	wide  bool // each exercise shows its number and its hints
	shown int  // the number of exercises that fit
}

func (m *Model) layout() layout {
	const shortName, longName = 14, 28
	n := len(m.room.Exercises)
	free := m.w - figuresWidth - 3
	l := layout{shown: n, wide: 3*n <= free-shortName}
	if l.offset(n) > free-shortName {
		l.shown = min(max((free-shortName)/(group+1), 1)*group, n)
	}

	l.name = min(free-l.offset(l.shown), longName)
	return l
}

// columnOffset returns the distance of an exercise column from the first exercise column.
func (l layout) offset(column int) int {
	if l.wide {
		return 3 * column
	}
	return column + column/group
}

// columnX returns the screen column at which an exercise column starts.
func (l layout) x(column int) int { return l.name + 2 + l.offset(column) }

func (m *Model) page() int { return max(m.h-above-below, 1) }

// putText draws a text, cut at the right edge, and returns the column after it.
func (m *Model) put(g *cell.Grid, x, y int, role theme.Role, text string) int {
	return g.Put(x, y, cell.Cut(text, max(m.w-x, 0), m.theme.Glyphs().Ellipsis), m.theme.Style(role))
}

// Draw returns the screen.
func (m *Model) Draw() *cell.Grid {
	g := cell.New(m.w, m.h)
	translate := m.theme.Translate

	if m.w < minWidth || m.h < minHeight {
		m.put(g, 0, 0, theme.Strong, m.room.Code.String())
		m.put(g, 0, 1, theme.Text, translate("The table needs %dx%d.", minWidth, minHeight))
		return g
	}

	x := m.put(g, 1, 0, theme.Strong, translate("Class code: %s", m.room.Code.String()))
	x = m.put(g, x+3, 0, theme.Text, translate(headcount(m.rows)))
	m.put(g, x+3, 0, theme.Muted, translate(place(m.room.Code)))

	keys := translate("q quit")
	if len(m.rows) == 0 || m.inviting {
		m.drawInvitation(g)
		if m.inviting {
			keys = translate("Enter table  q quit")
		}
	} else {
		keys = m.drawTable(g)
	}

	role := theme.Status
	if m.removing != nil {
		keys = translate("Remove %s? y yes, n no", m.cutName(m.removing.Name, m.w/2))
		role = theme.Selection
	} else if m.err != nil {
		keys = m.theme.TranslatePlain(i18n.FromError(m.err))
		role = theme.Severe
	}

	g.Fill(cell.Rect{Y: m.h - 1, W: m.w, H: 1}, " ", m.theme.Style(role))
	m.put(g, 1, m.h-1, role, keys)
	return g
}

func (m *Model) drawInvitation(g *cell.Grid) {
	y := 2
	for _, text := range m.cfg.invitation(m.room.Code) {
		for _, line := range cell.Wrap(m.theme.Translate(text), m.w-2) {
			m.put(g, 1, y, theme.Text, line)
			y++
		}
		y++
	}
}

// drawTable draws everything between the first and the last line, and returns the key hints for the last line.
func (m *Model) drawTable(g *cell.Grid) (keys string) {
	l := m.layout()
	translate := m.theme.Translate
	glyphs := m.theme.Glyphs()

	shorten := func(name string) string { return m.cutName(name, l.name) }
	for i, text := range attention(m.room.Rows(m.now, class.ByTime), shorten) {
		m.put(g, 1, 1+i, theme.Text, translate(text))
	}

	m.put(g, 1, above-1, theme.Title, translate("Student"))

	for i := range min(l.shown, len(m.room.Exercises)-m.left) {
		if l.wide || i%group == 0 {
			m.put(g, l.x(i), above-1, theme.Title, fmt.Sprint(m.left+i+1))
		}
	}

	head := fmt.Sprintf(figures, translate("Ex."), translate("Step"), translate("Spent"), translate("Hints"), "")
	m.put(g, l.x(l.shown)+1, above-1, theme.Title, head)

	end := min(m.top+m.page(), len(m.rows))
	for i := m.top; i < end; i++ {
		m.drawRow(g, l, above+i-m.top, m.rows[i])
	}

	y := above + m.cursor() - m.top
	m.put(g, 0, y, theme.Strong, glyphs.Closed)
	g.Restyle(cell.Rect{Y: y, W: m.w, H: 1}, func(s cell.Style) cell.Style { return m.theme.On(s, theme.Selection) })

	legend := translate("%s solved  - skipped  %s open", glyphs.Started, glyphs.ArrowR)
	if l.wide {
		legend += "  " + translate("1-3 hints")
	}

	m.put(g, 1, m.h-3, theme.Muted, legend+"   "+translate("rows %d-%d of %d", m.top+1, end, len(m.rows)))
	row := m.rows[m.cursor()]
	m.put(g, 1, m.h-2, theme.Text, translate(i18n.Join(", ", i18n.Raw(row.Name), score(row), i18n.Raw(m.title(row)))))

	arrows := glyphs.ArrowU + glyphs.ArrowD
	if l.shown < len(m.room.Exercises) {
		arrows += glyphs.ArrowL + glyphs.ArrowR
	}

	orders := [class.Orders]i18n.Text{"longest first", "by name", "fewest solved"}
	return translate("%s move  s order: %s  x remove  c code  q quit", arrows, orders[m.order])
}

// exerciseTitle returns the title of the exercise that a student has open, or "" if there is none.
func (m *Model) title(r class.Row) string {
	if r.Number == 0 {
		return ""
	}
	return m.cfg.Titles[r.Number-1]
}

// cutName shortens a long name but keeps its end, where a number distinguishes students with the same name.
func (m *Model) cutName(name string, width int) string {
	if cell.Width(name) <= width {
		return name
	}
	end := cell.CutStart(name, 5, m.theme.Glyphs().Ellipsis)
	return strings.TrimSpace(cell.Cut(name, width-cell.Width(end), "")) + end
}

func (m *Model) drawRow(g *cell.Grid, l layout, y int, r class.Row) {
	roles := map[class.State]theme.Role{class.Stuck: theme.Warning, class.Away: theme.Muted, class.Finished: theme.Good}
	m.put(g, 1, y, roles[r.State], m.cutName(r.Name, l.name))

	for i, result := range r.Results[m.left:min(m.left+l.shown, len(r.Results))] {
		sign := "."
		role := theme.Muted
		switch {
		case result.Solved:
			sign = m.theme.Glyphs().Started
			role = theme.Good
		case result.Skipped:
			sign = "-"
			role = theme.Text
		case m.left+i+1 == r.Number:
			sign = m.theme.Glyphs().ArrowR
			role = theme.Strong
		}

		if x := m.put(g, l.x(i), y, role, sign); l.wide && result.Hints > 0 {
			m.put(g, x, y, theme.Muted, fmt.Sprint(result.Hints))
		}
	}

	var number, step, spent, state string
	hints := fmt.Sprint(r.Hints)
	if r.Number > 0 {
		number = fmt.Sprint(r.Number)
		hints = fmt.Sprintf("%d (%d)", r.Results[r.Number-1].Hints, r.Hints)
	}

	if r.Busy() {
		step = fmt.Sprintf("%d/%d", r.At.Step, r.At.Steps)
	}
	if r.Busy() || r.State == class.Away {
		spent = duration(r.For)
	}
	if r.State != class.Working {
		state = m.theme.Translate(stateWords[r.State])
	}

	x := l.x(l.shown) + 1
	m.put(g, x, y, roles[r.State], fmt.Sprintf(figures, number, step, spent, hints, state))

	x += figuresWidth
	if m.w-x >= 12 {
		m.put(g, x, y, theme.Muted, m.title(r))
	}
}
