package edit

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/services"
)

// Delete removes a service and everything that exists only for it. The user's code is kept.
func (d *Draft) Delete(name string) error {
	s, err := d.service(name)
	if err != nil {
		return err
	}

	x := &designer{Draft: d}

	before := d.Model().App
	var components []string
	for at, i := range model.Walk(before.Instances) {
		if owns(s, at) && !slices.Contains(components, i.Component) {
			components = append(components, i.Component)
		}
	}

	for _, n := range d.Services().Dependencies {
		if n.To == s.Name && n.From != s.Name && !n.Optional {
			x.caution("%s needs %s, and loses that connection", n.From, n.To)
		}
	}

	for _, c := range s.Copies {
		x.cautionData(s, c)
	}

	for _, other := range d.Services().Services {
		if other.Name != s.Name {
			x.disconnect(&other, s)
			x.disconnect(s, &other)
		}
	}

	balances := d.imports(s.Component, backendFacet)
	ports := d.published(s)
	if len(ports) > 0 && !d.alone(s.Copies[0]) {
		x.publish(s)
	}

	x.deleteInstances(s)

	if balances && x.err == nil && d.balancer() == nil {
		x.returnPort(ports)
	}

	for _, component := range slices.Backward(components) {
		x.deleteComponent(component)
	}

	if x.err == nil {
		d.disableRolloutLines(before)
		x.deleteExternalExports(before)
		x.deleteBrokenScripts()
		x.deleteLeftovers()
	}

	d.Entitle("", "deleted %s", name)
	return x.err
}

// deleteInstances deletes all replicas of a service, and the machines that nothing else needs.
func (x *designer) deleteInstances(s *services.Service) {
	for _, c := range slices.Backward(s.Copies) {
		at := c.Path
		if x.instance(at) == nil { // it was deleted with the block that it shared with another replica
			continue
		}

		if x.alone(c) && (len(x.tasksOf(s.Component)) == 0 || !x.runsTasks(c.Machine)) {
			at = c.Machine
		}

		x.edit(refactor.DeleteBlock(x.Model(), at))
	}
}

// tasksOf returns the components of the tasks in the same program as component. A task is a job without instances,
// which only commands create.
func (d *Draft) tasksOf(component string) (tasks []string) {
	for _, other := range d.processesOf(d.graph().Component(component).Extends.Name) {
		if d.graph().Policy(other).Job && len(d.instancesOf(other)) == 0 {
			tasks = append(tasks, other)
		}
	}
	return tasks
}

// returnBalancerPort detaches the backends after the last load balancer was deleted. The first backend with a single
// replica and a known port takes over the balancer's host port.
func (x *designer) returnPort(ports []string) {
	for _, s := range x.Services().Services {
		if !x.is(s.Component, backendFacet) || x.packageOf(s.Component) != nil {
			continue
		}

		x.stopServing(&s)

		if len(ports) == 0 || len(s.Copies) > 1 || x.portOf(&s) == 0 {
			x.caution("visitors no longer reach %s", s.Name)
			continue
		}

		host := ports[0][:strings.LastIndexByte(ports[0], ':')+1]
		x.publish(&s, append(x.published(&s), fmt.Sprint(host, x.portOf(&s)))...)
		ports = nil
	}
}

// deleteComponent removes a component that has no instances and no subtypes, and then does the same for the component
// that it extends. For a component of a package, it removes the package if that is unused.
func (x *designer) deleteComponent(name string) {
	c := x.graph().Component(name)
	if x.err != nil || c == nil || len(x.instancesOf(name))+len(x.graph().Subs(c)) > 0 {
		return
	}

	if p := x.packageOf(name); p != nil {
		x.deletePackage(p.Name)
		return
	}

	for at := range model.Walk(x.Model().App.Instances) {
		if slices.Contains(x.consumersOf(at), name) {
			x.leaveBinding(at, name)
		}
	}

	x.deleteProcess(c)
	x.deleteRecipe(name)

	probe := path.Join("probes", name+".measures")
	if x.files.exists(probe) {
		x.caution("%s is deleted, because it cannot run any more", probe)
	}

	x.removeFiles(probe, probe+".properties")
	x.try(x.removeComponent(name))
	x.deleteComponent(c.Extends.Name)
}

// deletePackage removes a package unless something still uses one of its types. It then does the same for the packages
// that it required.
func (x *designer) deletePackage(name string) {
	r := x.Model()
	g := x.graph()

	p := r.Package(name)
	if _, locked := x.lock.Find(name); !locked || p == nil || x.requiredBy(name, name) != "" {
		return
	}

	for _, c := range g.Components() {
		if r.PackageOf(c.File) == p && len(x.instancesOf(c.Name)) > 0 {
			return
		}

		for _, f := range g.Facets() {
			if r.PackageOf(c.File) != p && r.PackageOf(f.File) == p && (g.HasFacet(c, f) || x.imports(c.Name, f.Name)) {
				return
			}
		}
	}

	if l, _ := x.lock.Find(name); x.Edited(l) {
		x.caution("your edits of %s are deleted", p.Dir)
	}

	if scripts := x.copiedScripts(p.Dir); len(scripts) > 0 {
		x.caution("these files are deleted, with any edits of yours: %s", strings.Join(scripts, ", "))
	}

	x.try(x.Remove(name))

	for _, need := range p.Requires {
		x.deletePackage(need.Name)
	}
}

// deleteRecipe removes the recipe folder of a component, unless the folder contains more than settings and generated
// files.
func (x *designer) deleteRecipe(component string) {
	dir := path.Dir(recipeOf(component))
	own := []string{recipeOf(component)}
	if x.formOf(component) == ImageForm {
		own = append(own, dockerfileOf(component), generatedFile(component))
		if g, _ := readGenerated(x.files, component); joined(g.Dockerfile) != x.text(dockerfileOf(component)) {
			x.caution("your edits of %s are deleted", dockerfileOf(component))
		}
	}

	entries, _ := x.files.ReadDir(dir) // a missing folder counts as empty
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !slices.Contains(own, dir+"/"+e.Name()) }) {
		x.caution("the folder %s stays, because it has your files", dir)
		return
	}

	x.removeFiles(own...)
}

// deleteProcess removes the line of a component from its Procfile. It also deletes the component's starter script if
// the user has not changed it.
func (x *designer) deleteProcess(c *model.Component) {
	if spec := x.Model().Images[c.Name]; spec != nil && spec.Values[image.KeyBuild] != "" {
		others := ""
		for _, other := range x.Model().Images { // any order: it is only searched
			if other != spec {
				others += other.Values[image.KeyCommand] + "\n"
			}
		}
		x.deleteStarter(path.Join(x.project(), spec.Values[image.KeyBuild]), spec.Values[image.KeyCommand], others)
	}

	v, runs := packages.ProcessOf(c)
	o := x.Model().Overlays[c.Name]
	if !runs || o == nil || !fs.ValidPath(o.Source) {
		return
	}

	file := path.Join(o.Source, procfile)
	kept := slices.Collect(strings.Lines(x.text(file)))
	for _, e := range slices.Backward(packages.ParseProcfile(x.text(file))) {
		if e.Name != v.Value.Text {
			continue
		}
		kept = slices.Delete(kept, e.Line-1, e.Line)
		x.deleteStarter(o.Source, e.Command, strings.Join(kept, ""))
	}

	x.setText(file, strings.Join(kept, ""))

	if len(kept) == 0 {
		x.removeFiles(file)
		if ignore := path.Join(o.Source, gitfiles.IgnoreFile); inFrench(x.text(ignore)) == inFrench(localIgnores) {
			x.removeFiles(ignore)
		}
	}
}

// deleteStarter removes the script of a command if it is still as createStarterScript wrote it, and otherCommands does
// not mention it.
func (x *designer) deleteStarter(dir, command, others string) {
	script := scriptOf(command)
	file := path.Join(dir, script)
	starter := starters[path.Ext(script)]
	data, err := fs.ReadFile(x.files, file)
	if text := string(data); err == nil && !strings.Contains(others, script) &&
		(text == starter.web || text == starter.worker) {
		x.removeFiles(file)
	}
}

// deleteExternalExports removes from the descriptor the exported variables that no component provides any more.
func (x *designer) deleteExternalExports(before *model.Application) {
	var kept []string
	for _, e := range before.Descriptor.Exports {
		if prefix, _ := model.SplitName(e.Variable); len(bind.Providers(x.graph(), prefix)) == 0 {
			x.caution("other applications no longer get %s", e.Alias)
		} else {
			kept = append(kept, e.Variable+" as "+e.Alias)
		}
	}

	if len(kept) < len(before.Descriptor.Exports) {
		x.setKey(descriptorFile, load.KeyExports, strings.Join(kept, ", "))
	}
}

// deleteBrokenScripts removes the commands that refer to something deleted, and then the rules and jobs that run those
// commands.
func (x *designer) deleteBrokenScripts() {
	for again := true; again; {
		again = false
		scripts := x.Model().Scripts
		for _, p := range x.mistakes() {
			if file := p.Place.File; slices.Contains(scripts, file) && x.files.exists(file) {
				x.caution("%s is deleted, because it cannot run any more", file)
				x.removeFiles(file)
				again = true
			}
		}
	}
}

// deleteLeftovers removes the base machine type if it is unused, the instances file if it is empty, and the rule of
// AddRepairRule if no machine is left. Anything that the user has edited is kept.
func (x *designer) deleteLeftovers() {
	if len(x.Model().App.Instances) == 0 && x.text(repairFile) == repairRule {
		x.removeFiles(repairFile)
	}
	if x.err == nil {
		x.err = x.removeGeneral()
	}

	if file := path.Join("instances", x.Model().App.Descriptor.InstanceEntry); strings.TrimSpace(x.text(file)) == "" {
		x.removeFiles(file)
		x.setKey(descriptorFile, load.KeyInstanceEntry, "")
	}
}

// inFrench translates a generated text into French, so that two texts can be compared regardless of the language in
// which they were written.
func inFrench(text string) string { return locale.File(diag.French, text) }
