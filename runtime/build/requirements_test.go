package build

import (
	"os"
	"path/filepath"
	"testing"
)

func TestLayoutOfRequirementsDoesNotCount(t *testing.T) {
	sum := func(name, text string) string {
		name = filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return fileChecksum(name)
	}

	for _, tt := range []struct {
		name, one, other string
		same             bool
	}{
		{"requirements.txt", "a\nb", "a\nb\n", true},
		{"requirements-dev.txt", "a\nb", "\na\r\n \r\nb\r\n\n", true},
		{"requirements.txt", "a\nb", "ab", false},
		{"requirements.txt", "a\\\nb", "a\\\n\nb", false},
		{"package.json", `{"a": "b"}`, "{\r\n  \"a\":\"b\"\r\n}\n\n", true},
		{"package.json", `{"a": "b c"}`, `{"a": "bc"}`, false},
		{"package.json", `{"a"`, `{"b"`, false},
		{"page.txt", "a", "a\n", false},
	} {
		if same := sum(tt.name, tt.one) == sum(tt.name, tt.other); same != tt.same {
			t.Errorf("%+v", tt)
		}
	}
}
