package watch

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestFoldersBeyondTheDescriptorsArePolled(t *testing.T) {
	c := NewChanges()
	defer c.Close()

	c.Watch(nil, time.Hour)
	c.sys.(*notifier).budget = &descriptorBudget{remaining: 3, folders: map[string]int{}}

	folders := []string{t.TempDir(), t.TempDir()}
	save := func() {
		for _, dir := range folders {
			if err := os.WriteFile(filepath.Join(dir, "a"), []byte("a"), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}

	save()
	if reason := c.Watch(folders, time.Millisecond); reason.String() != errDescriptors.Error() {
		t.Fatalf("reason %q", reason)
	}

	if b, _ := c.Next(t.Context()); !b.All {
		t.Errorf("no poll: %+v", b)
	}

	c.Watch(folders, time.Hour) // the first one does not count twice
	save()
	if b, _ := c.Next(t.Context()); len(b.Paths) != 1 || b.Paths[0] != filepath.Join(folders[0], "a") {
		t.Errorf("got %+v", b)
	}
}
