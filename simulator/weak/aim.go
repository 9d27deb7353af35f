package weak

import (
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/replicas"
)

// Aim returns a loss with the path of the replica that shows its predicted effect in a run. A loss stands for several
// equal replicas, but a caller without a load balancer uses only one of them, and any member of a cluster may be its
// primary. primaries are the paths of the present primaries or of their parts, as far as they are known.
func (s *Subject) Aim(l Loss, statuses []manager.Status, primaries []string) Loss {
	if l.Role != "" {
		l.Path = s.findMember(l, primaries)
		return l
	}

	callers := s.countFirstImports(statuses)
	for _, other := range l.Alike {
		if callers(other) > callers(l.Path) {
			l.Path = other
		}
	}

	return l
}

// countFirstImports returns a function that counts the instances that use an instance at or below a path, because it is
// their first import of a prefix.
func (s *Subject) countFirstImports(statuses []manager.Status) func(path string) int {
	var first []string
	for _, st := range statuses {
		for k, imp := range st.Imports {
			_, isBalanced := replicas.Parse(imp)
			isFirst := k == 0 || st.Imports[k-1].Prefix != imp.Prefix
			isPeer := s.Services.At(st.Path) == s.Services.At(imp.Path)
			if isFirst && !isBalanced && !isPeer && model.MayBalance(imp.Prefix) {
				first = append(first, imp.Path)
			}
		}
	}

	return func(path string) (count int) {
		for _, used := range first {
			if model.Within(used, path) {
				count++
			}
		}
		return count
	}
}

// findMember returns the path of the process or the machine that has the role of a loss now.
func (s *Subject) findMember(l Loss, primaries []string) string {
	isLost := func(member string) bool { return model.Within(member, l.Path) }
	at := slices.IndexFunc(s.Services.Clusters, func(c *services.Cluster) bool {
		return c.HasPrimary() && slices.ContainsFunc(c.Members, isLost)
	})
	if at < 0 {
		return l.Path
	}

	members := s.Services.Clusters[at].Members
	isPrimary := func(member string) bool {
		return slices.ContainsFunc(primaries, func(path string) bool { return model.Within(path, member) })
	}
	hasRole := func(member string) bool { return isPrimary(member) == (l.Role == Primary) }

	lost := members[slices.IndexFunc(members, isLost)]
	found := slices.IndexFunc(members, hasRole)
	if found < 0 || hasRole(lost) {
		return l.Path
	}

	// The loss is that of the member, or of one of its ancestors.
	path := members[found]
	for ; lost != l.Path && model.Parent(path) != ""; lost = model.Parent(lost) {
		path = model.Parent(path)
	}

	return path
}

// PrimaryChecks returns the URL of primary_check for each exporter that the instances of a run import.
func PrimaryChecks(statuses []manager.Status) map[string]string {
	checks := map[string]string{}
	for _, st := range statuses {
		for _, imp := range st.Imports {
			if r, _ := replicas.Parse(imp); r.PrimaryCheck != "" {
				checks[imp.Path] = r.PrimaryCheck
			}
		}
	}

	return checks
}
