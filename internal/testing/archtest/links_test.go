package archtest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var link = regexp.MustCompile(`\]\(([^)#:]+)\)`)

// A document that names a page which is not there sends a newcomer into the void.
func TestLinksLeadSomewhere(t *testing.T) {
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "samples/*/*.md"} {
		files, err := filepath.Glob(filepath.Join(root, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, found := range link.FindAllStringSubmatch(string(text), -1) {
				if _, err := os.Stat(filepath.Join(filepath.Dir(file), found[1])); err != nil {
					t.Errorf("%s leads to %s, which is not there", file, found[1])
				}
			}
		}
	}
}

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
