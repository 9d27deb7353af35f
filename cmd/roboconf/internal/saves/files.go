package saves

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/build/route"
)

// saveTracker gives each save in the sources of some routes a number, and records which files it has changed. Every
// change after setRoutes is found, even if the system does not report it, because a folder is read again after its
// watch has begun.
type files struct {
	// watch is watch.Changes.Watch.
	watch   func(folders []string, interval time.Duration) (reason i18n.Text)
	trees   map[string]*tree
	of      map[string][]*tree // by component
	folders map[string]bool    // the folders that are watched
	polling i18n.Text          // why watch polls; "" if it does not
	last    int                // the number of the last save
}

// change is a file that was saved or removed.
type change struct {
	route.Effect
	file string
	// the number of the last save that changed it
	save    int
	removed bool // it has left its source, but may still exist as an ignored file
	filled  bool // it has or had content
}

// setRoutes sets the routes, and scans their sources. It keeps what it knows about the sources that remain.
func (f *files) follow(ctx context.Context, routes []*route.Route) error {
	before := f.trees
	f.trees = map[string]*tree{}
	f.of = map[string][]*tree{}
	add := func(component string, s route.Source, single bool) {
		key := fmt.Sprintf("%#v %v", s, single)
		if before[key] != nil {
			f.trees[key] = before[key]
		} else if f.trees[key] == nil {
			f.trees[key] = &tree{Source: s, single: single, changed: map[string]int{}}
		}
		f.of[component] = append(f.of[component], f.trees[key])
	}

	for _, r := range routes {
		for _, file := range r.Files {
			add(r.Component, route.Source{Dir: file}, true)
		}

		for _, s := range r.Sources {
			add(r.Component, s, false)
		}
	}

	return f.update(ctx, watch.Burst{All: true})
}

// recordSave records a burst of file system events as the next save.
func (f *files) update(ctx context.Context, b watch.Burst) (err error) {
	f.last++

	for _, name := range b.Paths { // a folder that was replaced needs a new watch
		delete(f.folders, name)
	}

	for again := true; again && ctx.Err() == nil; b = (watch.Burst{All: true}) {
		begun := time.Now()

		scanned := false
		err = nil
		for _, t := range f.trees { // the order does not matter
			changed, whole, failure := t.update(ctx, b)
			for _, name := range changed {
				t.changed[name] = f.last
			}
			scanned = scanned || whole
			err = errors.Join(err, failure)
		}

		again = scanned && f.watchFolders(time.Since(begun))
	}

	return err
}

// Where the system reports no changes, scans take at most a fifth of the time.
const (
	minInterval    = 500 * time.Millisecond
	intervalFactor = 4
)

// watchFolders watches the current folders of all sources, and returns whether one of them is new. The duration of the
// last scan determines the polling interval.
func (f *files) watchFolders(scan time.Duration) (more bool) {
	var list []string
	before := f.folders
	f.folders = map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(f.trees)) {
		for _, dir := range f.trees[key].watched() {
			if !f.folders[dir] {
				list = append(list, dir)
				more = more || !before[dir]
				f.folders[dir] = true
			}
		}
	}

	f.polling = f.watch(list, max(minInterval, intervalFactor*scan))
	return more
}

// changesSince returns the changes after a save that have an effect on the component of a route, sorted by file.
func (f *files) since(save int, r *route.Route) (list []change) {
	found := map[string]change{}
	for _, t := range f.of[r.Component] {
		for name, at := range t.changed { // sorted below
			if at > save {
				s, ok := t.files[name]
				other, twice := found[t.path(name)]
				found[t.path(name)] = change{
					save:    max(at, other.save),
					removed: !ok && (!twice || other.removed),
					filled:  other.filled || s.size > 0 || s.emptied,
				}
			}
		}
	}

	for _, file := range slices.Sorted(maps.Keys(found)) {
		c := found[file]
		c.Effect = r.Of(file)
		c.file = file
		if !c.None() {
			list = append(list, c)
		}
	}

	return list
}
