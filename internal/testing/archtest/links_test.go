package archtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// ARCHITECTURE.md names the top folders, and those of runtime.
func TestTheTreeIsThatOfToday(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "ARCHITECTURE.md"))
	if err != nil {
		t.Fatal(err)
	}

	for _, p := range ours(t) {
		top, rest, _ := strings.Cut(p.Name, "/")
		if top == "runtime" {
			top, _, _ = strings.Cut(rest, "/")
		}
		if !strings.HasSuffix(top, "test") && !regexp.MustCompile(`\b`+top+`\b`).Match(text) {
			t.Errorf("ARCHITECTURE.md does not speak of %s", top)
		}
	}
}
