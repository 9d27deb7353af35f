package compare

import (
	"cmp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Style says how a line stands out.
type Style int

// The styles.
const (
	Plain Style = iota
	Heading
	Faint
	Good
	Bad
)

// Line is a line of a comparison, ready to be shown.
type Line struct {
	Text  string
	Style Style
}

// Layout lays out a comparison in the user's language.
type Layout struct {
	Width     int
	Translate func(i18n.Text) string
	// Wrap breaks a text into lines of at most some columns, and Measure returns the columns that a text takes.
	Wrap    func(string, int) []string
	Measure func(string) int
}

const (
	minWidth  = 40
	signWidth = 2
	columnGap = 2
)

var (
	signs  = map[Change]string{Better: "+", Worse: "-", Different: "~", Unknown: "?"}
	styles = map[Change]Style{Better: Good, Worse: Bad, Same: Faint}
	// headings begin the sections of the table, at the first row of a topic.
	headings = map[Topic]i18n.Text{Outage: "What users notice after the loss of:", Data: "Data after the loss of:"}
)

// Names returns the lines that say what A and B are.
func (l Layout) Names(c *Comparison) []Line {
	return l.paragraph(Heading, i18n.Textf("%s: %s", "A", c.A.Label), i18n.Textf("%s: %s", "B", c.B.Label))
}

// Verdict returns the lines of the verdict.
func (l Layout) Verdict(c *Comparison) []Line {
	return append(l.paragraph(Heading, c.Verdict[0]), l.paragraph(Plain, c.Verdict[1:]...)...)
}

// Notes returns the lines that say what is unknown or assumed.
func (l Layout) Notes(c *Comparison) []Line { return l.paragraph(Faint, c.Notes...) }

// Table returns the lines of the table with its legend. It leaves out the harmless rows that are equal in both designs.
func (l Layout) Table(c *Comparison) []Line {
	rows := slices.DeleteFunc(slices.Clone(c.Rows), func(r Row) bool { return r.isMinor && r.Change == Same })
	for k, r := range rows {
		if r.Change == Same && r.Loss != "" {
			rows[k].B = "[[comparison]]the same"
		}
	}

	header := Row{Title: c.B.Report.Place(), A: i18n.Raw("A"), B: i18n.Raw("B")}
	widths := l.columnWidths(append([]Row{header}, rows...))
	lines := l.paragraph(Faint, "Signs: + B is better; - B is worse; ~ different; ? unknown")
	lines = append(lines, l.row(widths, "", Heading, header.Title, header.A, header.B)...)

	for k, r := range rows {
		if heading := headings[r.Topic]; heading != "" && r.Topic != rows[k-1].Topic {
			lines = append(append(lines, Line{}), l.paragraph(Heading, heading)...)
		}
		lines = append(lines, l.row(widths, signs[r.Change], styles[r.Change], r.Title, r.A, r.B)...)
	}

	return lines
}

// columnWidths returns the widths of the titles and of both designs. The widest column gives way until all fit.
func (l Layout) columnWidths(rows []Row) []int {
	widths := make([]int, 3)
	for _, r := range rows {
		for k, text := range []i18n.Text{r.Title, r.A, r.B} {
			widths[k] = max(widths[k], l.Measure(l.Translate(text)))
		}
	}

	for room := max(l.Width, minWidth) - signWidth - 2*columnGap; widths[0]+widths[1]+widths[2] > room; {
		widths[slices.Index(widths, slices.Max(widths))]--
	}

	return widths
}

// row returns the lines of a row, whose cells are wrapped within their columns.
func (l Layout) row(widths []int, sign string, style Style, cells ...i18n.Text) (lines []Line) {
	wrapped := make([][]string, len(cells))
	height := 0
	for k, text := range cells {
		wrapped[k] = l.Wrap(l.Translate(text), widths[k])
		height = max(height, len(wrapped[k]))
	}

	for y := range height {
		text := cmp.Or(sign, " ") + " "
		sign = ""

		for k, column := range wrapped {
			part := ""
			if y < len(column) {
				part = column[y]
			}
			text += part + strings.Repeat(" ", max(widths[k]-l.Measure(part), 0)+columnGap)
		}

		lines = append(lines, Line{strings.TrimRight(text, " "), style})
	}

	return lines
}

// paragraph wraps some sentences. Each begins on a new line, and continues with an indentation.
func (l Layout) paragraph(style Style, sentences ...i18n.Text) (lines []Line) {
	const indent = "  "
	for _, sentence := range sentences {
		for k, text := range l.Wrap(l.Translate(sentence), max(l.Width, minWidth)-len(indent)) {
			if k > 0 {
				text = indent + text
			}
			lines = append(lines, Line{text, style})
		}
	}

	return lines
}

// Sections joins groups of lines with an empty line between them.
func Sections(groups ...[]Line) (lines []Line) {
	for _, group := range groups {
		if len(lines) > 0 && len(group) > 0 {
			lines = append(lines, Line{})
		}
		lines = append(lines, group...)
	}

	return lines
}
