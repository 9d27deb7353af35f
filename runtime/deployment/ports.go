package deployment

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// planPorts adds to c the host ports that its new machines get, so that nothing is created or stopped for a plan that
// would fail. allowFreePorts lets a free port replace a fixed port that is in use.
func (p *planner) planPorts(ctx context.Context, c *Plan, allowFreePorts bool) (err error) {
	portPlanner := p.capabilities.PortPlanner
	if portPlanner == nil {
		return nil
	}

	t := c.deployedFiles
	q := platform.PortQuery{App: p.Name, Stays: c.keepsMachine, Free: allowFreePorts, Pinned: p.Environment != ""}
	q.Promoted = c.New && q.Pinned
	for m := range platform.Machines(t.App) {
		if !c.keepsMachine(m.Path) {
			m.Properties, _ = platform.Described(t.App.Graph, m, t.Targets)
			if c.Diff.Surge[m.Path] != "" && m.Properties[model.DockerImageID] != "" {
				continue // A temporary replica of an image publishes no port.
			}
			q.Machines = append(q.Machines, m)
		}
	}

	c.ports, err = portPlanner.PlanPorts(ctx, q)
	if err != nil {
		return i18n.Errorf("look for free ports: %w", err)
	}

	for _, text := range c.ports.Notes {
		c.Notes = append(c.Notes, planline.Notef(text).About(planline.Port))
	}

	for _, r := range c.ports.Refusals {
		c.addBlocker(planline.Port, i18n.Textf("%s; take a free port with --free-ports, or publish another one in %s",
			r.Reason, portsFile(t, r.Path)))
	}

	return nil
}

// keepsMachine reports whether the machine at a path exists, and is neither replaced nor removed.
func (c Plan) keepsMachine(path string) bool {
	st, _ := c.Before.Status(path)
	if st.MachineID == "" || slices.Contains(c.Diff.Machines, path) {
		return false
	}

	if wanted := model.Find(c.deployedFiles.App.Instances, path); wanted != nil {
		return wanted.Component == st.Component
	}

	old := model.Find(c.Before.Instances, path)
	return old != nil && old.Data[manager.ByRule] != ""
}

// portsFile returns the file that publishes the ports of a machine, with the line number if that is known.
func portsFile(t *template.Template, path string) string {
	machine := model.Find(t.App.Instances, path)
	if _, own := model.WithDockerNames(machine.Data)[model.DockerPorts]; own {
		return machine.File
	}

	for _, i := range machine.Children {
		if spec := t.Images[i.Component]; spec != nil && spec.Values[image.KeyPorts] != "" {
			return fmt.Sprint(spec.File, ":", spec.Lines[image.KeyPorts])
		}
	}

	return template.InheritedTarget(t.App.Graph, t.Targets, machine.Component).File
}

// closedPortNotes warns about the published ports that do not answer while their machines are replaced. source is
// the folder of the application.
func closedPortNotes(c Plan, source string) (notes []planline.Line) {
	claims := heldClaims(c.Before)
	for _, path := range c.Diff.Machines {
		if c.keepsPortsOpen(path) {
			continue
		}

		ports, known := c.ports.Held[path]
		for _, claim := range claims[path] {
			if port := claim.Port.Port(); port != 0 && !known {
				ports = append(ports, port)
			}
		}

		for _, port := range slices.Sorted(slices.Values(ports)) {
			notes = append(notes, c.closedPortNote(path, port, source))
		}
	}

	return slices.Compact(notes)
}

// keepsPortsOpen reports whether other replicas answer at the published ports of a machine while it is replaced.
func (c Plan) keepsPortsOpen(machine string) bool {
	requested := c.Before.Requested[machine]
	if !c.sharesPorts || requested[model.DockerImageID] == "" || platform.ModelKeys(requested)[model.DockerPorts] == "" {
		return false
	}

	hasOwnPorts := requested[target.PortsKey] != ""
	return c.Diff.SurgeServes(machine) || (!hasOwnPorts && !c.hasSoleReplica(machine))
}

// Balanced returns the paths of the instances whose visitors can go to any replica, through a proxy or a cluster.
func (c Plan) Balanced() []string {
	paths := c.Proxied()
	for _, st := range c.Before.Statuses {
		if c.keepsPortsOpen(model.Parent(st.Path)) {
			paths = append(paths, st.Path)
		}
	}

	return paths
}

// ReadyCallers returns the components whose agents direct them to the ready replicas of their imports.
func (c Plan) ReadyCallers() []string {
	if !c.sharesNames {
		return nil
	}

	return c.deployedFiles.UsedImages()
}

// closedPortNote returns the warning about one port of the machine at a path. For a service that may be a web service,
// it names the command that adds a load balancer.
func (c Plan) closedPortNote(path string, port uint16, source string) planline.Line {
	s := serviceOn(c.deployedFiles.App, path)

	spec := c.deployedFiles.Images[s.Component]
	if spec == nil || len(s.Copies) != 1 || services.KindOf(s.Component, spec.Values[image.KeyImage]) != "" {
		return planline.Warningf("port %d does not answer while %s is replaced", port, s.Name)
	}

	command := "roboconf init --balancer haproxy"
	if _, err := os.Stat(filepath.Join(source, config.InitRecord)); err != nil {
		command = "roboconf scale " + s.Name + "=2"
	}

	return planline.Warningf("port %d does not answer while %s is replaced; a web service avoids that with: %s",
		port, s.Name, command)
}

// ForgetPorts discards the ports that are remembered for an application that is not deployed, so that it starts with
// its usual ports again.
func (h Handle) ForgetPorts() error {
	provider := h.openProvider(nil)
	defer provider.Close()

	if portPlanner := platform.CapabilitiesOf(provider).PortPlanner; portPlanner != nil {
		return portPlanner.ForgetPorts(h.Name)
	}

	return nil
}
