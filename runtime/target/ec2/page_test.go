package ec2

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

func page(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "clouds", "ec2.md"))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// The page lists the rights for all actions that are called, and no others.
func TestRightsOfThePage(t *testing.T) {
	t.Parallel()
	called := map[string]bool{"CreateTags": true} // what is created has tags
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`c\.api\.([A-Z]\w+)\(|ec2\.New(\w+)Paginator\(`).FindAllStringSubmatch(string(text), -1) {
			called[match[1]+match[2]] = true
		}
	}
	listed := map[string]bool{}
	for _, match := range regexp.MustCompile(`"ec2:(\w+)"`).FindAllStringSubmatch(page(t), -1) {
		listed[match[1]] = true
	}
	if !maps.Equal(called, listed) {
		t.Errorf("called: %v\nlisted: %v", slices.Sorted(maps.Keys(called)), slices.Sorted(maps.Keys(listed)))
	}
}
