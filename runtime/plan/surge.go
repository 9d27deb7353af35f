package plan

import (
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/plan/search"
)

// maxSurgeMachines limits a surge that asks for more temporary machines than there are machines to upgrade.
const maxSurgeMachines = 20

// isSurge reports whether a line starts temporary replicas.
func isSurge(l rollout.Line) bool { return l.Kind == rollout.Surge || l.Kind == rollout.BlueGreen }

// addSurge adds units that replicate the machines on which the type of a line is upgraded or restarted. It returns the
// number of instances of that type on the temporary machines.
func (o *orderer) addSurge(l rollout.Line) (instances int) {
	files := indexByName(AsDeployed(o.want.App.Instances, o.have.Statuses))

	var originals []*model.Instance
	taken := map[string]bool{}
	seen := map[string]bool{}
	machines := 0
	for _, u := range o.units {
		root, _, _ := strings.Cut(u.topInstance().path[1:], "/")
		taken[root] = true
		if seen[root] || u.changesDatabase {
			continue
		}
		if o.countMatching(u.before, l.Subject) == 0 || o.countMatching(u.after, l.Subject) == 0 {
			continue
		}
		if o.want.Overlap["/"+root] == OverlapNever {
			continue
		}

		seen[root] = true
		machines++

		if i := files[root]; i != nil && o.copyBranch(i, l.Subject.Type, false) != nil {
			originals = append(originals, i)
		}
	}

	if l.Kind == rollout.Surge {
		asked := l.Amount.Ceil(machines)
		machines = min(asked, max(machines, maxSurgeMachines))
		if machines < asked && originals != nil {
			o.warn("%s is limited to %d, because no more replicas are needed", l.Cite(), machines)
		}
	}

	for k := 0; k < machines && originals != nil; k++ {
		original := originals[k%len(originals)]
		decl := o.copyBranch(original, l.Subject.Type, false)
		decl.Name = model.FreeName(original.Name+"-surge", func(name string) bool {
			return taken[name] || files[name] != nil || o.status["/"+name] != nil
		})
		taken[decl.Name] = true

		if o.want.Overlap["/"+original.Name] == OverlapTrial {
			decl.Data = trialData(o.want.Snapshots["/"+original.Name])
		}

		reason := i18n.Raw(l.String())
		if machines == 1 && o.canSucceed(original, l) {
			decl.Data = successorData(original, decl)
			reason = i18n.Textf("it starts the new version, and then becomes %s", "/"+original.Name)
		}

		u := o.addUnit(unit{surgeOf: "/" + original.Name, reason: reason})
		u.appendAddition(addition{decl: decl, reason: u.reason})
		instances += o.countMatching(u.after, l.Subject)
	}

	return instances
}

// copyBranch copies the instances of a type in the tree i, together with the instances above and below them. It returns
// nil if the tree has no instance of the type. Their neighbours are left out, because a second database would be empty
// and a job would run twice. Machines lose their data, such as published ports and volumes. inside is true below an
// instance of the type.
func (o *orderer) copyBranch(i *model.Instance, typ string, inside bool) *model.Instance {
	g := o.want.App.Graph
	c := &model.Instance{Name: i.Name, Component: i.Component, Channels: i.Channels, Overrides: i.Overrides}
	if !g.IsMachine(g.Component(i.Component)) {
		c.Data = i.Data
	}

	comesWithParent := inside && !g.Policy(i.Component).Job
	inside = comesWithParent || slices.Contains(o.typesOf(i.Component), typ)
	needed := inside
	for _, child := range i.Children {
		if copied := o.copyBranch(child, typ, inside); copied != nil {
			c.Children = append(c.Children, copied)
			needed = true
		} else if model.IsStandIn(child) { // A stand-in serves only its own machine.
			c.Children = append(c.Children, child)
		}
	}

	if !needed {
		return nil
	}

	return c
}

// surgesFor returns the numbers of the groups of temporary replicas that must run before a group is upgraded.
func (o *orderer) surgesFor(g *group) (numbers []int) {
	staged := func(p unitInstance) bool { return !o.want.Back && o.hasStages(p.decl.Component) }
	isStagedRepair := g.rank == rankBroken && slices.ContainsFunc(g.units[0].before, staged)
	waits := g.rank == rankUpgrade || isStagedRepair
	if !waits || g.Change == search.Keep {
		return nil
	}

	for k, other := range o.groups {
		replicatesGroup := func(l rollout.Line) bool {
			return isSurge(l) && o.countMatching(g.units[0].before, l.Subject) > 0 &&
				o.countMatching(other.units[0].after, l.Subject) > 0
		}
		if other.Temporary && slices.ContainsFunc(o.lines, replicatesGroup) {
			numbers = append(numbers, k)
		}
	}

	return numbers
}
