package course

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// docs/reference/exercises.md describes each check.
func TestDocumentNamesEveryCheck(t *testing.T) {
	text, err := os.ReadFile("../docs/reference/exercises.md")
	if err != nil {
		t.Fatal(err)
	}

	for _, f := range Forms() {
		if row := fmt.Sprintf("| `%s` | %s |", f.Pattern, f.Meaning); !strings.Contains(string(text), row) {
			t.Errorf("docs/reference/exercises.md lacks this row:\n%s", row)
		}
	}
}
