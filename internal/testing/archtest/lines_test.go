package archtest

import (
	"go/ast"
	"os"
	"path"
	"strings"
	"testing"
	"unicode/utf8"
)

const (
	maxLine  = 140 // characters
	tabWidth = 4
)

func TestLinesAreShort(t *testing.T) {
	for name, f := range goFiles(t) {
		if ast.IsGenerated(f) {
			continue
		}

		text, err := os.ReadFile(path.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}

		verbatim := rawStringLines(f)
		for i, l := range strings.Split(string(text), "\n") {
			width := utf8.RuneCountInString(l) + (tabWidth-1)*strings.Count(l, "\t")
			if width > maxLine && !verbatim[i+1] {
				t.Errorf("%s:%d has %d characters, more than %d: wrap it at 120", name, i+1, width, maxLine)
			}
		}
	}
}

// rawStringLines returns the numbers of the lines in multi-line strings. Wrapping one would change the string.
func rawStringLines(f *ast.File) map[int]bool {
	lines := map[int]bool{}
	for n := range ast.Preorder(f) {
		literal, ok := n.(*ast.BasicLit)
		if !ok || !strings.Contains(literal.Value, "\n") {
			continue
		}

		for number := line(literal.Pos()); number <= line(literal.End()); number++ {
			lines[number] = true
		}
	}

	return lines
}
