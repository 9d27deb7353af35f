package check

import (
	"strconv"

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
