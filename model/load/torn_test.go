package load

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/model/syntax"
)

// In a long text with many errors, fixes are computed only for the first ones, because each fix parses the text
// again.
func TestCuresOfALongTornTextAreFew(t *testing.T) {
	for blocks, maximum := range map[int]int{100: maxEagerFixes, 20_000: 9} {
		text := strings.Repeat("a {\n", blocks) + strings.Repeat("}\n", blocks)
		f := &File{Name: "x.graph", Text: text, Tree: syntax.Parse(text)}
		tried := 0
		for i, e := range f.Tree.Errors()[:maxEagerFixes+1] {
			if len(syntaxProblem(f, e, i).Fixes) > 0 {
				tried++
			}
		}

		if tried == 0 || tried > maximum {
			t.Errorf("%d blocks: cures for %d errors, want 1 to %d", blocks, tried, maximum)
		}
	}
}
