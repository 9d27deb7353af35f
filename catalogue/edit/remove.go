package edit

import (
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/packages"
)

// Remove removes a package, the instances of its components, and everything that Add wrote for them.
func (d *Draft) Remove(name string) error {
	p := d.Model().Package(name)
	before := d.Model().App

	if _, err := d.findLocked(name); err != nil {
		return err
	}

	if by := d.requiredByClause(name, name); by != "" {
		return i18n.Errorf("the application needs %s%s; remove that one first", name, by)
	}

	if p != nil {
		var own []string
		for _, c := range d.graph().Components() {
			if d.Model().PackageOf(c.File) == p {
				own = append(own, c.Name)
			}
		}

		for _, file := range d.copiedScripts(p.Dir) {
			d.files.remove(file)
		}

		d.loaded = nil

		if err := d.moveReleases(own); err != nil {
			return err
		}

		if err := d.removeImports(own); err != nil {
			return err
		}

		if err := d.removeInstances(own); err != nil {
			return err
		}

		if err := d.removeChildren(own); err != nil {
			return err
		}
	}

	d.files.removeAll(path.Join(packages.Dir, name))
	d.setLock(d.lock.Without(name))
	d.disableRolloutLines(before)

	if len(d.Model().App.Instances) == 0 { // the graph must keep at least one machine type
		return nil
	}

	return d.removeBaseMachine()
}

// processesOf returns an iterator over the processes that the graph declares for a program. It yields the name and the
// component of each process.
func (d *Draft) processesOf(app string) iter.Seq2[string, string] {
	components := d.graph().Components()
	return func(yield func(process, component string) bool) {
		for _, c := range components {
			if v, runs := packages.ProcessOf(c); runs && c.Extends.Name == app && !yield(v.Value.Text, c.Name) {
				return
			}
		}
	}
}

// removeStaleProcesses removes the components of the processes that are no longer in the Procfile, and of the workers
// that become scheduled tasks.
func (d *Draft) removeStaleProcesses(p *program) error {
	for name, component := range d.processesOf(p.Name) {
		switch {
		case !p.hasProcess(name):
			d.caution("the Procfile has no line %s any more, so %s is removed", name, component)
		case p.Cron[name] != "" && !d.graph().Policy(component).Job:
			d.caution("the worker %s is replaced by a task", component)
		default:
			continue
		}

		if err := d.removeProcess(p.Name, name, component); err != nil {
			return err
		}
	}

	return nil
}

// removeProcess removes the component of a process, together with its schedule and its image recipe.
func (d *Draft) removeProcess(app, process, component string) error {
	_, script, job := taskFiles(app, process)
	if d.graph().Policy(component).Job && strings.Contains(d.text(script), component) {
		d.files.remove(script)
		d.files.remove(job)
		d.loaded = nil

		at := workMachine(app)
		if i := model.Find(d.Model().App.Instances, at); i != nil && len(i.Children) == 0 && !d.runsTasks(at) {
			if err := d.apply(refactor.Delete(d.Model(), at)); err != nil {
				return err
			}
		}
	}

	if d.graph().Policy(component).Image {
		d.files.remove(recipeOf(component))
		d.loaded = nil
	}

	return d.removeComponent(component)
}

// removeComponent removes a component together with its instances and the imports, children entries and rollout lines
// that refer to it.
func (d *Draft) removeComponent(name string) error {
	defer d.disableRolloutLines(d.Model().App)
	for _, remove := range []func([]string) error{d.removeImports, d.removeInstances, d.removeChildren} {
		if err := remove([]string{name}); err != nil {
			return err
		}
	}
	return d.apply(refactor.DeleteComponent(d.Model(), d.graph().Component(name)))
}

// removeImports removes the mandatory imports of the application's own components that only the components in removed
// can satisfy.
func (d *Draft) removeImports(removed []string) error {
	g := d.graph()
	for _, c := range g.Components() {
		if d.Model().PackageOf(c.File) != nil || slices.Contains(removed, c.Name) {
			continue
		}

		for _, i := range c.Imports {
			publishers := slices.DeleteFunc(slices.Clone(g.Components()), func(p *model.Component) bool {
				return i.External || i.Optional || !bind.Publishes(g, p, i.Prefix)
			})
			stays := func(p *model.Component) bool { return !slices.Contains(removed, p.Name) }
			if len(publishers) == 0 || slices.ContainsFunc(publishers, stays) {
				continue
			}

			d.caution("%s does not import %s any more", c.Name, i.Full())

			for _, name := range d.handwrittenImages(c.Name) {
				(&serviceEditor{Draft: d}).dropVariables(name, i.Prefix, templateTag(i.Prefix, "url"))
			}

			if err := d.apply(refactor.RemoveEntries(d.Model(),
				d.graph().Component(c.Name), "imports", []string{i.Full()})); err != nil {
				return err
			}
		}
	}

	return nil
}

// removeInstances deletes the instances of the given components, and the machines that Add created only for them.
func (d *Draft) removeInstances(components []string) error {
	isOwn := func(i *model.Instance) bool { return slices.Contains(components, i.Component) }
	for {
		found := ""
		for path, i := range model.Walk(d.Model().App.Instances) {
			alone := len(i.Children) > 0 &&
				!slices.ContainsFunc(i.Children, func(c *model.Instance) bool { return !isOwn(c) })
			goes := isOwn(i) || (alone &&
				(onlyAddsChildren(d.graph().Component(i.Component), components) || d.isSpareMachine(path, i)))
			if goes && (found == "" || !strings.HasPrefix(path, found+"/")) {
				found = path // keep the last match, because only the last replica of a block can be deleted
			}
		}

		if found == "" {
			return nil
		}

		d.note("the next up or deploy removes %s; volumes stay until roboconf volume remove", found)

		if err := d.apply(refactor.Delete(d.Model(), found)); err != nil {
			return err
		}
	}
}

// isSpareMachine reports whether AddApp created a machine for the processes on it, and no scheduled task runs there.
func (d *Draft) isSpareMachine(path string, machine *model.Instance) bool {
	process := d.graph().Component(machine.Children[0].Component)
	return process != nil && onlyAddsChildren(d.graph().Component(machine.Component), []string{process.Extends.Name}) &&
		!d.runsTasks(path)
}

// runsTasks reports whether any script refers to an instance on the given machine.
func (d *Draft) runsTasks(machine string) bool {
	return slices.ContainsFunc(d.Model().App.Scripts, func(s model.Script) bool {
		return strings.Contains(s.Text, machine+"/")
	})
}

// onlyAddsChildren reports whether c extends another component and adds nothing to it except children from the given
// list.
func onlyAddsChildren(c *model.Component, children []string) bool {
	return c != nil && c.Extends.Name != "" && len(c.Children) > 0 &&
		len(c.Exports)+len(c.Imports)+len(c.Facets) == 0 &&
		!slices.ContainsFunc(c.Children, func(r model.Ref) bool { return !slices.Contains(children, r.Name) })
}

// removeChildren removes the given components from the children of the application's own components. It deletes an
// unused machine type that existed only to host them.
func (d *Draft) removeChildren(components []string) error {
	for _, c := range d.graph().Components() {
		var err error
		c = d.graph().Component(c.Name)
		switch {
		case d.Model().PackageOf(c.File) != nil:
		case onlyAddsChildren(c, components) && len(d.instancesOf(c.Name)) == 0 &&
			!d.files.exists(path.Join("graph", c.Name)):
			err = d.apply(refactor.DeleteComponent(d.Model(), c))
		default:
			err = d.apply(refactor.RemoveEntries(d.Model(), c, "children", components))
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// copiedScripts returns the application's copies of the commands, jobs, rules and probes of the package in dir,
// including the renamed copies for a second server.
func (d *Draft) copiedScripts(dir string) (files []string) {
	for _, name := range d.Model().All {
		original, inside := strings.CutPrefix(name, dir+"/")
		if !inside || !slices.Contains(scriptFolders, path.Dir(original)) {
			continue
		}

		files = append(files, original)
		ext := path.Ext(original)
		for _, i := range d.Model().App.Instances {
			files = append(files, strings.TrimSuffix(original, ext)+"-"+kebabCase(i.Name)+ext)
		}
	}

	return slices.DeleteFunc(files, func(file string) bool { return !d.files.exists(file) })
}
