package check

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/model/diag"
)

// checkIsolationInClusters reports the images whose isolation is weaker in the cluster of an environment.
func (s *checker) checkIsolationInClusters(e config.Environment) {
	entry, found := e.File.Find(config.KeyTarget)
	if !found || !e.IsCluster(s.fsys) {
		return
	}

	for _, component := range slices.Sorted(maps.Keys(s.result.Images)) {
		if keys := s.result.Images[component].IsolationKeys(); len(keys) > 0 {
			e.Add(diag.XIsolationNotKept, entry.ValueSpan,
				detail(diag.KindName, strings.Join(keys, ", ")), detail(diag.KindComponent, component))
		}
	}
}
