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
func (m *Manager) prefetchFiles(a *app, previous map[string][]message.File) (checks []check) {
	type change struct {
		component string
		behind    bool // the instance does not even have the previous files
	}

	worth := map[change]bool{}
	leaving := a.leavingPaths()
	versions := &Versions{graph: a.graph, recipes: previous}
	for hostIdx := range int32(len(a.hosts)) {
		h := &a.hosts[hostIdx]
		canFetch := h.node >= 0 && h.protocol >= message.SourcesProtocol
		if !canFetch || !a.isReachable(hostIdx) || !m.isReady(a, hostIdx) {
			continue
		}

		paths := map[string]string{} // one path for each component
		for _, i := range a.agentScope(hostIdx) {
			n := &a.nodes[i]
			if n.state == lifecycle.NotDeployed || !a.keepsVersion(i) || leaving[n.path] {
				continue
			}

			c := change{n.decl.Component, n.version.Files != versions.Of(n.path, a.findDecl).Files}
			if _, known := worth[c]; !known && c.behind {
				worth[c] = isWorthFetching(a.recipeFiles(c.component), nil)
			} else if !known {
				previousFiles := inheritedFiles(a.graph, previous, a.graph.Component(c.component))
				worth[c] = isWorthFetching(a.recipeFiles(c.component), previousFiles)
			}

			if worth[c] {
				paths[c.component] = n.path
			}
		}

		for _, component := range slices.Sorted(maps.Keys(paths)) {
			fetch := &message.FilesFetch{Path: paths[component], Files: a.recipeFiles(component)}
			checks = append(checks, m.sendInternal(a, hostIdx, fetch, "", drainWaiter{}))
		}
	}

	return checks
}

// isWorthFetching reports whether transferring the new files in filesFolder takes longer than a request to fetch them.
// For a few small files it does not, and the request would only make a save slower.
func isWorthFetching(current, previous []message.File) bool {
	const (
		minimum = 64 << 10
		perFile = 4 << 10
	)
	known := make(map[string]bool, len(previous))
	for _, f := range previous {
		known[f.SHA256] = true
	}

	var weight int64
	for _, f := range current {
		if !known[f.SHA256] && strings.HasPrefix(f.Name, filesFolder) {
			weight += f.Size + perFile
		}
	}

	return weight >= minimum
}
