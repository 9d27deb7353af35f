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
type saveTracker struct {
	// watch is watch.Changes.Watch.
	watch            func(folders []string, interval time.Duration) (reason i18n.Text)
	trees            map[string]*sourceTree
	treesByComponent map[string][]*sourceTree // by component
	folders          map[string]bool          // the folders that are watched
	pollingReason    i18n.Text                // why watch polls; "" if it does not
	lastSave         int                      // the number of the last save
}

// change is a file that was saved or removed.
type change struct {
	route.Effect
	file string
	// the number of the last save that changed it
	save       int
	removed    bool // it has left its source, but may still exist as an ignored file
	hadContent bool // it has or had content
}

// setRoutes sets the routes, and scans their sources. It keeps what it knows about the sources that remain.
func (f *saveTracker) setRoutes(ctx context.Context, routes []*route.Route) error {
	before := f.trees
	f.trees = map[string]*sourceTree{}
	f.treesByComponent = map[string][]*sourceTree{}
	add := func(component string, s route.Source, single bool) {
		key := fmt.Sprintf("%#v %v", s, single)
		if before[key] != nil {
			f.trees[key] = before[key]
		} else if f.trees[key] == nil {
			f.trees[key] = &sourceTree{Source: s, isSingleFile: single, lastSaveByFile: map[string]int{}}
		}
		f.treesByComponent[component] = append(f.treesByComponent[component], f.trees[key])
	}

	for _, r := range routes {
		for _, file := range r.Files {
			add(r.Component, route.Source{Dir: file}, true)
		}

		for _, s := range r.Sources {
			add(r.Component, s, false)
		}
	}

	return f.recordSave(ctx, watch.Burst{All: true})
}

// recordSave records a burst of file system events as the next save.
func (f *saveTracker) recordSave(ctx context.Context, b watch.Burst) (err error) {
	f.lastSave++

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
				t.lastSaveByFile[name] = f.lastSave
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
	minPollInterval    = 500 * time.Millisecond
	pollIntervalFactor = 4
)

// watchFolders watches the current folders of all sources, and returns whether one of them is new. The duration of the
// last scan determines the polling interval.
func (f *saveTracker) watchFolders(scanTime time.Duration) (hasNew bool) {
	var list []string
	before := f.folders
	f.folders = map[string]bool{}
	for _, key := range slices.Sorted(maps.Keys(f.trees)) {
		for _, dir := range f.trees[key].foldersToWatch() {
			if !f.folders[dir] {
				list = append(list, dir)
				hasNew = hasNew || !before[dir]
				f.folders[dir] = true
			}
		}
	}

	f.pollingReason = f.watch(list, max(minPollInterval, pollIntervalFactor*scanTime))
	return hasNew
}

// changesSince returns the changes after a save that have an effect on the component of a route, sorted by file.
func (f *saveTracker) changesSince(save int, r *route.Route) (list []change) {
	found := map[string]change{}
	for _, t := range f.treesByComponent[r.Component] {
		for name, at := range t.lastSaveByFile { // sorted below
			if at > save {
				s, ok := t.files[name]
				other, twice := found[t.path(name)]
				found[t.path(name)] = change{
					save:       max(at, other.save),
					removed:    !ok && (!twice || other.removed),
					hadContent: other.hadContent || s.size > 0 || s.emptied,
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
