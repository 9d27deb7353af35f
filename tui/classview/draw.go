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
	headerLines, footerLines = 4, 3 // the number of lines above and below the rows
	minWidth, minHeight      = 60, 10
	columnsPerGroup          = 5 // narrow exercise columns have a gap after each group of this size
	statsFormat              = "%3s %5s %6s %7s %s"
	statsWidth               = 34
)

// layout divides a row into the student's name, the exercises, the statistics and, if there is room, the title of the
// open exercise.
type layout struct {
	nameWidth      int  // its width
	wide           bool // each exercise shows its number and its hints
	shownExercises int  // the number of exercises that fit
}

func (m *Model) computeLayout() layout {
	const shortName, longName = 14, 28
	n := len(m.room.Exercises)
	free := m.w - statsWidth - 3
	l := layout{shownExercises: n, wide: 3*n <= free-shortName}
	if l.columnOffset(n) > free-shortName {
		l.shownExercises = min(max((free-shortName)/(columnsPerGroup+1), 1)*columnsPerGroup, n)
	}

	l.nameWidth = min(free-l.columnOffset(l.shownExercises), longName)
	return l
}

// columnOffset returns the distance of an exercise column from the first exercise column.
func (l layout) columnOffset(column int) int {
	if l.wide {
		return 3 * column
	}
	return column + column/columnsPerGroup
}

// columnX returns the screen column at which an exercise column starts.
func (l layout) columnX(column int) int { return l.nameWidth + 2 + l.columnOffset(column) }

func (m *Model) rowsPerPage() int { return max(m.h-headerLines-footerLines, 1) }

// putText draws a text, cut at the right edge, and returns the column after it.
func (m *Model) putText(g *cell.Grid, x, y int, role theme.Role, text string) int {
	return g.Put(x, y, cell.Cut(text, max(m.w-x, 0), m.theme.Glyphs().Ellipsis), m.theme.Style(role))
}

// Draw returns the screen.
func (m *Model) Draw() *cell.Grid {
	g := cell.New(m.w, m.h)
	translate := m.theme.Translate

	if m.w < minWidth || m.h < minHeight {
		m.putText(g, 0, 0, theme.Strong, m.room.Code.String())
		m.putText(g, 0, 1, theme.Text, translate("The table needs %dx%d.", minWidth, minHeight))
		return g
	}

	x := m.putText(g, 1, 0, theme.Strong, translate("Class code: %s", m.room.Code.String()))
	x = m.putText(g, x+3, 0, theme.Text, translate(studentCountText(m.rows)))
	m.putText(g, x+3, 0, theme.Muted, translate(addressText(m.room.Code)))

	keys := translate("q quit")
	if len(m.rows) == 0 || m.showsInvitation {
		m.drawInvitation(g)
		if m.showsInvitation {
			keys = translate("Enter table  q quit")
		}
	} else {
		keys = m.drawTable(g)
	}

	role := theme.Status
	if m.pendingRemoval != nil {
		keys = translate("Remove %s? y yes, n no", m.cutName(m.pendingRemoval.Name, m.w/2))
		role = theme.Selection
	} else if m.err != nil {
		keys = m.theme.TranslatePlain(i18n.FromError(m.err))
		role = theme.Severe
	}

	g.Fill(cell.Rect{Y: m.h - 1, W: m.w, H: 1}, " ", m.theme.Style(role))
	m.putText(g, 1, m.h-1, role, keys)
	return g
}

func (m *Model) drawInvitation(g *cell.Grid) {
	y := 2
	for _, text := range m.cfg.invitationLines(m.room.Code) {
		for _, line := range cell.Wrap(m.theme.Translate(text), m.w-2) {
			m.putText(g, 1, y, theme.Text, line)
			y++
		}
		y++
	}
}

// drawTable draws everything between the first and the last line, and returns the key hints for the last line.
func (m *Model) drawTable(g *cell.Grid) (keys string) {
	l := m.computeLayout()
	translate := m.theme.Translate
	glyphs := m.theme.Glyphs()

	shorten := func(name string) string { return m.cutName(name, l.nameWidth) }
	for i, text := range attentionLines(m.room.Rows(m.now, class.ByTime), shorten) {
		m.putText(g, 1, 1+i, theme.Text, translate(text))
	}

	m.putText(g, 1, headerLines-1, theme.Title, translate("Student"))

	for i := range min(l.shownExercises, len(m.room.Exercises)-m.left) {
		if l.wide || i%columnsPerGroup == 0 {
			m.putText(g, l.columnX(i), headerLines-1, theme.Title, fmt.Sprint(m.left+i+1))
		}
	}

	head := fmt.Sprintf(statsFormat, translate("Ex."), translate("Step"), translate("Spent"), translate("Hints"), "")
	m.putText(g, l.columnX(l.shownExercises)+1, headerLines-1, theme.Title, head)

	end := min(m.top+m.rowsPerPage(), len(m.rows))
	for i := m.top; i < end; i++ {
		m.drawRow(g, l, headerLines+i-m.top, m.rows[i])
	}

	y := headerLines + m.selectedIndex() - m.top
	m.putText(g, 0, y, theme.Strong, glyphs.Closed)
	g.Restyle(cell.Rect{Y: y, W: m.w, H: 1}, func(s cell.Style) cell.Style { return m.theme.On(s, theme.Selection) })

	legend := translate("%s solved  - skipped  %s open", glyphs.Started, glyphs.ArrowR)
	if l.wide {
		legend += "  " + translate("1-3 hints")
	}

	m.putText(g, 1, m.h-3, theme.Muted, legend+"   "+translate("rows %d-%d of %d", m.top+1, end, len(m.rows)))
	row := m.rows[m.selectedIndex()]
	m.putText(g, 1, m.h-2, theme.Text,
		translate(i18n.Join(", ", i18n.Raw(row.Name), scoreText(row), i18n.Raw(m.exerciseTitle(row)))))

	arrows := glyphs.ArrowU + glyphs.ArrowD
	if l.shownExercises < len(m.room.Exercises) {
		arrows += glyphs.ArrowL + glyphs.ArrowR
	}

	orders := [class.Orders]i18n.Text{"longest first", "by name", "fewest solved"}
	return translate("%s move  s order: %s  x remove  c code  q quit", arrows, orders[m.order])
}

// exerciseTitle returns the title of the exercise that a student has open, or "" if there is none.
func (m *Model) exerciseTitle(r class.Row) string {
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

// drawRow draws the row of a student on line y: the name, a sign for each visible exercise, the current step, time,
// hints and state, and the title of the exercise if it fits.
func (m *Model) drawRow(g *cell.Grid, l layout, y int, r class.Row) {
	roles := map[class.State]theme.Role{class.Stuck: theme.Warning, class.Away: theme.Muted, class.Finished: theme.Good}
	m.putText(g, 1, y, roles[r.State], m.cutName(r.Name, l.nameWidth))

	for i, result := range r.Results[m.left:min(m.left+l.shownExercises, len(r.Results))] {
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

		if x := m.putText(g, l.columnX(i), y, role, sign); l.wide && result.Hints > 0 {
			m.putText(g, x, y, theme.Muted, fmt.Sprint(result.Hints))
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
		spent = formatDuration(r.For)
	}
	if r.State != class.Working {
		state = m.theme.Translate(stateText(r))
	}

	x := l.columnX(l.shownExercises) + 1
	m.putText(g, x, y, roles[r.State], fmt.Sprintf(statsFormat, number, step, spent, hints, state))

	x += statsWidth
	if m.w-x >= 12 {
		m.putText(g, x, y, theme.Muted, m.exerciseTitle(r))
	}
}
