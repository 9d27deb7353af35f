// Package watch reports when a folder should be read again.
package watch

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/textfile"
)

// The delays before a folder is rescanned.
const (
	debounceDelay  = 75 * time.Millisecond
	saveDelay      = 2 * time.Millisecond
	maxRescanDelay = 500 * time.Millisecond
	pollInterval   = 2 * time.Second
)

var defaultPace = Pace{Quiet: debounceDelay, Brief: saveDelay, Limit: maxRescanDelay, Poll: pollInterval}

// Rescan means that the folder should be read again. It is possible that nothing has changed.
type Rescan struct {
	// Polling is the reason why the folder is rescanned at regular intervals, or "" if the system reports changes.
	Polling i18n.Text
	// Source means that a file of a source may have changed; see Scope.
	Source bool
}

// Dir watches a folder and its subfolders, except hidden ones, until ctx is canceled. It calls changed once the watch
// is active, so that no change after an earlier reading is missed, then after each burst of changes. The calls come one
// at a time, from the goroutine that called Dir. They may be slow, because events are queued.
//
// If the system cannot report changes (too many watches, a network file system, a deleted folder), Dir calls changed
// every two seconds and tries again.
func Dir(ctx context.Context, dir string, changed func(Rescan)) error {
	return watchDir(ctx, dir, nil, changed)
}

// watchDir watches a folder until ctx is canceled, and calls changed at the start and after each burst of changes, as
// Dir does. If find is not nil, it supplies the Scope of the folder.
func watchDir(ctx context.Context, dir string, find scopeFinder, changed func(Rescan)) error {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return fmt.Errorf("watch %s: %w", dir, err)
	}

	w := &watcher{dir: abs, onChange: changed, pace: defaultPace}
	w.open = func() (systemWatcher, error) { return openSystem(w.classifyEvent) }

	if find != nil {
		if real, err := filepath.EvalSymlinks(abs); err == nil { // the paths of a scope contain no links either
			w.dir = real
		}
		w.findScope = func() *Scope { return find(w.dir) }
	}

	return w.run(ctx)
}

// Start runs Dir on its own goroutine until ctx is canceled. The channel holds only the newest Rescan. It is closed
// when the watch has stopped.
func Start(ctx context.Context, dir string) <-chan Rescan { return start(ctx, dir, nil) }

// start watches a folder in a new goroutine, and returns a channel that holds the latest unread Rescan. The channel is
// closed when ctx is canceled. If the watch cannot start, the last value has the error in Polling.
func start(ctx context.Context, dir string, find scopeFinder) <-chan Rescan {
	scans := make(chan Rescan, 1)
	go func() {
		defer close(scans)

		err := watchDir(ctx, dir, find, func(l Rescan) {
			select {
			case older := <-scans: // the new value replaces the unread one
				l.Source = l.Source || older.Source
			default:
			}
			scans <- l // this is the only sender, so there is room
		})
		if err != nil {
			scans <- Rescan{Polling: i18n.FromError(err)}
		}
	}()

	return scans
}

// systemWatcher reports the changes in folders that the operating system has noticed.
type systemWatcher interface {
	// add watches a folder, but not its subfolders. It may be called again for the same folder.
	add(dir string) error
	// ready returns a channel that is readable when takeEvents has an event.
	ready() <-chan struct{}
	// takeEvents returns the combined kind of the events since the last call, and the path of the last event. lost is
	// true if the system will report no more events.
	takeEvents() (k Kind, path string, lost bool)
	// close stops watching and waits for the goroutines to exit.
	close()
}

// watcher watches one folder tree and calls onChange when it should be read again.
type watcher struct {
	dir      string
	onChange func(Rescan)
	open     func() (systemWatcher, error)
	sys      systemWatcher // nil while there is no watcher of the operating system
	pace     Pace

	findScope       func() *Scope         // nil if the folder is not an application
	scope           atomic.Pointer[Scope] // the scope at the last rescan; nil for none
	sourceChanged   atomic.Bool           // a source has changed since the last rescan
	foundNewFolders bool                  // the last listing has found new folders in a source

	known   map[string]bool // the files at the last rescan
	touched map[string]bool // the known files that have changed since then
}

// run rescans the folder immediately, and then whenever system events or the polling interval make a rescan due. When
// ctx is canceled, it closes the system watcher and returns nil.
func (w *watcher) run(ctx context.Context) error {
	defer func() {
		if w.sys != nil {
			w.sys.close()
		}
	}()

	timer := time.NewTimer(0)
	defer timer.Stop()

	k := Nothing
	w.rescan()
	w.pace.lastRescan = time.Now()

	for {
		look, wait := w.pace.Step(time.Now(), k)
		if look {
			w.rescan()
			k = Nothing
			continue
		}

		timer.Stop()

		if wait > 0 {
			timer.Reset(wait)
		}

		var happened <-chan struct{}
		if w.sys != nil {
			happened = w.sys.ready()
		}

		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
			k = Nothing
		case <-happened:
			k = w.takeEvents()
		}
	}
}

// takeEvents returns the kind of the pending events. It closes the system's watcher if that watcher has failed.
func (w *watcher) takeEvents() Kind {
	k, path, lost := w.sys.takeEvents()
	if lost {
		w.sys.close()
		w.sys = nil
		return Moved // the last events are unknown
	}

	w.pace.Saved(w.completesSave(path))
	return k
}

// completesSave reports whether an event completes the save of one file of a recipe. Editors empty a file and write it,
// or replace it by a new file. So a file that is missing, empty or new does not complete a save, and a second file
// means that more may follow. Files of the model never count, because half of a list of instances would remove the
// others, while half of a recipe only fails until the next rescan.
func (w *watcher) completesSave(path string) bool {
	if !w.known[path] {
		return false
	}

	w.touched[path] = true
	info, err := os.Stat(path)
	return len(w.touched) == 1 && err == nil && info.Size() > 0 &&
		recipeFilePattern.MatchString(filepath.ToSlash(path[len(w.dir):]))
}

var recipeFilePattern = regexp.MustCompile(`/graph/[^/]+/(files|scripts|templates)/`)

// rescan watches all current folders, then calls onChange. Watches come first, so that the system reports every later
// change, and the caller sees every earlier change.
func (w *watcher) rescan() {
	w.known = map[string]bool{}
	w.touched = map[string]bool{}
	source := w.sourceChanged.Swap(false)

	w.foundNewFolders = false
	reason := w.addWatches()
	if w.foundNewFolders {
		reason = w.addWatches()
	}

	w.pace.Polling(reason != "")
	w.onChange(Rescan{Polling: reason, Source: source || (reason != "" && w.scope.Load() != nil)})
}

// addWatches watches all current folders. It returns the reason why the system cannot report all changes, or "" if it
// can.
func (w *watcher) addWatches() i18n.Text {
	if w.sys == nil {
		sys, err := w.open()
		if err != nil {
			return explainError(err)
		}
		w.sys = sys
	}

	if info, err := os.Stat(w.dir); err != nil || !info.IsDir() {
		return "the folder was deleted"
	}

	scope, cause := w.watchSources()
	_ = filepath.WalkDir(w.dir, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return nil // deleted in the meantime, or not readable
		case !d.IsDir():
			w.known[path] = true
			return nil
		case path != w.dir && (isHidden(d.Name()) || (scope != nil && !(*scope).InModel(path, true))):
			return fs.SkipDir
		}

		// The folder is read after this, so that new subfolders are reported.
		if err := w.sys.add(path); err != nil && !os.IsNotExist(err) && cause == "" {
			cause = explainError(err)
		}

		return nil
	})

	if cause == "" && isNetworkFileSystem(w.dir) {
		cause = networkFileSystemReason
	}

	return cause
}

const networkFileSystemReason = "a network file system tells nothing of what others write"

// isHidden reports whether a name is ignored, as in the workspace.
func isHidden(name string) bool { return textfile.IsHidden(name) && name != ".roboconf" }

// explainError returns a text for the user that names the limit behind a known error of the system.
func explainError(err error) i18n.Text {
	s := err.Error()
	switch {
	case strings.Contains(s, "no space left"):
		return "the system's limit of watches is reached (fs.inotify.max_user_watches)"
	case strings.Contains(s, "too many open files"):
		return "the system's limit of watchers is reached (fs.inotify.max_user_instances)"
	}

	return i18n.FromError(err)
}
