package text

import (
	"regexp"
	"slices"
	"strings"
)

// Merged is the result of a merge.
type Merged struct {
	// Text is the merged text. If both sides changed the same lines differently, it contains both versions between
	// conflict markers.
	Text string
	// Conflicts is the number of places with conflict markers.
	Conflicts int
}

// The conflict markers.
const (
	markMine   = "<<<<<<< mine\n"
	markMiddle = "=======\n"
	markTheirs = ">>>>>>> on disk\n"
)

// Merge merges two texts with a common base, line by line. Changes without an unchanged line between them count as
// changes of the same lines, unless they are equal.
func Merge(base, mine, theirs string) Merged { return merge(splitLines, base, mine, theirs) }

// MergeWords works like Merge, but also merges changes in the same line. It returns false if the changed words touch
// each other.
func MergeWords(base, mine, theirs string) (string, bool) {
	m := Merge(base, mine, theirs)
	if m.Conflicts > 0 {
		m = merge(func(s string) []string { return wordOrSpace.FindAllString(s, -1) }, base, mine, theirs)
	}
	return m.Text, m.Conflicts == 0
}

var wordOrSpace = regexp.MustCompile(`\S+|\s`)

// merge does a three-way merge of the pieces, lines or words, into which split divides the texts.
func merge(split func(string) []string, base, mine, theirs string) Merged {
	switch {
	case mine == theirs || base == theirs:
		return Merged{Text: mine}
	case base == mine:
		return Merged{Text: theirs}
	}

	m := merger{base: split(base), mine: split(mine), theirs: split(theirs)}
	m.run(diff(m.base, m.mine), diff(m.base, m.theirs))
	return Merged{Text: m.out.String(), Conflicts: m.conflicts}
}

// merger holds the state of a three-way merge.
type merger struct {
	base, mine, theirs []string
	out                strings.Builder
	conflicts          int
}

// run walks through the base and writes the merged text. x and y are the hunks of the two sides, and sx and sy are the
// numbers of lines by which the sides have shifted so far.
func (m *merger) run(x, y []hunk) {
	at := 0
	sx := 0
	sy := 0
	for len(x) > 0 || len(y) > 0 {
		lo := nextHunkStart(x, y)
		m.write(m.base[at:lo])

		hi, nx, ny := overlappingRegion(lo, x, y)
		ex := sx + addedLineCount(x[:nx])
		ey := sy + addedLineCount(y[:ny])
		m.writeRegion(m.base[lo:hi], m.mine[lo+sx:hi+ex], m.theirs[lo+sy:hi+ey])
		at = hi
		sx = ex
		sy = ey
		x = x[nx:]
		y = y[ny:]
	}

	m.write(m.base[at:])
}

// nextHunkStart returns the line of the base at which the next hunk of either side starts.
func nextHunkStart(x, y []hunk) int {
	if len(y) == 0 || (len(x) > 0 && x[0].a0 <= y[0].a0) {
		return x[0].a0
	}
	return y[0].a0
}

// overlappingRegion collects the hunks that overlap or touch, starting at the line lo of the base. It returns the end
// of the region and the number of hunks of each side.
func overlappingRegion(lo int, x, y []hunk) (hi, nx, ny int) {
	hi = lo
	for {
		switch {
		case nx < len(x) && x[nx].a0 <= hi:
			hi = max(hi, x[nx].a1)
			nx++
		case ny < len(y) && y[ny].a0 <= hi:
			hi = max(hi, y[ny].a1)
			ny++
		default:
			return hi, nx, ny
		}
	}
}

// addedLineCount returns the number of lines that hunks add.
func addedLineCount(hunks []hunk) int {
	n := 0
	for _, h := range hunks {
		n += (h.b1 - h.b0) - (h.a1 - h.a0)
	}
	return n
}

func (m *merger) write(lines []string) {
	for _, l := range lines {
		m.out.WriteString(l)
	}
}

// writeRegion writes a region in which at least one side differs from the base.
func (m *merger) writeRegion(base, mine, theirs []string) {
	switch {
	case slices.Equal(mine, theirs) || slices.Equal(base, theirs):
		m.write(mine)
	case slices.Equal(base, mine):
		m.write(theirs)
	default:
		m.conflicts++
		m.out.WriteString(markMine)
		m.writeTerminated(mine)
		m.out.WriteString(markMiddle)
		m.writeTerminated(theirs)
		m.out.WriteString(markTheirs)
	}
}

// writeTerminated writes lines and makes sure that the last one has a line ending, so that a marker starts on its own
// line.
func (m *merger) writeTerminated(lines []string) {
	m.write(lines)
	if n := len(lines); n > 0 && !strings.HasSuffix(lines[n-1], "\n") {
		m.out.WriteByte('\n')
	}
}
