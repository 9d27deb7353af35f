package archtest

import (
	"crypto/sha256"
	"fmt"
	"go/ast"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/roboconf/workbench/internal/testing/golden"
)

const (
	maxLine  = 140 // characters
	tabWidth = 4
	// oldLongLines has one hash for each line that was too long before the limit existed. A hash is that of the text
	// without its indentation, so a line can move, but it cannot be changed or copied.
	oldLongLines = "testdata/long_lines.txt"
)

type longLine struct {
	file          string
	number, width int
	hash          string
}

// longLinesOf returns the lines of a text that exceed the limit.
func longLinesOf(file, text string) (found []longLine) {
	for i, l := range strings.Split(text, "\n") {
		if width := utf8.RuneCountInString(l) + (tabWidth-1)*strings.Count(l, "\t"); width > maxLine {
			sum := sha256.Sum256([]byte(strings.Join(strings.Fields(l), " ")))
			found = append(found, longLine{file, i + 1, width, fmt.Sprintf("%x", sum[:4])})
		}
	}
	return found
}

// splitByAge returns the hashes of old that are still in use, sorted, and the lines that old does not excuse.
func splitByAge(lines []longLine, old []string) (used []string, added []longLine) {
	left := map[string]int{}
	for _, hash := range old {
		left[hash]++
	}
	for _, l := range lines {
		if left[l.hash]--; left[l.hash] >= 0 {
			used = append(used, l.hash)
		} else {
			added = append(added, l)
		}
	}
	slices.Sort(used)
	return used, added
}

// With -update, which make generate passes, the list loses the hashes of lines that are gone. It never gains one.
func TestFreshLinesAreShort(t *testing.T) {
	var lines []longLine
	for _, name := range slices.Sorted(maps.Keys(goFiles(t))) {
		text, err := os.ReadFile(path.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		if !ast.IsGenerated(goFiles(t)[name]) {
			lines = append(lines, longLinesOf(name, string(text))...)
		}
	}
	old, err := os.ReadFile(oldLongLines)
	if err != nil {
		t.Fatal(err)
	}
	used, added := splitByAge(lines, strings.Fields(string(old)))
	for _, l := range added {
		t.Errorf("%s:%d has %d characters, more than %d: wrap it at 120", l.file, l.number, l.width, maxLine)
	}
	if golden.Updating() {
		golden.Equal(t, path.Base(oldLongLines), []byte(strings.Join(used, "\n")+"\n"))
	}
}

func TestAnOldLongLineMayMoveButNotChangeOrMultiply(t *testing.T) {
	text := strings.Repeat("é", maxLine+1)
	old := []string{longLinesOf("a.go", text)[0].hash}
	for _, c := range []struct {
		name, text  string
		used, added int
	}{
		{"moved", "\n\t\t" + text, 1, 0},
		{"changed", text + "x", 0, 1},
		{"copied", text + "\n" + text, 1, 1},
		{"at the limit", strings.Repeat("é", maxLine), 0, 0},
		{"long by its tab", "\t" + strings.Repeat("x", maxLine-tabWidth+1), 0, 1},
	} {
		if used, added := splitByAge(longLinesOf("b.go", c.text), old); len(used) != c.used || len(added) != c.added {
			t.Errorf("%s: %d old and %d new lines, want %d and %d", c.name, len(used), len(added), c.used, c.added)
		}
	}
}
