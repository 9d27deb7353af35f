package edit

import (
	"slices"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model"
)

// workMachine returns the path of the machine for the workers and tasks of an application in the source form.
func workMachine(app string) string { return "/" + kebabCase(app) + "-work" }

// isActiveBalancer reports whether a component is a load balancer that has at least one instance.
func (d *Draft) isActiveBalancer(c *model.Component) bool {
	return slices.ContainsFunc(c.Imports, func(i model.Import) bool { return i.Prefix == backendFacet }) &&
		len(d.instancesOf(c.Name)) > 0
}

// balancerMachine returns the unreplicated machine that Add created for a load balancer whose component is accepted by
// the filter, or nil if there is none.
func (d *Draft) balancerMachine(filter func(component string) bool) *model.Instance {
	for _, machine := range d.Model().App.Instances {
		for _, i := range machine.Children {
			c := d.graph().Component(i.Component)
			if c != nil && filter(c.Name) && machine.Component == c.Name+"Machine" && machine.Count <= 1 &&
				d.isActiveBalancer(c) && !d.graph().Policy(c.Name).Image {
				return machine
			}
		}
	}

	return nil
}

// instantiateRelease adds the instance of the release job. In the source form, the job shares the machine of the
// workers, or else the machine of the load balancer. A machine of the web processes is not suitable, because count and
// replicate copy everything on it.
func (d *Draft) instantiateRelease(p *program) error {
	machine, err := d.ensureReleaseMachine(p)
	if err != nil {
		return err
	}
	return d.instantiate(machine, instanceText(p.component(releaseProcess), d.freeName(machine, releaseProcess), 1))
}

// ensureReleaseMachine returns the path of the machine for the release job. It adds that machine, or allows the job on
// the machine of the load balancer.
func (d *Draft) ensureReleaseMachine(p *program) (string, error) {
	shared := d.balancerMachine(func(string) bool { return true })
	if shared == nil || p.Form == ImageForm || p.On != "" ||
		model.Find(d.Model().App.Instances, workMachine(p.Name)) != nil {
		return d.ensureProcessMachine(p, releaseProcess, 1)
	}
	return "/" + shared.Name, d.allowChildren(d.graph().Component(shared.Component),
		[]string{p.component(releaseProcess)})
}

// moveReleases moves the release jobs off the machine of a load balancer that is being removed, so that the machine's
// port becomes free.
func (d *Draft) moveReleases(removed []string) error {
	from := d.balancerMachine(func(component string) bool { return slices.Contains(removed, component) })
	if from == nil {
		return nil
	}

	for _, i := range from.Children {
		c := d.graph().Component(i.Component)
		if c == nil {
			continue
		}

		p := &program{App: App{Name: c.Extends.Name, Form: d.formOf(c.Extends.Name)}}
		if p.Form != SourceForm || c.Name != p.component(releaseProcess) {
			continue
		}

		if err := d.moveRelease(p, from, "/"+from.Name+"/"+i.Name); err != nil {
			return err
		}
	}

	return nil
}

// moveRelease moves the release job at the path job from the load balancer's machine to the program's worker machine.
func (d *Draft) moveRelease(p *program, from *model.Instance, job string) error {
	text, err := refactor.Text(d.Model(), job)
	if err == nil {
		err = d.apply(refactor.Delete(d.Model(), job))
	}

	if err == nil {
		err = d.apply(refactor.RemoveEntries(d.Model(), d.graph().Component(from.Component),
			"children", []string{p.component(releaseProcess)}))
	}

	if err != nil {
		return err
	}

	machine, err := d.ensureProcessMachine(p, releaseProcess, 1)
	if err != nil {
		return err
	}

	return d.instantiate(machine, text)
}
