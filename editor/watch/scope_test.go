package watch

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fsnotify/fsnotify"
)

// beside is a scope with one source folder, in which logs do not count.
type beside struct{ model, source string }

func (b beside) Folders() []string          { return []string{b.source} }
func (b beside) HasFolder(path string) bool { return path == b.source }

func (b beside) InSource(path string, _ bool) bool {
	return strings.HasPrefix(path, b.source) && filepath.Ext(path) != ".log"
}

func (b beside) InModel(path string, _ bool) bool { return strings.HasPrefix(path, b.model) }

func TestScopeSelectsEvents(t *testing.T) {
	for _, tt := range []struct {
		name   string
		op     fsnotify.Op
		kind   Kind
		source bool
	}{
		{"/source/dev.log", fsnotify.Write, Nothing, false},
		{"/source/.config", fsnotify.Create, Moved, true},
		{"/source/key", fsnotify.Chmod, Touched, true},
		{"/model/main.graph", fsnotify.Write, Touched, false},
		{"/model/.main.graph.swp", fsnotify.Write, Nothing, false},
	} {
		w := &watcher{}
		w.scope.Store(new(Scope(beside{"/model", "/source"})))
		if kind := w.classifyEvent(fsnotify.Event{Name: tt.name, Op: tt.op}); kind != tt.kind ||
			w.sourceChanged.Load() != tt.source {
			t.Errorf("%s: kind %v, source %t", tt.name, kind, w.sourceChanged.Load())
		}
	}
}

func TestSourceOutsideIsWatched(t *testing.T) {
	b := beside{t.TempDir(), t.TempDir()}
	ctx, stop := context.WithCancel(t.Context())
	scans := StartScoped(ctx, b.model, func(context.Context, string) (beside, bool) { return b, true })
	first := <-scans

	if err := os.WriteFile(filepath.Join(b.source, "app.py"), nil, 0o644); err != nil {
		t.Fatal(err)
	}

	if scan := <-scans; !scan.Source || (first.Source && first.Polling == "") {
		t.Errorf("the looks are %+v and %+v", first, scan)
	}

	for stop(); ; {
		if _, open := <-scans; !open {
			return
		}
	}
}
