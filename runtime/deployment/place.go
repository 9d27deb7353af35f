package deployment

import (
	"context"
	"maps"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/platform"
)

// placeMachines adds to c the host of each new machine, or a blocker if no host is available. creates is true if the
// plan creates machines.
func (p *planner) placeMachines(ctx context.Context, c *Plan, app managerd.App, creates bool) {
	placer := p.capabilities.Placer
	if placer == nil || p.Environment == "" {
		return
	}

	q := platform.Placement{App: p.Name, Packages: map[string][]string{}}
	described := map[string]map[string]string{} // These properties include the volumes.
	for m := range platform.ModelMachines(c.deployedFiles) {
		described[m.Path], _ = platform.Description(m.Properties)
	}

	for m := range platform.Machines(c.deployedFiles.App) {
		if all := described[m.Path]; all != nil {
			maps.Copy(all, m.Properties)
			m.Properties = all
		}

		st, _ := app.Status(m.Path)
		m.MachineID = st.MachineID
		if creates || m.MachineID != "" {
			q.Machines = append(q.Machines, m)
		}
		if creates && m.MachineID == "" && p.Recipes == Run {
			q.Packages[m.Path] = packagesOn(c.deployedFiles.App, m.Path)
		}
	}

	late := c.removedLate()
	for _, st := range app.Statuses {
		if st.Machine && !late[st.Path] && model.Find(c.deployedFiles.App.Instances, st.Path) == nil {
			q.Leaving = append(q.Leaving, st.Path)
		}
	}

	places := placer.Place(ctx, q)
	c.hosts = places.Hosts
	c.moves = places.Moves
	c.Notes = append(c.Notes, planline.Notes(places.Notes)...)
	c.Blockers = append(c.Blockers, places.Blockers...)
}

// packagesOn returns the Debian packages of the instances on a machine.
func packagesOn(app *model.Application, machine string) (list []string) {
	for _, i := range model.Walk(model.Find(app.Instances, machine).Children) {
		list = appendNew(list, strings.Fields(app.Graph.Policy(i.Component).Packages))
	}
	return list
}

// reviewWithCluster adds to c the notes and blockers that a cluster reports for the new and the replaced machines.
func (p *planner) reviewWithCluster(ctx context.Context, c *Plan, app managerd.App) {
	if reviewer := p.capabilities.Reviewer; reviewer != nil {
		status := func(path string) manager.Status {
			st, _ := app.Status(path)
			return st
		}

		notes, blockers := reviewer.Review(ctx, platform.Review{
			App:      p.Name,
			Template: c.deployedFiles,
			Status:   status,
			Replaced: c.Diff.Machines,
			Surge:    c.Diff.Surge,
		})

		c.addRemarks(notes, blockers)
	}
}

// savePlannedHosts stores the hosts that a plan has chosen, so that its machines get them.
func (s *Running) savePlannedHosts(c Plan) error {
	if len(c.hosts) == 0 {
		return nil
	}
	return s.ForPlatform().KeepPlannedHosts(c.hosts)
}

// addRemarks adds the notes and the blockers that a plan does not have yet.
func (c *Plan) addRemarks(notes []planline.Line, blockers []i18n.Text) {
	c.Notes = appendNew(c.Notes, notes)
	c.Blockers = appendNew(c.Blockers, blockers)
}
