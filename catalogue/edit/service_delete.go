package edit

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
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
	s, err := d.findService(name)
	if err != nil {
		return err
	}

	isCluster := d.isClusterServer(s.Component)
	if servers := d.clusterServers(); servers != nil && d.isPartOfCluster(s) && !isCluster {
		return i18n.Errorf("%s cannot fail over without %s; delete the database, or make it a single server",
			d.Services().At(servers[0]).Name, name)
	}

	ed := &serviceEditor{Draft: d}

	before := d.Model().App
	var components []string
	for at, i := range model.Walk(before.Instances) {
		if ownsInstance(s, at) && !slices.Contains(components, i.Component) {
			components = append(components, i.Component)
		}
	}

	var providers []string
	for _, n := range d.Services().Dependencies {
		if n.From == s.Name && n.To != s.Name {
			providers = append(providers, d.Services().Named(n.To).Component)
		}

		if n.To == s.Name && n.From != s.Name && !n.Optional {
			ed.caution("%s needs %s, and loses that connection", n.From, n.To)
		}
	}

	for _, c := range s.Copies {
		ed.checkReplicaRemoval(s, c, ed.writableVolumes(s, c))
	}

	for _, other := range d.Services().Services {
		if other.Name != s.Name {
			ed.disconnect(&other, s)
			ed.disconnect(s, &other)
		}
	}

	balances := d.importsPrefix(s.Component, backendFacet)
	ports := d.publishedPorts(s)
	if len(ports) > 0 && !d.hasOwnMachine(s.Copies[0]) {
		ed.setPublishedPorts(s)
	}

	ed.deleteInstances(s)

	if isCluster {
		ed.removePeers()
	}

	if balances && ed.err == nil && d.balancer() == nil {
		ed.returnBalancerPort(ports)
	}

	for _, component := range slices.Backward(components) {
		ed.deleteComponent(component)
	}

	// An import that several services satisfy only goes with the component, so their addresses are unused only now.
	for _, component := range providers {
		if ed.err == nil && ed.graph().Component(component) != nil {
			ed.dropAddressExports(component)
		}
	}

	if ed.err == nil {
		d.disableRolloutLines(before)
		ed.deleteExternalExports(before)
		ed.deleteBrokenScripts()
		ed.deleteLeftovers()
	}

	d.SetTitle("", "deleted %s", name)
	d.question = i18n.Textf("Delete %s?", name)

	return ed.err
}

// deleteInstances deletes all replicas of a service, and the machines that nothing else needs.
func (ed *serviceEditor) deleteInstances(s *services.Service) {
	for _, c := range slices.Backward(s.Copies) {
		at := c.Path
		if ed.instance(at) == nil { // it was deleted with the block that it shared with another replica
			continue
		}

		if ed.hasOwnMachine(c) && (len(ed.tasksOf(s.Component)) == 0 || !ed.runsTasks(c.Machine)) {
			at = c.Machine
		}

		ed.applyEdits(refactor.DeleteBlock(ed.Model(), at))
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
func (ed *serviceEditor) returnBalancerPort(ports []string) {
	for _, s := range ed.Services().Services {
		if !ed.isSubtype(s.Component, backendFacet) || ed.packageOf(s.Component) != nil {
			continue
		}

		ed.removeBackend(&s)

		if len(ports) == 0 || len(s.Copies) > 1 || ed.portOf(&s) == 0 {
			ed.caution("users can no longer reach %s", s.Name)
			continue
		}

		host := ports[0][:strings.LastIndexByte(ports[0], ':')+1]
		ed.setPublishedPorts(&s, append(ed.publishedPorts(&s), fmt.Sprint(host, ed.portOf(&s)))...)
		ports = nil
	}
}

// deleteComponent removes a component that has no instances and no subtypes, and then does the same for the component
// that it extends. For a component of a package, it removes the package if that is unused.
func (ed *serviceEditor) deleteComponent(name string) {
	c := ed.graph().Component(name)
	if ed.err != nil || c == nil || len(ed.instancesOf(name))+len(ed.graph().Subs(c)) > 0 {
		return
	}

	if p := ed.packageOf(name); p != nil {
		ed.deletePackage(p.Name)
		return
	}

	for at := range model.Walk(ed.Model().App.Instances) {
		if slices.Contains(ed.consumersOf(at), name) {
			ed.leaveBinding(at, name)
		}
	}

	ed.deleteProcess(c)
	ed.deleteRecipe(name)

	probe := path.Join("probes", name+".measures")
	if ed.files.exists(probe) {
		ed.caution("%s is deleted, because it cannot run any more", probe)
	}

	ed.removeFiles(probe, probe+".properties")
	ed.recordError(ed.removeComponent(name))
	ed.deleteComponent(c.Extends.Name)
}

// deletePackage removes a package unless something still uses one of its types. It then does the same for the packages
// that it required.
func (ed *serviceEditor) deletePackage(name string) {
	r := ed.Model()
	g := ed.graph()

	p := r.Package(name)
	if _, locked := ed.lock.Find(name); !locked || p == nil || ed.requiredByClause(name, name) != "" {
		return
	}

	for _, c := range g.Components() {
		if r.PackageOf(c.File) == p && len(ed.instancesOf(c.Name)) > 0 {
			return
		}

		for _, f := range g.Facets() {
			if r.PackageOf(c.File) != p && r.PackageOf(f.File) == p &&
				(g.HasFacet(c, f) || ed.importsPrefix(c.Name, f.Name)) {
				return
			}
		}
	}

	if l, _ := ed.lock.Find(name); ed.Edited(l) {
		ed.caution("your edits of %s are deleted", p.Dir)
	}

	if scripts := ed.copiedScripts(p.Dir); len(scripts) > 0 {
		ed.caution("these files are deleted, with any edits of yours: %s", strings.Join(scripts, ", "))
	}

	ed.recordError(ed.Remove(name))

	for _, need := range p.Requires {
		ed.deletePackage(need.Name)
	}
}

// deleteRecipe removes the recipe folder of a component, unless the folder contains more than settings and generated
// files.
func (ed *serviceEditor) deleteRecipe(component string) {
	dir := path.Dir(recipeOf(component))
	own := []string{recipeOf(component)}
	if ed.formOf(component) == ImageForm {
		own = append(own, dockerfileOf(component), GeneratedFile(component))
		if g, _ := readGenerated(ed.files, component); joinLines(g.Dockerfile) != ed.text(dockerfileOf(component)) {
			ed.caution("your edits of %s are deleted", dockerfileOf(component))
		}
	}

	entries, _ := ed.files.ReadDir(dir) // a missing folder counts as empty
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return !slices.Contains(own, dir+"/"+e.Name()) }) {
		ed.caution("the folder %s stays, because it has your files", dir)
		return
	}

	ed.removeFiles(own...)
}

// deleteProcess removes the line of a component from its Procfile. It also deletes the component's starter script if
// the user has not changed it.
func (ed *serviceEditor) deleteProcess(c *model.Component) {
	if spec := ed.Model().Images[c.Name]; spec != nil && spec.Values[image.KeyBuild] != "" {
		others := ""
		for _, other := range ed.Model().Images { // any order: it is only searched
			if other != spec {
				others += other.Values[image.KeyCommand] + "\n"
			}
		}
		ed.deleteStarter(path.Join(ed.projectDir(), spec.Values[image.KeyBuild]), spec.Values[image.KeyCommand], others)
	}

	v, runs := packages.ProcessOf(c)
	o := ed.Model().Overlays[c.Name]
	if !runs || o == nil || !fs.ValidPath(o.Source) {
		return
	}

	file := path.Join(o.Source, procfile)
	kept := slices.Collect(strings.Lines(ed.text(file)))
	for _, e := range slices.Backward(packages.ParseProcfile(ed.text(file))) {
		if e.Name != v.Value.Text {
			continue
		}
		kept = slices.Delete(kept, e.Line-1, e.Line)
		ed.deleteStarter(o.Source, e.Command, strings.Join(kept, ""))
	}

	ed.setText(file, strings.Join(kept, ""))

	if len(kept) == 0 {
		ed.removeFiles(file)
		if ignore := path.Join(o.Source, gitfiles.IgnoreFile); inFrench(ed.text(ignore)) == inFrench(localIgnores) {
			ed.removeFiles(ignore)
		}
	}
}

// deleteStarter removes the script of a command if it is still as createStarterScript wrote it, and otherCommands does
// not mention it.
func (ed *serviceEditor) deleteStarter(dir, command, otherCommands string) {
	script := scriptOf(command)
	file := path.Join(dir, script)
	data, err := fs.ReadFile(ed.files, file)
	if err == nil && !strings.Contains(otherCommands, script) && isStarterScript(script, string(data)) {
		ed.removeFiles(file)
	}
}

// deleteExternalExports removes from the descriptor the exported variables that no component provides any more.
func (ed *serviceEditor) deleteExternalExports(before *model.Application) {
	var kept []string
	for _, e := range before.Descriptor.Exports {
		if prefix, _ := model.SplitName(e.Variable); len(bind.Providers(ed.graph(), prefix)) == 0 {
			ed.caution("other applications no longer get %s", e.Alias)
		} else {
			kept = append(kept, e.Variable+" as "+e.Alias)
		}
	}

	if len(kept) < len(before.Descriptor.Exports) {
		ed.setKey(descriptorFile, load.KeyExports, strings.Join(kept, ", "))
	}
}

// deleteBrokenScripts removes the commands that refer to something deleted, and then the rules and jobs that run those
// commands.
func (ed *serviceEditor) deleteBrokenScripts() {
	for again := true; again; {
		again = false
		scripts := ed.Model().Scripts
		for _, p := range ed.newSevereProblems() {
			if file := p.Place.File; slices.Contains(scripts, file) && ed.files.exists(file) {
				ed.caution("%s is deleted, because it cannot run any more", file)
				ed.removeFiles(file)
				again = true
			}
		}
	}
}

// deleteLeftovers removes the base machine type if it is unused, the instances file if it is empty, and the rule of
// AddRepairRule if no machine is left. Anything that the user has edited is kept.
func (ed *serviceEditor) deleteLeftovers() {
	if len(ed.Model().App.Instances) == 0 && ed.text(repairFile) == repairRule {
		ed.removeFiles(repairFile)
	}
	if ed.err == nil {
		ed.err = ed.removeBaseMachine()
	}

	if file := path.Join("instances", ed.Model().App.Descriptor.InstanceEntry); strings.TrimSpace(ed.text(file)) == "" {
		ed.removeFiles(file)
		ed.setKey(descriptorFile, load.KeyInstanceEntry, "")
	}
}

// inFrench translates a generated text into French, so that two texts can be compared regardless of the language in
// which they were written.
func inFrench(text string) string { return locale.File(diag.French, text) }
