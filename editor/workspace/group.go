package workspace

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
)

// Group holds several open applications. The external exports of one satisfy the external imports of the others
// (MOD-130 to MOD-135). It is safe for concurrent use.
type Group struct {
	// mu guards the fields below. A workspace locks it while it holds its own lock, never in the other order.
	mu      sync.Mutex
	members map[string]*member // by folder
	// epoch is incremented when the external exports of a member change.
	epoch int
}

// member is an open application.
type member struct {
	workspace *Workspace
	result    *load.Result // the latest result; nil before the first analysis
	exports   string       // the external exports, as text
}

// Discover returns the application folders and reusable recipes at or below a folder, sorted. It does not search hidden
// folders or the inside of applications.
func Discover(root string) ([]string, error) {
	var found []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil && path == root:
			return i18n.Errorf("look for applications in %s: %w", root, withoutPath(err))
		case err != nil || !d.IsDir():
			return nil // a folder that cannot be read is skipped
		case path != root && (strings.HasPrefix(d.Name(), ".") || d.Name() == "node_modules"):
			return fs.SkipDir
		case isApplication(path) || ModelOf(path) != path:
			found = append(found, ProjectOf(path))
			return fs.SkipDir
		}

		return nil
	})

	return found, err
}

// ModelFolder is the subfolder that holds the model in a project that also has other files.
const ModelFolder = image.ModelFolder

// ModelOf returns the ModelFolder of a project if that folder contains an application. Any other folder is returned
// unchanged, including a folder that has a descriptor itself.
func ModelOf(dir string) string {
	described := func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, "descriptor", "application.properties"))
		return err == nil
	}
	if model := filepath.Join(dir, ModelFolder); dir != "" && described(model) && !described(dir) {
		return model
	}

	return dir
}

// RootOf returns the root of the project whose ModelFolder is model, or "" if model is not such a folder.
func RootOf(model string) string {
	abs, err := filepath.Abs(model)
	if err != nil || filepath.Base(abs) != ModelFolder || ModelOf(filepath.Dir(abs)) != abs {
		return ""
	}
	return filepath.Join(model, "..")
}

// ProjectOf returns the folder of the build project around an application (MOD-11), or the folder of the application.
// The descriptor may use values that only the build project defines. The root of a project stands for its model, see
// ModelOf.
func ProjectOf(dir string) string {
	dir = ModelOf(dir)
	abs, err := filepath.Abs(dir)
	if err != nil || !strings.HasSuffix(filepath.ToSlash(abs), "/src/main/model") {
		return dir
	}

	project := filepath.Join(dir, "..", "..", "..")
	if _, err := os.Stat(filepath.Join(project, "pom.xml")); err != nil {
		return dir
	}

	return project
}

// PackageAround returns the folder of the application and the name of the package that contain a path on the disk.
func PackageAround(path string) (app, name string, found bool) {
	dir, err := filepath.Abs(path)
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if filepath.Base(filepath.Dir(dir)) != packages.Dir {
			continue
		}

		app = filepath.Dir(filepath.Dir(dir))
		if _, missing := os.Stat(filepath.Join(dir, packages.ManifestFile)); missing == nil && isApplication(app) {
			return app, filepath.Base(dir), true
		}
	}

	return "", "", false
}

// isApplication reports whether a folder contains an application (MOD-11) or a reusable recipe (MOD-18).
func isApplication(dir string) bool {
	for _, sign := range []string{
		"descriptor/application.properties",
		"src/main/model/descriptor/application.properties",
	} {
		if _, err := os.Stat(filepath.Join(dir, filepath.FromSlash(sign))); err == nil {
			return true
		}
	}

	graphs, err := filepath.Glob(filepath.Join(dir, "graph", "*.graph"))
	return err == nil && len(graphs) > 0
}

// OpenGroup opens several applications.
func OpenGroup(dirs ...string) (*Group, error) {
	g := &Group{}
	for _, dir := range dirs {
		if _, err := g.Add(dir); err != nil {
			return nil, err
		}
	}
	return g, nil
}

// Workspaces returns the open applications, sorted by folder.
func (g *Group) Workspaces() []*Workspace {
	g.mu.Lock()
	defer g.mu.Unlock()

	var all []*Workspace
	for _, dir := range slices.Sorted(maps.Keys(g.members)) {
		all = append(all, g.members[dir].workspace)
	}

	return all
}

// Add opens another application. If it is already open, it returns the existing workspace.
func (g *Group) Add(dir string) (*Workspace, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return nil, i18n.Errorf("open %s: %w", dir, err)
	}

	g.mu.Lock()
	m := g.members[abs]
	g.mu.Unlock()

	if m != nil {
		return m.workspace, nil
	}

	w, err := openIn(abs, loadAndCheck, g)
	if err != nil {
		return nil, err
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if other := g.members[abs]; other.workspace != w { // two callers opened it at the same time
		return other.workspace, nil
	}

	return w, nil
}

// Remove closes an application. Its exports do not satisfy other imports any more.
func (g *Group) Remove(dir string) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	if m := g.members[abs]; m != nil {
		delete(g.members, abs)
		g.epoch++
	}
}

// Find returns the application that contains a file, and the name of the file in it. path is absolute.
func (g *Group) Find(path string) (w *Workspace, file string, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	for dir := filepath.Dir(path); ; dir = filepath.Dir(dir) {
		if m := g.members[dir]; m != nil {
			rel, err := filepath.Rel(dir, path)
			return m.workspace, filepath.ToSlash(rel), err == nil
		}

		if dir == filepath.Dir(dir) {
			return nil, "", false
		}
	}
}

// Affected returns the other applications whose findings may have changed with the latest snapshot of w, because its
// external exports changed. Their next Snapshot has the new findings.
func (g *Group) Affected(w *Workspace) []*Workspace {
	var stale []*Workspace
	for _, other := range g.Workspaces() {
		if other != w && other.isStale() {
			stale = append(stale, other)
		}
	}
	return stale
}

// neighbours returns the other open applications, with the epoch at which they were listed.
func (g *Group) neighbours(w *Workspace) (others []langquery.Neighbour, epoch int) {
	if g == nil {
		return nil, 0
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	for _, dir := range slices.Sorted(maps.Keys(g.members)) {
		if m := g.members[dir]; m.workspace != w && m.result != nil {
			others = append(others, langquery.Neighbour{Dir: dir, Result: m.result})
		}
	}

	return others, g.epoch
}

// currentEpoch returns the current epoch.
func (g *Group) currentEpoch() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.epoch
}

// publish stores the latest result of a workspace, which was computed in a given epoch. It returns the epoch up to
// which the workspace is current, so that its own changes do not make it stale.
func (g *Group) publish(w *Workspace, r *load.Result, epoch int) int {
	if g == nil {
		return 0
	}

	g.mu.Lock()
	defer g.mu.Unlock()

	m := g.members[w.dir]
	switch {
	case m == nil && w.snap == nil: // it is being opened
		m = &member{workspace: w}
		if g.members == nil {
			g.members = map[string]*member{}
		}
		g.members[w.dir] = m
		m.exports = "opens" // a single application cannot check its external imports, but two can
	case m == nil || m.workspace != w: // it was closed
		return epoch
	}

	was := m.exports
	current := g.epoch
	m.result = r
	m.exports = formatExternalExports(r.App)
	g.bumpEpoch(was, m.exports)

	if current == epoch {
		return g.epoch
	}

	return epoch
}

// bumpEpoch increments the epoch if the external exports have changed. The caller holds mu.
func (g *Group) bumpEpoch(was, now string) {
	if was != now {
		g.epoch++
	}
}

// formatExternalExports returns the external exports of an application as text, for comparison.
func formatExternalExports(app *model.Application) string {
	if app == nil || app.Descriptor.ExportsPrefix == "" {
		return ""
	}

	var b strings.Builder
	b.WriteString(app.Descriptor.ExportsPrefix)
	for _, e := range app.Descriptor.Exports {
		fmt.Fprintf(&b, "\n%s %s", e.Variable, e.Alias)
	}

	return b.String()
}

// QuerySnapshot returns the data for queries about the snapshot. The other applications are in their current state.
func (s *Snapshot) QuerySnapshot(lang diag.Language) langquery.Snapshot {
	var others []langquery.Neighbour
	if s.workspace != nil {
		others, _ = s.workspace.group.neighbours(s.workspace)
	}
	return langquery.Snapshot{Result: s.Result, Problems: s.Problems, FS: s.FS, Beside: others, Language: lang}
}
