package weak

import (
	"slices"

	"github.com/roboconf/workbench/model/services"
)

// findSplits fills s.splits. For each import that leads to several servers with unreplicated data, it lists the paths
// of those exporters.
func (s *Subject) findSplits(disposable []string) {
	for _, split := range services.ExportersOf(s.App).Splits() {
		var paths []string
		for _, source := range split.Sources {
			path := source.Path()
			if !slices.Contains(disposable, s.Services.At(path).Component) {
				paths = append(paths, path)
			}
		}

		s.splits = append(s.splits, paths)
	}
}

// splitsData reports whether a loss makes consumers switch to a server with different data.
func (s *Subject) splitsData(l Loss) bool {
	survives := func(path string) bool { return !l.includes(path) }

	return slices.ContainsFunc(s.splits, func(paths []string) bool {
		return slices.ContainsFunc(paths, l.includes) && slices.ContainsFunc(paths, survives)
	})
}

// markSplit corrects the outcome of a loss that splits data. Requests may succeed again soon, but on the wrong data.
func (l *Loss) markSplit() {
	l.Split = true
	l.Seconds = 0
	l.OnceAccepted = nil

	if l.Visitors != NoVisitors {
		l.Visitors = Partial
		l.Lasting = true
	}
}
