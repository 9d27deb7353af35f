package deployment

import (
	"cmp"
	"maps"
	"slices"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// stepLines returns the lines of the steps or of the phases, with the prices of the machines that they create.
func (c Plan) stepLines() []planline.Line {
	lines := c.Diff.Lines()
	if len(c.Diff.Phases) == 0 {
		for n, s := range c.Diff.Steps {
			lines[n] = withPrice(lines[n], c.priceOf(s.Kind, s.Path))
		}
	}

	for n, phase := range c.Diff.Phases {
		var sum price.Bill
		for _, s := range c.Diff.Steps[phase.First-1 : phase.Last] {
			if b := c.priceOf(s.Kind, s.Path); b != nil {
				sum.Month += b.Month
				sum.Unknown += b.Unknown
				sum.Lines = append(sum.Lines, b.Lines...)
				sum.Currency = cmp.Or(sum.Currency, b.Currency)
				sum.Date = cmp.Or(sum.Date, b.Date)
			}
		}

		if len(sum.Lines) > 0 {
			lines[n] = withPrice(lines[n], &sum)
		}
	}

	return lines
}

// addSurgeMachines adds the temporary machines of the rollout to c.deployedFiles, because they need prices, quotas,
// hosts and images too.
func (c *Plan) addSurgeMachines() {
	app := c.deployedFiles.App
	app.Instances = slices.Clip(app.Instances)
	for _, s := range c.Diff.Steps {
		if add, ok := s.Op.(manager.Add); ok && c.Diff.Surge[s.Path] != "" {
			app.Instances = append(app.Instances, add.Instance)
		}
	}
}

// surgeNotes returns notes about surprising effects of the temporary machines: another target, and extra costs.
func (p *planner) surgeNotes(c Plan) (notes []planline.Line) {
	var billed []string
	for _, path := range slices.Sorted(maps.Keys(c.Diff.Surge)) {
		if c.priceOf(plan.Start, path) != nil {
			billed = append(billed, path)
		}

		if original := c.Diff.Surge[path]; target.ElementOf(p.Target, original, "") == original &&
			target.ElementOf(p.Target, path, "") != path {
			notes = append(notes,
				planline.Warningf("%s gets the target of its component, not that of %s", path, original))
		}
	}

	if billed != nil {
		notes = append(notes,
			planline.Notef("prices and quotas include what exists only during the rollout: %s", api.Few(billed)))
	}

	return notes
}

// removedLate returns the instances that an ordered plan undeploys only after it has added a machine. The new machine
// cannot use their hosts.
func (c Plan) removedLate() map[string]bool {
	late := map[string]bool{}
	added := false
	for _, s := range c.Diff.Steps {
		added = added || (s.Kind == plan.Start && model.Parent(s.Path) == "" && c.Diff.Ordered())
		if added && s.Kind == plan.Undeploy {
			late[s.Path] = true
		}
	}

	return late
}
