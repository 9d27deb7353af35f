package manager

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// filesFolder is the folder for the files of a recipe that may be large, such as the source of a program.
const filesFolder = "files/"

// prefetchFiles asks agents to fetch the new files that their instances get with an upgrade, so that no instance is
// stopped during the transfer. previous holds the recipes before the change. It returns a check for each request.
func (m *Manager) fetchAhead(a *app, previous map[string][]message.File) (checks []check) {
	type change struct {
		component string
		behind    bool // the instance does not even have the previous files
	}

	worth := map[change]bool{}
	leaving := a.leavingPaths()
	versions := &Versions{graph: a.graph, recipes: previous}
	for k := range int32(len(a.hosts)) {
		h := &a.hosts[k]
		canFetch := h.node >= 0 && h.protocol >= message.SourcesProtocol
		if !canFetch || !a.reachable(k) || !m.ready(a, k) {
			continue
		}

		paths := map[string]string{} // one path for each component
		for _, i := range a.scope(k) {
			n := &a.nodes[i]
			if n.state == lifecycle.NotDeployed || !a.keepsVersion(i) || leaving[n.path] {
				continue
			}

			c := change{n.decl.Component, n.version.Files != versions.Of(n.path, a.find).Files}
			if _, known := worth[c]; !known && c.behind {
				worth[c] = worthFetching(a.files(c.component), nil)
			} else if !known {
				previousFiles := inherited(a.graph, previous, a.graph.Component(c.component))
				worth[c] = worthFetching(a.files(c.component), previousFiles)
			}

			if worth[c] {
				paths[c.component] = n.path
			}
		}

		for _, component := range slices.Sorted(maps.Keys(paths)) {
			fetch := &message.FilesFetch{Path: paths[component], Files: a.files(component)}
			checks = append(checks, m.askAhead(a, k, fetch, "", waiter{}))
		}
	}

	return checks
}

// isWorthFetching reports whether transferring the new files in filesFolder takes longer than a request to fetch them.
// For a few small files it does not, and the request would only make a save slower.
func worthFetching(now, before []message.File) bool {
	const (
		minimum = 64 << 10
		perFile = 4 << 10
	)
	known := make(map[string]bool, len(before))
	for _, f := range before {
		known[f.SHA256] = true
	}

	var weight int64
	for _, f := range now {
		if !known[f.SHA256] && strings.HasPrefix(f.Name, filesFolder) {
			weight += f.Size + perFile
		}
	}

	return weight >= minimum
}
