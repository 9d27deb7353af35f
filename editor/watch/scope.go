package watch

import (
	"context"
	"os"

	"github.com/fsnotify/fsnotify"

	"github.com/roboconf/workbench/internal/i18n"
)

// Scope says which files of an application are relevant. The files of its sources may be hidden, or outside of its
// folder. Paths are absolute and contain no symbolic links.
type Scope interface {
	// Folders returns the folders of the sources.
	Folders() []string
	// HasFolder reports whether a path is among Folders.
	HasFolder(path string) bool
	// InSource reports whether a path is a file or folder of a source. If created is set, the path is new, and InSource
	// reports whether it would belong to a source.
	InSource(path string, created bool) bool
	// InModel reports whether a path in the folder of the application is relevant, provided that it is not hidden.
	InModel(path string, folder bool) bool
}

// scopeFinder returns the current scope of a folder, or nil if all its files are relevant.
type scopeFinder func(dir string) *Scope

// StartScoped works like Start, but calls find at each rescan to get the scope. If find returns false, all files are
// relevant.
func StartScoped[S Scope](ctx context.Context, dir string, find func(context.Context, string) (S, bool)) <-chan Rescan {
	return start(ctx, dir, func(dir string) *Scope {
		if scope, ok := find(ctx, dir); ok {
			return new(Scope(scope))
		}
		return nil
	})
}

// watchSources watches the folders of the sources. It returns their scope, nil for none, and the reason why the system
// cannot report all their changes.
func (w *watcher) watchSources() (scope *Scope, cause i18n.Text) {
	if w.findScope == nil {
		return nil, ""
	}

	scope = w.findScope()
	previous := w.scope.Swap(scope)
	if scope == nil {
		return nil, ""
	}

	for _, dir := range (*scope).Folders() {
		if err := w.sys.add(dir); err != nil && !os.IsNotExist(err) && cause == "" {
			cause = explainError(err)
		}
		// A second listing finds what was created in a new folder after it was listed and before it was watched.
		w.foundNewFolders = w.foundNewFolders || (previous != nil && !(*previous).HasFolder(dir))
	}

	return scope, cause
}

// classifyEvent works like the function classifyEvent, but uses the scope of the last rescan. It is called on the
// goroutine of the notifier.
func (w *watcher) classifyEvent(e fsnotify.Event) Kind {
	last := w.scope.Load()
	if last == nil {
		return classifyEvent(e)
	}

	scope := *last
	if scope.InSource(e.Name, e.Has(fsnotify.Create)) {
		w.sourceChanged.Store(true)
		if e.Has(fsnotify.Create | fsnotify.Rename | fsnotify.Remove) {
			return Moved
		}
		return Touched // a change of permissions is relevant too
	}

	info, err := os.Lstat(e.Name)
	if scope.InModel(e.Name, false) || ((err != nil || info.IsDir()) && scope.InModel(e.Name, true)) {
		return classifyEvent(e)
	}

	return Nothing
}
