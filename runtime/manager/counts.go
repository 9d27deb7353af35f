package manager

import (
	"fmt"

	"github.com/roboconf/workbench/runtime/manager/reaction"
)

// count returns how many instances of a component are in some subtrees, without those that are being removed.
func (a *app) count(component string, tops ...int32) (sum int) {
	for _, i := range tops {
		if n := &a.nodes[i]; !n.dying {
			if n.decl.Component == component {
				sum++
			}
			sum += a.count(component, n.children...)
		}
	}
	return sum
}

// countAt is count for the subtree at a path, which may not exist.
func (a *app) countAt(component, path string) int {
	if i, there := a.paths[path]; there {
		return a.count(component, i)
	}
	return 0
}

// withinLimits refuses an operation of a command that would pass a limit of its rule (RUL-24). A rule at its limit does
// not run at all; this is for a run that changes several instances, or that waited for its turn.
func (a *app) withinLimits(key string, op Op) error {
	name, _ := reaction.Split(key)
	r := a.auto.files().rule(name)
	if r == nil || r.Effect == reaction.Repaired || !r.Most.Set() && !r.Least.Set() {
		return nil
	}
	most, least := r.Most.Component.Text, r.Least.Component.Text
	added, ended := 0, 0
	switch op := op.(type) {
	case Add:
		if op.Instance.Component == most {
			added = 1
		}
	case Replicate:
		added = a.countAt(most, op.Path)
	case StopAll:
		ended = a.countAt(least, op.Path)
	case UndeployAll:
		ended = a.countAt(least, op.Path)
	case Remove:
		ended = a.countAt(least, op.Path)
	}
	switch {
	case added > 0 && a.count(most, a.roots...)+added > r.Most.Count:
		return fmt.Errorf("the rule %s allows at most %d %s", name, r.Most.Count, most)
	case ended > 0 && a.count(least, a.roots...)-ended < r.Least.Count:
		return fmt.Errorf("the rule %s keeps at least %d %s", name, r.Least.Count, least)
	}
	return nil
}
