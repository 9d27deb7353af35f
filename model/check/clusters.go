package check

import (
	"maps"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/services"
)

// minQuorumMembers is the size of the smallest quorum that survives the loss of a member.
const minQuorumMembers = 3

// checkClusters reports the cluster keys that have no effect, and quorums of an unsuitable size. The findings are
// placed on instances, because these give the values, and because the recipe often belongs to a package.
func checkClusters(s *checker) (found []diag.Problem) {
	if s.result.Holes || s.result.Loose || len(s.incompleteTypes) > 0 {
		return nil
	}

	for _, cluster := range services.Clusters(s.app) {
		found = append(found, s.checkClusterKeys(cluster)...)
		found = append(found, s.checkBindingsOfMembers(cluster)...)

		count := len(cluster.Members)
		if cluster.Majority && (count < minQuorumMembers || count%2 == 0) {
			last := cluster.Members[count-1]
			found = append(found, problemOnInstance(diag.XQuorumSize, last, model.Find(s.app.Instances, last),
				detail(diag.KindComponent, cluster.Component),
				detail(diag.KindValue, strconv.Itoa(count)),
				detail(diag.KindExpected, strconv.Itoa(max(count+1, minQuorumMembers)))))
		}
	}

	return found
}

// checkClusterKeys reports the keys of a cluster that simulations ignore.
func (s *checker) checkClusterKeys(cluster *services.Cluster) (found []diag.Problem) {
	first := cluster.Members[0]
	report := func(key string, reason diag.Phrase) {
		p := problemOnInstance(diag.XClusterKey, first, model.Find(s.app.Instances, first),
			detail(diag.KindName, key), detail(diag.KindComponent, cluster.Component))
		p.Reason = reason
		found = append(found, p)
	}

	for _, bad := range cluster.BadKeys {
		if bad.Value.Set {
			report(bad.Key, load.ClusterValueProblem(bad.Key, bad.Value.Text))
		} else {
			report(bad.Key, diag.Say("the instance exports no value for %s", bad.Variable))
		}
	}

	if found != nil {
		return found // the other findings would be consequences
	}

	needsReplication := diag.Say("it needs the key %s", model.KeyReplication)
	switch {
	case !cluster.HasPrimary() && cluster.FailoverTime > 0:
		report(model.KeyFailoverTime, needsReplication)
	case !cluster.HasPrimary() && cluster.SwitchoverTime > 0:
		report(model.KeySwitchoverTime, needsReplication)
	case cluster.FailoverNeeds == "":
	case cluster.FailoverTime == 0:
		report(model.KeyFailoverNeeds, diag.Say("it needs the key %s", model.KeyFailoverTime))
	case s.graph.Component(cluster.FailoverNeeds) == nil:
		report(model.KeyFailoverNeeds, diag.Say("there is no component %s", cluster.FailoverNeeds))
	case cluster.Quorum == nil:
		report(model.KeyFailoverNeeds, diag.Say("%s has no instances with quorum = majority", cluster.FailoverNeeds))
	}

	return found
}

// checkBindingsOfMembers reports the bindings of a cluster with a primary that another member lacks, or has with other
// values. Each name is reported once.
func (s *checker) checkBindingsOfMembers(cluster *services.Cluster) (found []diag.Problem) {
	reported := map[string]bool{}
	for _, member := range cluster.Members {
		for _, binding := range model.Find(s.app.Instances, member).Children {
			if model.ForOverride(s.graph, binding) == nil || reported[binding.Name] {
				continue
			}

			path := member + "/" + binding.Name
			for _, twin := range services.Twins([]*services.Cluster{cluster}, path) {
				if !reported[binding.Name] && !isSameBinding(binding, model.Find(s.app.Instances, twin)) {
					reported[binding.Name] = true
					found = append(found, problemOnInstance(diag.XUnequalMembers, path, binding,
						detail(diag.KindName, model.Parent(twin))))
				}
			}
		}
	}

	return found
}

// isSameBinding reports whether two instances have the same component and values. other may be nil.
func isSameBinding(binding, other *model.Instance) bool {
	valuesOf := func(i *model.Instance) map[string]string {
		values := map[string]string{}
		for _, o := range i.Overrides {
			values[o.Name] = strings.Join(strings.Fields(o.Value), " ")
		}

		return values
	}

	return other != nil && other.Component == binding.Component && maps.Equal(valuesOf(binding), valuesOf(other))
}
