package classview

import (
	"encoding/csv"
	"io"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/roboconf/workbench/course/class"
)

// Table is the machine-readable form of a class. To keep scripts working, fields are only ever added.
type Table struct {
	Code      class.Code `json:"code"`
	Address   string     `json:"address"`
	Exercises []string   `json:"exercises"`
	Students  []Entry    `json:"students"`
}

// Entry is the machine-readable form of a class.Row.
type Entry struct {
	Name  string      `json:"name"`
	State class.State `json:"state"`
	class.Position
	Seconds int            `json:"seconds"`
	Solved  int            `json:"solved"`
	Hints   int            `json:"hints"`
	Results []class.Result `json:"results"`
}

// Export returns the table, ordered by name.
func Export(room class.Room, now time.Time) Table {
	t := Table{room.Code, room.Code.Address.String(), room.Exercises, []Entry{}}
	for _, r := range room.Rows(now, class.ByName) {
		t.Students = append(t.Students,
			Entry{r.Name, r.State, r.At, int(r.For.Seconds()), r.Solved, r.Hints, r.Results})
	}
	return t
}

// WriteCSV writes a line for each student, with a column for each exercise.
func (t Table) WriteCSV(w io.Writer) error {
	lines := [][]string{strings.Fields("name state exercise step steps seconds solved hints")}
	for _, e := range t.Exercises {
		lines[0] = append(lines[0], escapeFormula(e))
	}

	for _, s := range t.Students {
		line := []string{escapeFormula(s.Name), string(s.State), escapeFormula(s.Exercise)}
		for _, n := range []int{s.Step, s.Steps, s.Seconds, s.Solved, s.Hints} {
			line = append(line, strconv.Itoa(n))
		}

		for _, r := range s.Results {
			word := ""
			switch {
			case r.Solved:
				word = "solved"
			case r.Skipped:
				word = "skipped"
			case r.Exercise == s.Exercise:
				word = "current"
			}

			line = append(line, word)
		}

		lines = append(lines, line)
	}

	return csv.NewWriter(w).WriteAll(lines)
}

// escapeFormula puts an apostrophe before any text that a spreadsheet might evaluate as a formula. That includes text
// after a semicolon, which starts a new cell in a French spreadsheet.
func escapeFormula(text string) string {
	cells := strings.Split(text, ";")
	for i, c := range cells {
		if r, _ := utf8.DecodeRuneInString(c); c != "" && !unicode.IsLetter(r) && !unicode.IsDigit(r) {
			cells[i] = "'" + c
		}
	}
	return strings.Join(cells, ";")
}
