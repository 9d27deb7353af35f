package deployment

import (
	"os"
	"path/filepath"
	"testing"
)

func TestUnreadableOriginalLeavesItsCopy(t *testing.T) {
	dir := t.TempDir()
	copied := filepath.Join(dir, "copy")
	original := filepath.Join(dir, "original")
	if err := os.WriteFile(copied, []byte("protected = true\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(original, original); err != nil { // a loop, which root cannot read either
		t.Fatal(err)
	}

	if err := replaceWithCopy(copied, original); err == nil {
		t.Error("no error")
	}

	if text, err := os.ReadFile(copied); string(text) != "protected = true\n" {
		t.Errorf("the copy has %q, %v", text, err)
	}
}
