package edit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/cron"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/model/textfile"
)

// AppPackage is the package that runs the lines of a Procfile.
const AppPackage = "app"

// Lines of a Procfile with a meaning.
const (
	web     = "web"
	release = "release"
)

// backendFacet is what a balancer imports.
const backendFacet = "http-backend"

// NoBalancer is the value of App.Balancer for none.
const NoBalancer = "none"

// App is an application with a Procfile to add.
type App struct {
	// Name is that of its component; "" for one after the application.
	Name string
	// Source is the folder of the Procfile, relative to the application; "" to look for it.
	Source string
	// Needs are facets or packages that it gets a binding of.
	Needs []catalogue.Ref
	// Packages are Debian packages besides those that its files suggest.
	Packages []string
	// Count is the number of web processes; 0 for one.
	Count int
	// Cron has the times of the processes that are scheduled tasks.
	Cron map[string]string
	// Balancer is the package in front of the web processes; "" for one that the application has, else haproxy.
	Balancer string
	// On is the path of a machine for all processes; "" for new ones.
	On string
}

// AddApp adds a component for each line of a Procfile, with instances, services and a balancer. For an application that
// is there already, it adds what is missing, and removes the processes whose lines are gone.
func (d *Draft) AddApp(ctx context.Context, a App) error {
	if _, err := d.obtain(ctx, catalogue.Ref{Location: AppPackage}); err != nil {
		return err
	}
	named := a.Name != ""
	if err := d.nameApp(&a); err != nil {
		return err
	}
	dir, processes, err := d.readProcesses(a)
	if err == nil {
		err = d.checkSource(a.Name, named, dir)
	}
	if err == nil {
		err = d.removeProcesses(a, processes)
	}
	if err != nil {
		return err
	}
	added, err := d.declareApp(a, dir, processes)
	if err == nil {
		err = d.instantiateApp(a, added)
	}
	for _, need := range a.Needs {
		if err == nil {
			err = d.Add(ctx, Service{Ref: need, For: []string{a.Name}})
		}
	}
	if err == nil && (slices.Contains(added, web) || a.Balancer != "") {
		err = d.addBalancer(ctx, a.Balancer)
	}
	d.ignoreLocal()
	d.addRepair()
	if d.create(model.RolloutFile, rollout.Starter) {
		d.note("with %s, a changed recipe of any component is now rolled out in place", model.RolloutFile)
	}
	return err
}

func (d *Draft) nameApp(a *App) error {
	g := d.graph()
	a.Name = cmp.Or(a.Name, camel(d.Model().App.Descriptor.Name))
	switch c := g.Component(a.Name); {
	case !model.IsTypeName(a.Name):
		return fmt.Errorf("%q cannot be the name of a component: write letters, digits, _ and -, such as Shop", a.Name)
	case g.Facet(a.Name) != nil, c != nil && c.Extends.Name != "App":
		return fmt.Errorf("the graph has a type %s already; choose another name: roboconf add app NAME", a.Name)
	case a.Count < 0 || a.Count > 1000:
		return fmt.Errorf("%d is no number of web processes; write one from 1 to 1000", a.Count)
	}
	return nil
}

// checkSource keeps a second application from taking the place of the first by mistake.
func (d *Draft) checkSource(name string, named bool, dir string) error {
	if dir != "." && slices.Contains(d.before.Sources(), ".") && d.before.Overlays[name] == nil {
		d.note("another application has the source folder \".\", so a change in %s restarts it too; move that one to its own folder", dir)
	}
	switch o := d.before.Overlays[name]; {
	case o == nil || o.Source == "" || o.Source == dir:
	case named:
		d.caution("%s will run the folder %s in place of %s", name, dir, o.Source)
	default:
		return fmt.Errorf("%s runs the folder %s already; give another application its own name: roboconf add app NAME",
			name, o.Source)
	}
	return nil
}

// readProcesses returns the source folder and the lines of its Procfile.
func (d *Draft) readProcesses(a App) (dir string, list []process, err error) {
	if dir, err = d.sourceFolder(a); err != nil {
		return "", nil, err
	}
	file := path.Join(dir, procfile)
	text, form, err := textfile.Read(d.files, file)
	if err == nil && (form.OldMac || form.Encoding != textfile.UTF8 && form.Encoding != textfile.Windows1252) {
		err = fmt.Errorf("a shell cannot read %s; save it as UTF-8 with usual line ends", file)
	}
	if err == nil {
		list, err = parseProcfile(file, text)
	}
	if err != nil {
		return "", nil, err
	}
	var names []string
	for _, p := range list {
		names = append(names, p.name)
	}
	for _, name := range slices.Sorted(maps.Keys(a.Cron)) {
		if !slices.Contains(names, name) || name == web || name == release {
			tasks := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return name == web || name == release })
			return "", nil, fmt.Errorf("%s has no task %s that could run at certain times%s", file, name, choices(name, tasks))
		}
		if _, err := cron.Parse(a.Cron[name], ""); err != nil {
			return "", nil, fmt.Errorf("the times of %s: %w", name, err)
		}
	}
	if a.Count > 1 && !slices.Contains(names, web) {
		return "", nil, fmt.Errorf("the count is that of web processes, and %s has no line web", file)
	}
	d.note("%s: %s", file, strings.Join(names, ", "))
	d.noteDependencies(dir)
	return dir, list, nil
}

// declareApp declares the components that are missing, and returns their processes.
func (d *Draft) declareApp(a App, dir string, processes []process) (added []string, err error) {
	if d.graph().Component(a.Name) == nil {
		err = d.declare("# What the processes of %s have in common.\n%s {\n\textends: App;\n}\n", path.Join(dir, procfile), a.Name)
	}
	d.writeSettings(a, dir, processes)
	imports := ""
	if slices.ContainsFunc(processes, func(p process) bool { return p.name == release }) {
		imports = "\timports: " + a.Name + camel(release) + ".process;\n"
	}
	for _, p := range processes {
		name, facet, imports := a.Name+camel(p.name), "app-worker", imports
		if c := d.graph().Component(name); err != nil || c != nil && c.Extends.Name == a.Name {
			continue
		}
		switch {
		case p.name == web:
			facet = "app-web"
		case p.name == release:
			facet, imports = "app-job", ""
		case a.Cron[p.name] != "":
			facet = "app-job"
		}
		added = append(added, p.name)
		err = d.declare("%s {\n\textends: %s;\n\tfacets: %s;\n%s\texports: process = %s;\n}\n",
			name, a.Name, facet, imports, p.name)
	}
	if err == nil && slices.Contains(added, release) {
		err = d.awaitRelease(a, processes)
	}
	return added, err
}

// awaitRelease lets the processes that were there before a release job wait for it too.
func (d *Draft) awaitRelease(a App, processes []process) error {
	job := a.Name + camel(release)
	for _, p := range processes {
		c := d.graph().Component(a.Name + camel(p.name))
		if p.name == release || slices.ContainsFunc(c.Imports, func(i model.Import) bool { return i.Prefix == job }) {
			continue
		}
		if err := d.apply(refactor.AddEntry(d.Model(), c, "imports", job+".process")); err != nil {
			return err
		}
	}
	return nil
}

// writeSettings writes the source folder and the Debian packages into the recipe of an application.
func (d *Draft) writeSettings(a App, dir string, processes []process) {
	file := path.Join("graph", a.Name, load.RecipeFile)
	text := d.text(file)
	have := strings.Fields(strings.ReplaceAll(properties.Parse(text).Value(load.KeyPackages), ",", " "))
	all := slices.Concat(have, d.debianPackages(dir, processes), a.Packages)
	slices.Sort(all)
	text = withKey(text, load.KeySource, dir)
	if all = slices.Compact(all); len(all) > len(have) {
		text = withKey(text, load.KeyPackages, strings.Join(all, ", "))
	}
	d.setText(file, text)
}

// instantiateApp adds the instances of new processes: machines for the web, and one for all others.
func (d *Draft) instantiateApp(a App, added []string) error {
	if slices.Contains(added, web) {
		if err := d.instantiateWeb(a); err != nil {
			return err
		}
	} else if have := len(d.instancesOf(a.Name + camel(web))); a.Count > 0 && a.Count != have {
		return fmt.Errorf("%s has %d web processes already; change count: in its instances file", a.Name, have)
	}
	for _, name := range slices.Sorted(maps.Keys(a.Cron)) {
		if !slices.Contains(added, name) {
			return fmt.Errorf("%s is a task already; change its times in scheduler/", a.Name+camel(name))
		}
	}
	others := slices.DeleteFunc(slices.Clone(added), func(name string) bool { return name == web })
	if len(others) == 0 {
		return nil
	}
	machine, err := d.appMachine(a, "work", 1)
	for _, name := range others {
		if err != nil {
			return err
		}
		if a.Cron[name] != "" {
			d.schedule(a, name, machine)
		} else {
			err = d.instantiate(machine, instanceText(a.Name+camel(name), d.freeName(machine, identifier(name)), 1))
		}
	}
	return err
}

func (d *Draft) instantiateWeb(a App) error {
	machine, err := d.appMachine(a, web, a.Count)
	if err != nil {
		return err
	}
	count := 1
	if a.On != "" {
		count = a.Count
	}
	text := instanceText(a.Name+camel(web), d.freeName(machine, web), count)
	if a.Balancer != NoBalancer && d.hasBackends() { // a balancer would mix the requests of both
		host := identifier(a.Name) + ".localhost"
		text = strings.TrimSuffix(text, "}\n") + "\thost: " + host + ";\n}\n"
		d.note("the balancer serves another application too, so %s gets only the requests for its host, %s", a.Name, host)
	}
	return d.instantiate(machine, text)
}

// hasBackends reports whether the application has instances for a balancer.
func (d *Draft) hasBackends() bool {
	f := d.graph().Facet(backendFacet)
	return f != nil && slices.ContainsFunc(d.graph().Members(f), func(c *model.Component) bool {
		return len(d.instancesOf(c.Name)) > 0
	})
}

// appMachine returns the path of the machine for a role, and adds it if it is missing. Of copies it returns the first.
func (d *Draft) appMachine(a App, role string, count int) (string, error) {
	if a.On != "" {
		on, machine, err := d.machineAt(a.On)
		if err != nil {
			return "", err
		}
		return on, d.allow(d.graph().Component(machine.Component), []string{a.Name})
	}
	component, err := d.machineType([]string{a.Name})
	if err != nil {
		return "", err
	}
	name := identifier(a.Name) + "-" + role
	if i := model.Find(d.Model().App.Instances, "/"+name); i != nil && i.Component == component {
		return "/" + name, nil
	}
	before := d.instancesOf(component)
	if err := d.instantiate("", instanceText(component, d.freeName("", name), count)); err != nil {
		return "", err
	}
	after := d.instancesOf(component)
	if at := slices.IndexFunc(after, func(path string) bool { return !slices.Contains(before, path) }); at >= 0 {
		return after[at], nil
	}
	return "", fmt.Errorf("the machine %s cannot be added: %w", name, d.verify())
}

func instanceText(component, name string, count int) string {
	text := "instance of " + component + " {\n\tname: " + name + ";\n"
	if count > 1 {
		text += fmt.Sprintf("\tcount: %d;\n", count)
	}
	return text + "}\n"
}

// schedule writes the command of a task and its job. The task has no instance in the files, because each up would run
// that.
func (d *Draft) schedule(a App, process, machine string) {
	command := identifier(a.Name + "-" + process)
	d.create(path.Join("commands", command+".commands"), strings.NewReplacer(
		"COMPONENT", a.Name+camel(process), "NAME", d.freeName(machine, identifier(process)),
		"MACHINE", machine).Replace(taskCommand))
	d.create(path.Join("scheduler", command+".properties"),
		fmt.Sprintf("job-name = %[1]s\ncommand-file-name = %[1]s\ncron = %[2]s\n", command, a.Cron[process]))
	d.note("%s runs at %s, and with: roboconf run %s", process, a.Cron[process], command)
}

const taskCommand = `# Runs the task once. A run that failed has left its instance, with its output in roboconf logs.
if exists MACHINE/NAME undeploy all MACHINE/NAME
if exists MACHINE/NAME wait until MACHINE/NAME is not deployed for at most 1m
if exists MACHINE/NAME delete MACHINE/NAME
create COMPONENT as NAME under MACHINE
deploy and start all MACHINE/NAME
wait until MACHINE/NAME is deployed and started for at most 15m
undeploy all MACHINE/NAME
wait until MACHINE/NAME is not deployed for at most 1m
delete MACHINE/NAME
`

// addBalancer adds a balancer, unless a component of the application imports the web processes already.
func (d *Draft) addBalancer(ctx context.Context, name string) error {
	if name == NoBalancer {
		return nil
	}
	balances := func(c *model.Component) bool {
		return slices.ContainsFunc(c.Imports, func(i model.Import) bool { return i.Prefix == backendFacet }) &&
			len(d.instancesOf(c.Name)) > 0
	}
	if name != "" || !slices.ContainsFunc(d.graph().Components(), balances) {
		ref, err := catalogue.ParseRef(cmp.Or(name, "haproxy"))
		if err == nil {
			err = d.Add(ctx, Service{Ref: ref})
		}
		if err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(d.graph().Components(), balances) {
		// A type of the application with the same name hides that of the package.
		return cmp.Or(d.verify(), fmt.Errorf("%s is no balancer; choose haproxy, nginx or %s", name, NoBalancer))
	}
	return nil
}

// addRepair writes a rule that replaces lost machines, unless a rule repairs already.
func (d *Draft) addRepair() {
	if slices.ContainsFunc(d.Model().App.Scripts, func(s model.Script) bool { return strings.Contains(s.Text, "@repair") }) {
		return
	}
	if d.create("rules.autonomic/repair.drl", "rule \"repair\"\nwhen\n\t@machine-dead\nthen\n\t@repair\nend\n") {
		d.note("lost machines are replaced after: roboconf do accept rules repair")
	}
}
