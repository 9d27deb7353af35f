package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// tier returns the copies of a machine, named as by the loader.
func tier(count int) []*model.Instance {
	if count == 0 {
		return nil
	}
	if count == 1 {
		return []*model.Instance{{Name: "web", Component: "VM", Count: 1}}
	}

	var all []*model.Instance
	for n := range count {
		all = append(all, &model.Instance{
			Name:      fmt.Sprintf("web%0*d", len(fmt.Sprint(count)), n+1),
			Component: "VM",
			Count:     count,
		})
	}

	return all
}

// A changed count adds or removes copies at the end and keeps the others, although their names would be different.
func TestAnotherCountKeepsCopies(t *testing.T) {
	graph := model.NewGraph([]*model.Component{{Name: "VM", Installer: model.Ref{Name: model.MachineInstaller}}}, nil)
	for _, c := range []struct {
		counts []int // applied one after the other
		want   string
	}{
		{[]int{4, 1}, "remove /web2 remove /web3 remove /web4"},
		{[]int{1, 3}, "add /web2 add /web3"},
		{[]int{9, 10}, "add /web10"},
		{[]int{10, 8}, "remove /web09 remove /web10"},
		{[]int{4, 1, 0}, "remove /web1"},
		{[]int{4, 1, 2}, "add /web2"},
		{[]int{3, 3}, ""},
	} {
		have := tier(c.counts[0])
		files := tier(c.counts[0])
		got := ""
		for _, count := range c.counts[1:] {
			var statuses []manager.Status
			for _, i := range have {
				statuses = append(statuses, manager.Status{
					Path:      "/" + i.Name,
					Component: "VM",
					Machine:   true,
					State:     lifecycle.DeployedStarted,
				})
			}

			now := tier(count)
			p := plan.Make(plan.Want{App: &model.Application{Graph: graph, Instances: now}}, plan.Have{
				Graph:     graph,
				Instances: have,
				Statuses:  statuses,
				Files:     files,
			})

			var steps []string
			for _, s := range p.Steps {
				switch s.Kind {
				case plan.Add:
					steps = append(steps, "add "+s.Path)
					have = append(have, &model.Instance{Name: s.Path[1:], Component: "VM"})
				case plan.Remove:
					steps = append(steps, "remove "+s.Path)
					have = withoutIndexes(have, s.Path[1:])
				}
			}

			got = strings.Join(steps, " ")
			files = now
		}

		if got != c.want {
			t.Errorf("counts %v: %q, want %q", c.counts, got, c.want)
		}
	}
}

func withoutIndexes(list []*model.Instance, name string) (rest []*model.Instance) {
	for _, i := range list {
		if i.Name != name {
			rest = append(rest, i)
		}
	}
	return rest
}
