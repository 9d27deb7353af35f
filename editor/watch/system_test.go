package watch

import (
	"testing"

	"github.com/fsnotify/fsnotify"
)

func TestFilesOfEditorsAreNoChange(t *testing.T) {
	for name, want := range map[string]Kind{
		"a/start.sh":   Moved,
		"a/start.sh~":  Nothing,
		"a/#start.sh#": Nothing,
		"a/4913":       Nothing,
		"a/.#start.sh": Nothing,
	} {
		if got := classifyEvent(fsnotify.Event{Name: name, Op: fsnotify.Create}); got != want {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}
