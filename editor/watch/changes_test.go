package watch

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fsnotify/fsnotify"
)

func TestOnlyACompleteUrgentSaveIsReportedAtOnce(t *testing.T) {
	for _, c := range []struct {
		name, content string
		want          time.Duration
	}{{"App.jsx", "page", 0}, {"App.jsx", "", debounceDelay}, {"app.py", "code", burstDelay}} {
		synctest.Test(t, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), c.name)
			if err := os.WriteFile(file, []byte(c.content), 0o600); err != nil {
				t.Fatal(err)
			}

			changes := NewChanges()
			changes.SetUrgent(func(path string) bool { return filepath.Ext(path) == ".jsx" })
			changes.recordEvent(fsnotify.Event{Name: file})

			burst, _ := changes.Next(t.Context())
			if got := time.Since(burst.At); got != c.want {
				t.Errorf("%s with %q is reported after %s, want %s", c.name, c.content, got, c.want)
			}
		})
	}
}
