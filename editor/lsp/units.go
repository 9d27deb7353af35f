package lsp

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/lsp/protocol"
	"github.com/roboconf/workbench/editor/watch"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model/diag"
)

// unitState holds what the server knows about open applications and standalone files, beyond the group of workspaces.
type unitState struct {
	stale      map[string]bool               // folders whose findings may have changed
	opening    map[string][]func()           // folders that are being opened, with the functions to run afterwards
	standalone map[string]*unit              // standalone files by path; nil if the file must be read again
	rescanning map[string]bool               // folders that are being rescanned; true if another rescan must follow
	watched    map[string]context.CancelFunc // folders that the server watches itself
}

func newUnitState() unitState {
	return unitState{
		map[string]bool{},
		map[string][]func(){},
		map[string]*unit{},
		map[string]bool{},
		map[string]context.CancelFunc{},
	}
}

// unitOf returns the unit of a file and the name of the file in it. The unit is the file's application, or else the
// file itself if it is open.
func (s *server) unitOf(path string) (*unit, string, bool) {
	if w, file, ok := s.group.Find(path); ok {
		return s.applicationUnit(w), file, true
	}

	d, open := s.docs[path]
	if !open {
		return nil, "", false
	}

	if s.units.standalone[path] == nil {
		s.units.standalone[path] = loadStandalone(path, d.text.String(), s.client.language)
	}

	return s.units.standalone[path], filepath.Base(path), true
}

// applicationUnit returns the current state of a workspace.
func (s *server) applicationUnit(w *workspace.Workspace) *unit {
	snap := w.Snapshot()
	return &unit{dir: w.Dir(), snapshot: snap.QuerySnapshot(s.client.language), version: snap.Version}
}

// applicationUnits returns the open applications, sorted by folder.
func (s *server) applicationUnits() []*unit {
	var all []*unit
	for _, w := range s.group.Workspaces() {
		all = append(all, s.applicationUnit(w))
	}
	return all
}

// openApplicationOf starts to open the application that contains a file, unless it is already open.
func (s *server) openApplicationOf(path string) {
	if _, _, ok := s.group.Find(path); ok {
		return
	}

	if dir, ok := findApplicationDir(path); ok {
		s.openApplications("", []string{dir})
	}
}

// findApplicationDir returns the folder of the application (MOD-11) or of the reusable recipe (MOD-18) that contains a
// file.
func findApplicationDir(path string) (string, bool) {
	if app, _, packaged := workspace.PackageAround(path); packaged {
		return workspace.ProjectOf(app), true
	}

	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		for _, sign := range []string{
			"descriptor", "src/main/model/descriptor", workspace.ModelFolder + "/descriptor",
		} {
			if isFile(pathOf(dir, sign+"/application.properties")) {
				return workspace.ProjectOf(dir), true
			}
		}

		if name := filepath.Base(dir); name == "graph" || name == "instances" {
			if graphs, err := filepath.Glob(pathOf(filepath.Dir(dir), "graph/*.graph")); err == nil && len(graphs) > 0 {
				return filepath.Dir(dir), true
			}
		}

		if dir == filepath.Dir(dir) {
			return "", false
		}
	}
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// discoverApplications searches folders for applications in the background, and opens them.
func (s *server) discoverApplications(roots []string) {
	if len(roots) == 0 {
		return
	}

	s.spawn(func(ctx context.Context) {
		found := make(chan []string, 1)

		// The server does not wait for the search in a huge folder when it exits, because the search holds no
		// resources.
		go func() {
			var dirs []string
			for _, root := range roots {
				below, err := workspace.Discover(root)
				if err != nil {
					s.Log.Warn("discover", "root", root, "why", err)
				}
				dirs = append(dirs, below...)
			}

			found <- dirs
		}()

		select {
		case dirs := <-found:
			s.post(func() { s.openApplications("Opening applications", dirs) })
		case <-ctx.Done():
		}
	})
}

// openApplications opens applications one after the other, on its own goroutine. If title is not empty, the client
// displays the progress.
func (s *server) openApplications(title string, dirs []string) {
	dirs = slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(dirs))), func(dir string) bool {
		_, already := s.units.opening[dir]
		w, _, open := s.group.Find(pathOf(dir, "descriptor"))
		return already || (open && w.Dir() == dir)
	})
	if len(dirs) == 0 {
		return
	}

	for _, dir := range dirs {
		s.units.opening[dir] = nil
	}

	bar := s.startProgress(title)
	s.spawn(func(ctx context.Context) {
		for i, dir := range dirs {
			if ctx.Err() != nil {
				return
			}
			s.post(func() { bar.report(filepath.Base(dir), i*100/len(dirs)) })
			w, err := s.group.Add(dir)
			s.post(func() { s.onOpened(dir, w, err) })
		}

		s.post(bar.end)
	})
}

// onOpened adopts an application that was opened, or reports the error. It then runs the functions that wait for the
// application.
func (s *server) onOpened(dir string, w *workspace.Workspace, err error) {
	waiting := s.units.opening[dir]
	delete(s.units.opening, dir)

	if err != nil {
		s.Log.Warn("open", "app", dir, "why", err)
		s.notify("window/showMessage", protocol.MessageParams{Type: protocol.MessageError, Message: err.Error()})
	} else {
		s.adoptWorkspace(w)
	}

	for _, do := range waiting {
		do()
	}
}

// adoptWorkspace assigns the open documents of a new workspace to it, marks its findings as stale and watches its
// folder.
func (s *server) adoptWorkspace(w *workspace.Workspace) {
	for path := range s.docs { // the order does not matter, because syncDocuments sorts
		if holder, _, ok := s.group.Find(path); ok && holder == w {
			s.dirty[path] = true
			delete(s.units.standalone, path)
		}
	}

	s.markStale(w)
	s.watchFolder(w.Dir())
}

// markStale marks the findings of a workspace, and of the applications that import from it, as possibly changed.
func (s *server) markStale(w *workspace.Workspace) {
	s.units.stale[w.Dir()] = true
	for _, other := range s.group.Affected(w) {
		s.units.stale[other.Dir()] = true
	}
}

// whenOpen runs a function once the application of a path is open, or immediately if no such application is being
// opened.
func (s *server) whenOpen(path string, do func()) {
	if dir, ok := s.openingDirOf(path); ok {
		s.units.opening[dir] = append(s.units.opening[dir], func() { s.runRecovering("waiting", do) })
		return
	}
	do()
}

func (s *server) isOpening(path string) bool {
	_, ok := s.openingDirOf(path)
	return ok
}

// openingDirOf returns the folder of the application that contains path and is being opened, if there is one.
func (s *server) openingDirOf(path string) (string, bool) {
	if len(s.units.opening) == 0 {
		return "", false
	}

	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		if _, opening := s.units.opening[dir]; opening {
			return dir, true
		}

		if dir == filepath.Dir(dir) {
			return "", false
		}
	}
}

// closeApplication closes the application of a folder, stops watching it and retracts its findings.
func (s *server) closeApplication(dir string) {
	s.group.Remove(dir)

	if stop := s.units.watched[dir]; stop != nil {
		stop()
		delete(s.units.watched, dir)
	}

	delete(s.units.stale, dir)

	for _, path := range slices.Sorted(maps.Keys(s.published)) {
		if s.published[path].dir == dir {
			s.retract(path)
		}
	}

	for _, w := range s.group.Workspaces() {
		s.units.stale[w.Dir()] = true
	}
}

func isBelow(path, dir string) bool {
	return path == dir ||
		strings.HasPrefix(path, strings.TrimSuffix(dir, string(filepath.Separator))+string(filepath.Separator))
}

// reload rescans the application of a path on its own goroutine. It opens the application if it is not open yet.
func (s *server) reload(path string) {
	w, _, ok := s.group.Find(path)
	if !ok {
		s.openApplicationOf(path)
		return
	}

	dir := w.Dir()
	if _, busy := s.units.rescanning[dir]; busy {
		s.units.rescanning[dir] = true
		return
	}

	s.units.rescanning[dir] = false

	s.spawn(func(context.Context) {
		_, changes, err := w.Rescan()
		s.post(func() { s.onRescanned(w, len(changes) > 0, err) })
	})
}

// onRescanned handles the result of a rescan. It closes the application if its folder was deleted, and starts the next
// rescan if one is due.
func (s *server) onRescanned(w *workspace.Workspace, changed bool, err error) {
	dir := w.Dir()
	again := s.units.rescanning[dir]
	delete(s.units.rescanning, dir)

	if _, gone := os.Stat(dir); errors.Is(gone, fs.ErrNotExist) {
		s.closeApplication(dir)
		return
	}

	if err != nil {
		s.Log.Warn("look", "app", dir, "why", err)
	}

	s.markStale(w)

	if changed {
		s.requestRefresh()
	}
	if again {
		s.reload(pathOf(dir, "descriptor"))
	}
}

// watchFolder makes sure that changes on the disk are noticed: by the client if it supports this, otherwise by the
// server.
func (s *server) watchFolder(dir string) {
	files := s.client.Workspace.DidChangeWatchedFiles
	inRoots := slices.ContainsFunc(s.roots, func(root string) bool { return isBelow(dir, root) })
	switch {
	case files.DynamicRegistration && files.RelativePatternSupport:
		s.registerCapability("watch:"+dir, "workspace/didChangeWatchedFiles", protocol.WatchersOptions{
			Watchers: []protocol.Watcher{
				{GlobPattern: protocol.RelativePattern{BaseURI: protocol.FileURI(dir), Pattern: "**/*"}},
			},
		})
	case files.DynamicRegistration && inRoots:
		// The client already watches all files of its root folders.
	case s.units.watched[dir] == nil:
		ctx, stop := context.WithCancel(s.ctx)
		s.units.watched[dir] = stop
		s.spawn(func(context.Context) {
			err := watch.Dir(ctx, dir, func(watch.Rescan) { s.post(func() { s.reload(pathOf(dir, "descriptor")) }) })
			if err != nil && ctx.Err() == nil {
				s.Log.Warn("watch", "app", dir, "why", err)
			}
		})
	}
}

// didChangeWatchedFiles rescans the applications in which files have changed.
func (s *server) didChangeWatchedFiles(p protocol.WatchedFilesParams) {
	for _, c := range p.Changes {
		if path, err := c.URI.Path(); err == nil {
			s.reload(path)
		}
	}
}

// didChangeWorkspaceFolders opens and closes folders.
func (s *server) didChangeWorkspaceFolders(p protocol.WorkspaceFoldersChangeParams) {
	for _, f := range p.Event.Removed {
		root, err := f.URI.Path()
		if err != nil {
			continue
		}

		s.roots = slices.DeleteFunc(s.roots, func(r string) bool { return r == root })
		for _, w := range s.group.Workspaces() {
			kept := slices.ContainsFunc(s.roots, func(r string) bool { return isBelow(w.Dir(), r) })
			if !kept && isBelow(w.Dir(), root) {
				s.closeApplication(w.Dir())
			}
		}
	}

	var added []string
	for _, f := range p.Event.Added {
		if root, err := f.URI.Path(); err == nil && !slices.Contains(s.roots, root) {
			added = append(added, root)
		}
	}

	s.roots = append(s.roots, added...)
	s.discoverApplications(added)
}

// requestRefresh asks the client to request lenses, hints, tokens and diagnostics again.
func (s *server) requestRefresh() {
	w := s.client.Workspace
	for _, r := range []struct {
		method string
		can    bool
	}{
		{"workspace/codeLens/refresh", w.CodeLens.RefreshSupport},
		{"workspace/inlayHint/refresh", w.InlayHint.RefreshSupport},
		{"workspace/semanticTokens/refresh", w.SemanticTokens.RefreshSupport},
	} {
		if r.can {
			s.call(r.method, nil, nil)
		}
	}

	s.needsRefresh = true
}

// onLanguageChanged publishes all findings again if the language of the client differs from before.
func (s *server) onLanguageChanged(before diag.Language) {
	if s.client.language == before {
		return
	}

	clear(s.published)

	for _, w := range s.group.Workspaces() {
		s.units.stale[w.Dir()] = true
	}

	for path := range s.units.standalone { // the order does not matter, because syncAndPublish sorts
		s.units.standalone[path] = nil
	}

	s.requestRefresh()
}
