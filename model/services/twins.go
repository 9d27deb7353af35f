package services

import (
	"slices"

	"github.com/roboconf/workbench/model"
)

// Twins returns the paths that correspond to a path on the other members of a cluster with a primary. path is that of a
// member, or of an instance on it such as a binding. The result is nil for other paths, and may name missing instances.
func Twins(clusters []*Cluster, path string) (twins []string) {
	for _, c := range clusters {
		at := slices.IndexFunc(c.Members, func(member string) bool { return model.Within(path, member) })
		if at < 0 || !c.HasPrimary() {
			continue
		}

		for _, member := range c.Members {
			if member != c.Members[at] {
				twins = append(twins, member+path[len(c.Members[at]):])
			}
		}
	}

	return twins
}
