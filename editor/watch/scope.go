package watch

import (
	"context"
	"os"

	"github.com/fsnotify/fsnotify"

	"github.com/roboconf/workbench/internal/i18n"
)

// Scope says which files of an application count. Those of its sources may be hidden, or outside of its folder. Paths
// are absolute, without links.
type Scope interface {
	// Folders returns the folders of the sources.
	Folders() []string
	// HasFolder reports whether a path is among Folders.
	HasFolder(path string) bool
	// InSource reports whether a path is a file or folder of a source, or would be one now that it was created.
	InSource(path string, created bool) bool
	// InModel reports whether a path in the folder of the application counts, unless it is hidden.
	InModel(path string, folder bool) bool
}

// scopeFinder returns the present scope of a folder; nil if all its files count.
type scopeFinder func(dir string) *Scope

// StartScoped is Start with the scope that find returns at each look. If it returns false, all files count.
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
			cause = reason(err)
		}
		// What was created in a new folder between its listing and its watch is found by a second listing.
		w.again = w.again || (previous != nil && !(*previous).HasFolder(dir))
	}

	return scope, cause
}

// kindOf is the function kindOf, with the scope of the last look. The goroutine of the system calls it.
func (w *watcher) kindOf(e fsnotify.Event) Kind {
	last := w.scope.Load()
	if last == nil {
		return kindOf(e)
	}

	scope := *last
	if scope.InSource(e.Name, e.Has(fsnotify.Create)) {
		w.source.Store(true)
		if e.Has(fsnotify.Create | fsnotify.Rename | fsnotify.Remove) {
			return Moved
		}
		return Touched // a mode counts too
	}

	info, err := os.Lstat(e.Name)
	if scope.InModel(e.Name, false) || ((err != nil || info.IsDir()) && scope.InModel(e.Name, true)) {
		return kindOf(e)
	}

	return Nothing
}
