package external

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
)

// Any member of a cluster can be its primary. What an environment says about one member, or about a binding on it,
// therefore holds for all members.

// withValuesOfTwins returns the values of an environment, which are keyed by PATH.NAME, together with the same values
// for the other members of clusters. A value that is written for such a member wins.
func withValuesOfTwins(app *model.Application, values map[string]string) map[string]string {
	clusters := services.Clusters(app)
	if clusters == nil || len(values) == 0 {
		return values
	}

	all := maps.Clone(values)
	for path := range model.Walk(app.Instances) {
		for _, key := range slices.Sorted(maps.Keys(values)) {
			name, isOwn := strings.CutPrefix(key, path+".")
			if !isOwn {
				continue
			}

			for _, twin := range existingTwins(app, clusters, path) {
				if _, isSet := all[twin+"."+name]; !isSet {
					all[twin+"."+name] = values[key]
				}
			}
		}
	}

	return all
}

func existingTwins(app *model.Application, clusters []*services.Cluster, path string) []string {
	return slices.DeleteFunc(services.Twins(clusters, path), func(twin string) bool {
		return model.Find(app.Instances, twin) == nil
	})
}

// unusedHelpers returns the instances that only existed for the removed members of a cluster, such as those of its
// quorum, or their machines if nothing else is left on them.
func unusedHelpers(app *model.Application, cluster *services.Cluster) (tops []string) {
	isLeft := func(member string) bool { return model.Find(app.Instances, member) != nil }
	if cluster.Quorum == nil || slices.ContainsFunc(cluster.Members, isLeft) {
		return nil
	}

	for _, path := range cluster.Quorum.Members {
		top := ""
		for at := path; at != ""; at = model.Parent(at) {
			i := model.Find(app.Instances, at)
			if i == nil || len(i.Children) > 1 || isSubtreeNeeded(app, at, i) {
				break
			}

			top = at
		}

		if top != "" {
			tops = append(tops, top)
		}
	}

	return tops
}
