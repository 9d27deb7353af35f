package text

import "strings"

// Row is a line in the comparison of two texts.
type Row struct {
	// Sign is '+' for an added line, '-' for a removed line, ' ' for an unchanged line, and '~' for a run of unchanged
	// lines that is omitted.
	Sign byte
	// Number is the line number, counted from 1. It refers to the old text for '-' and to the new text otherwise. For
	// '~' it is the number of omitted lines.
	Number int
	Text   string // without the line end
}

// Compare returns the lines that differ between two texts, with some equal lines around them.
func Compare(old, updated string, context int) []Row {
	a := splitLines(old)
	b := splitLines(updated)
	hunks := diff(a, b)

	var rows []Row
	at := 0 // the first line of b that is not handled yet
	same := func(from, to int) {
		for n := from; n < to; n++ {
			rows = append(rows, Row{' ', n + 1, trimLineEnding(b[n])})
		}
	}

	for i, h := range hunks {
		from := max(at, h.b0-context)
		if from > at {
			rows = append(rows, Row{Sign: '~', Number: from - at})
		}

		same(from, h.b0)

		for n := h.a0; n < h.a1; n++ {
			rows = append(rows, Row{'-', n + 1, trimLineEnding(a[n])})
		}

		for n := h.b0; n < h.b1; n++ {
			rows = append(rows, Row{'+', n + 1, trimLineEnding(b[n])})
		}

		at = min(len(b), h.b1+context)
		if i+1 < len(hunks) {
			at = min(at, hunks[i+1].b0)
		}

		same(h.b1, at)
	}

	if len(hunks) > 0 && at < len(b) {
		rows = append(rows, Row{Sign: '~', Number: len(b) - at})
	}

	return rows
}

func trimLineEnding(line string) string {
	return strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r")
}

// Tally returns the numbers of added and removed lines.
func Tally(rows []Row) (added, removed int) {
	for _, r := range rows {
		switch r.Sign {
		case '+':
			added++
		case '-':
			removed++
		}
	}

	return added, removed
}
