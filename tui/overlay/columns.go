package overlay

import (
	"regexp"
	"strings"

	"github.com/roboconf/workbench/internal/cell"
)

// columnsPattern splits a line whose columns are separated by two or more blanks, as in plans. The parts are the
// optional first column, the column before the text, and the text. Columns include the blanks after them.
var columnsPattern = regexp.MustCompile(`^( *\S.*?  +)??( *\S+(?: \S+)*  +)(\S+(?: \S+)*)$`)

// minLastColumnWidth is the minimum width in which the last column is wrapped beside the other columns.
const minLastColumnWidth = 20

// wrapColumns wraps a line to a width. If the line has columns, they keep their positions, and the last column
// continues below itself. If there is no room for that, the last column moves below the previous column.
func wrapColumns(line string, w int) []string {
	m := columnsPattern.FindStringSubmatch(line)
	if m == nil {
		return cell.Wrap(line, w)
	}

	head := m[1] + m[2]
	text := m[3]
	if x := cell.Width(head); w-x >= minLastColumnWidth {
		lines := wrapIndented(text, x, w)
		lines[0] = head + lines[0][x:]
		return lines
	}

	lines := []string{strings.TrimRight(head, " ")}
	if cell.Width(lines[0]) > w {
		lines = wrapColumns(lines[0], w)
	}

	return append(lines, wrapIndented(text, min(cell.Width(m[1])+2, w/3), w)...)
}

// wrapIndented wraps a text between the columns x and w.
func wrapIndented(text string, x, w int) []string {
	lines := cell.Wrap(text, w-x)
	for i := range lines {
		lines[i] = strings.Repeat(" ", x) + lines[i]
	}
	return lines
}

// realign pads the translated lines in place, so that last columns that were aligned in the original lines are aligned
// again.
func realign(original, translated []string) {
	groups := map[int][]int{} // by the position of the last column
	for i, line := range original {
		if m := columnsPattern.FindStringSubmatch(line); m != nil && line != translated[i] {
			x := cell.Width(m[1] + m[2])
			groups[x] = append(groups[x], i)
		}
	}

	for _, group := range groups {
		heads := map[int]string{}
		texts := map[int]string{}
		widest := 0
		for _, i := range group {
			if m := columnsPattern.FindStringSubmatch(translated[i]); m != nil {
				heads[i] = strings.TrimRight(m[1]+m[2], " ")
				texts[i] = m[3]
				widest = max(widest, cell.Width(heads[i]))
			}
		}

		for i, head := range heads {
			translated[i] = head + strings.Repeat(" ", widest-cell.Width(head)+2) + texts[i]
		}
	}
}
