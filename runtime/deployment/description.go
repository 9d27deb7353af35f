package deployment

import (
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/managerd"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// portBlockers returns a blocker for each machine of an environment whose published ports would have to change, which
// is not possible. The other steps of the plan would move the application to closed ports.
func (p *planner) portBlockers(diff plan.Plan, t *template.Template, app managerd.App) (blockers []i18n.Text) {
	if p.Environment == "" {
		return nil
	}

	var paths []string
	for _, r := range diff.Refused {
		if r.Ports {
			paths = append(paths, r.Path)
		}
	}

	for m := range platform.ModelMachines(t) { // The target of the component may publish ports too.
		st, _ := app.Status(m.Path)
		// Only a manager knows the requested properties, and it makes the plan that is applied.
		requested, known := app.Requested[m.Path]
		walled := known && st.MachineID != "" && target.OverSSH(target.For(p.Target, m.Path, m.Component))
		if walled && st.Component == m.Component && !slices.Equal(openPorts(requested), openPorts(m.Properties)) {
			paths = appendNew(paths, []string{m.Path})
		}
	}

	for _, path := range paths {
		blockers = append(blockers, i18n.Textf("the published ports of %s cannot change while it is deployed; to "+
			"replace the machine, with its disk and address, run this in the folder of the application, then "+
			"deploy again: %s", path, p.undeployCommand(path)))
	}

	return blockers
}

// unchangedMachineNotes warns about cloud machines and hosts that keep other packages or volumes than the files
// specify.
func (p *planner) unchangedMachineNotes(t *template.Template, app managerd.App) (notes []planline.Line) {
	if !p.Platform().Remote {
		return nil
	}

	for m := range platform.ModelMachines(t) {
		st, _ := app.Status(m.Path)

		requested, known := app.Requested[m.Path]
		was := machineDescription(requested)
		is := machineDescription(m.Properties)
		same := was[target.PackagesKey] == is[target.PackagesKey] && was[target.VolumesKey] == is[target.VolumesKey]
		if known && st.MachineID != "" && st.Component == m.Component && !same {
			notes = append(notes, planline.Warningf("%s keeps the packages and volumes that it was created with; "+
				"to replace the machine, run %s, then deploy again",
				m.Path, p.undeployCommand(m.Path)).About(planline.MachineDiffers))
		}
	}

	return notes
}

// undeployNotes returns the undeploy command for each machine whose settings cannot change, except for machines that
// portBlockers reports.
func (p *planner) undeployNotes(diff plan.Plan) (notes []planline.Line) {
	for _, r := range diff.Refused {
		if r.Settings && (p.Environment == "" || !r.Ports) {
			notes = append(notes, planline.Notef("to replace %s, with its disk, run %s, then apply the files again",
				r.Path, p.undeployCommand(r.Path)))
		}
	}
	return notes
}

func (p *planner) undeployCommand(path string) string {
	if p.Environment == "" {
		return shellword.Join("roboconf", "do", "undeploy", path)
	}
	return shellword.Join("roboconf", "do", "-e", p.Environment, "undeploy", path)
}

// machineDescription returns the packages, ports and volumes that a cloud machine or a host gets from the given model
// properties.
func machineDescription(machine map[string]string) map[string]string {
	p := map[string]string{}
	platform.AddDescription(p, machine)
	return p
}

// openPorts returns the ports that a firewall opens for a machine with the given model properties.
func openPorts(machine map[string]string) []model.PublishedPort {
	ports, _ := model.OpenPorts(machineDescription(machine)[target.PortsKey]) // A description has no invalid ports.
	return ports
}
