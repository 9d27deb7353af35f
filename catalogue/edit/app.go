package edit

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/rollout"
)

// AppPackage is the package that runs the lines of a Procfile.
const AppPackage = "app"

// webProcess and releaseProcess are the process names that have a special meaning in a Procfile.
const (
	webProcess     = detect.WebProcess
	releaseProcess = detect.ReleaseProcess
)

// backendFacet is the facet that a load balancer imports from the web processes.
const backendFacet = "http-backend"

// NoBalancer is the value of App.Balancer that requests no load balancer.
const NoBalancer = "none"

// App describes a user's program that AddApp adds to an application.
type App struct {
	// Name is the name of the program's component. If it is empty, it is derived from the name of the application.
	Name string
	// Source is the program's folder, relative to the application. If it is empty, AddApp searches for it.
	Source string
	// Form says how the program is deployed. If it is empty, the program keeps its current form, or AddApp chooses one
	// that works.
	Form Form
	// Start and Program are passed on as detect.Choices.Start and detect.Choices.App. If one is empty, its value from
	// the previous AddApp is used.
	Start, Program string
	// Needs lists the facets or packages for which the program gets a binding. If it is nil, a new image gets the
	// services that the program's drivers suggest.
	Needs []catalogue.Ref
	// Packages lists Debian packages to install in addition to those that the program's files suggest.
	Packages []string
	// Count is the number of web processes. Zero means one.
	Count int
	// Cron maps the name of each process that is a scheduled task to its cron expression.
	Cron map[string]string
	// Balancer is the package of the load balancer in front of the web processes. If it is empty, the application's
	// existing balancer is used, or else haproxy.
	Balancer string
	// Port is the host port, or range of ports, at which the balancer is published. If it is empty, the balancer keeps
	// its current port or gets the default range.
	Port string
	// On is the path of an existing machine for all processes. If it is empty, new machines are added.
	On string
}

// AddApp adds a component for each process of a program, together with instances, services and a load balancer. If the
// program was added before, AddApp adds what is missing and removes the processes that are no longer in its Procfile.
func (d *Draft) AddApp(ctx context.Context, a App) error {
	named := a.Name != ""

	if err := d.resolveAppName(&a); err != nil {
		return err
	}

	p, err := d.readProgram(ctx, a)
	if err == nil {
		err = d.checkSource(p, named)
	}
	if err == nil {
		err = d.switchForm(p)
	}
	if err == nil {
		err = p.checkOptions()
	}
	if err == nil {
		err = d.ensureFormPackage(ctx, p)
	}

	if err == nil {
		err = d.removeStaleProcesses(p)
	}

	if err != nil {
		return err
	}

	added, err := d.declareApp(p)
	if err == nil {
		err = d.instantiateApp(p, added)
	}
	if err == nil {
		err = d.addServices(ctx, p)
	}
	if err == nil && (slices.Contains(added, webProcess) || a.Balancer != "") {
		err = d.addBalancer(ctx, a.Balancer)
	}
	if err == nil && a.Port != "" {
		err = d.setBalancerPort(a.Port)
	}

	if err == nil && slices.Contains(added, releaseProcess) {
		err = d.instantiateRelease(p)
	}

	d.ensureRepairRule()

	if d.createIfMissing(model.RolloutFile, rollout.Starter) {
		d.note("with %s, a changed recipe of any component is now rolled out in place", model.RolloutFile)
	}

	return err
}

// ensureFormPackage copies the package that the program's form needs into the application.
func (d *Draft) ensureFormPackage(ctx context.Context, p *program) error {
	name := AppPackage
	if p.Form == ImageForm {
		name = "base"
	}

	_, err := d.ensurePackage(ctx, catalogue.Ref{Location: name})
	return err
}

// resolveAppName sets a.Name to its default if it is empty, and then validates the name and the number of web
// processes.
func (d *Draft) resolveAppName(a *App) error {
	g := d.graph()
	a.Name = cmp.Or(a.Name, pascalCase(d.Model().App.Descriptor.Name))
	switch c := g.Component(a.Name); {
	case !model.IsTypeName(a.Name):
		return i18n.Errorf("%q cannot be the name of a component: write letters, digits, _ and -, such as Shop", a.Name)
	case c != nil && d.formOf(a.Name) == "" && d.buildsFolder(a.Name, a.Source):
		return i18n.Errorf("%s runs the folder %s already, as a part of the project", a.Name, filepath.Base(a.Source))
	case g.Facet(a.Name) != nil, c != nil && d.formOf(a.Name) == "":
		return i18n.Errorf("the graph has a type %s already; choose another name: roboconf add app NAME", a.Name)
	case a.Count < 0 || a.Count > 1000:
		return i18n.Errorf("%d is no number of web processes; write one from 1 to 1000", a.Count)
	}

	return nil
}

// buildsFolder reports whether the image of a component is built from a folder with the same last name as source.
func (d *Draft) buildsFolder(component, source string) bool {
	spec := d.Model().Images[component]
	return spec != nil && source != "" && path.Base(spec.Values[image.KeyBuild]) == filepath.Base(source)
}

// Sources returns the source folder of each program that AddApp has added, keyed by the program's component.
func (d *Draft) Sources() map[string]string {
	all := map[string]string{}
	for _, c := range d.graph().Components() {
		if o := d.Model().Overlays[c.Name]; c.Extends.Name == "App" && o != nil && o.Source != "" {
			all[c.Name] = o.Source
		} else if g, err := readGenerated(d.files, c.Name); err == nil {
			all[c.Name] = g.Source
		}
	}

	return all
}

// checkSource prevents a program from accidentally replacing another program of the same name that has a different
// source folder. If the user chose the name explicitly, which named says, the replacement only needs confirmation.
// checkSource also adds a note if the source is inside the folder of another program.
func (d *Draft) checkSource(p *program, named bool) error {
	sources := d.Sources()
	for _, dir := range sources { // any order: the note is the same
		if sources[p.Name] == "" && dir != p.Source && isWithin(dir, p.Source) {
			d.note("another application has the source folder %q, so a change in %s restarts it too; "+
				"move that one to its own folder", dir, p.Source)
		}
	}

	switch before := sources[p.Name]; {
	case before == "" || before == p.Source:
	case named:
		d.caution("%s will run the folder %s in place of %s", p.Name, p.Source, before)
	default:
		return i18n.Errorf("%s runs the folder %s already; give another application its own name: roboconf add app NAME",
			p.Name, before)
	}

	return nil
}

// programTemplate declares the base component that all processes of a program extend.
const programTemplate = "# What the processes of %s have in common.\n%[1]s {\n\t%s: %s;\n}\n"

// declareApp declares the missing components of a program, and writes the recipes of all its components. It returns the
// names of the processes that it has declared.
func (d *Draft) declareApp(p *program) (added []string, err error) {
	if d.graph().Component(p.Name) == nil {
		property, value := p.Form.baseProperty()
		err = d.declare(programTemplate, p.Name, property, value)
	}

	for _, line := range p.processes {
		name := p.component(line.name)
		text := ""
		if c := d.graph().Component(name); err != nil || (c != nil && c.Extends.Name == p.Name) {
			continue
		}

		facet, exports := p.facetAndExports(line.name)
		if facet != "" {
			text = "\tfacets: " + facet + ";\n"
		}

		if p.hasProcess(releaseProcess) && line.name != releaseProcess {
			text += "\timports: " + p.component(releaseProcess) + ".process;\n"
		}
		if line.name == webProcess && p.Form == SourceForm && p.looksStateless() {
			text += statelessLines
		}

		added = append(added, line.name)
		err = d.declare("%s {\n\textends: %s;\n%s\texports: process = %s%s;\n}\n",
			name, p.Name, text, line.name, exports)
	}

	if err == nil && slices.Contains(added, releaseProcess) {
		err = d.addReleaseImports(p)
	}

	switch {
	case err != nil:
	case p.Form == ImageForm:
		err = d.writeImage(p)
	default:
		d.writeSettings(p)
	}

	return added, err
}

// facetAndExports returns the facet for the component of a process, and the text to append to its exports. Both may be
// empty.
func (p *program) facetAndExports(process string) (facet, exports string) {
	switch {
	case p.Form == ImageForm && process == webProcess:
		return backendFacet, fmt.Sprintf(", port = %d", p.port)
	case p.Form == ImageForm:
		return "", ""
	case process == webProcess:
		return webFacet, ""
	case process == releaseProcess || p.Cron[process] != "":
		return "app-job", ""
	}

	return "app-worker", ""
}

// addReleaseImports makes the existing processes of a program import its new release job, so that they wait for it too.
func (d *Draft) addReleaseImports(p *program) error {
	job := p.component(releaseProcess)
	for _, line := range p.processes {
		c := d.graph().Component(p.component(line.name))
		waits := slices.ContainsFunc(c.Imports, func(i model.Import) bool { return i.Prefix == job })
		if line.name == releaseProcess || waits {
			continue
		}

		if err := d.apply(refactor.AddEntry(d.Model(), c, "imports", job+".process")); err != nil {
			return err
		}
	}

	return nil
}

// addServices adds a binding for each service that the user named. If the user named none, a new image gets the
// services that its drivers suggest, and any other program only gets a hint.
func (d *Draft) addServices(ctx context.Context, p *program) error {
	needs := p.Needs
	if needs == nil && p.description != nil {
		for _, n := range p.description.Needs {
			name := string(n.Service)
			switch found := catalogue.Find(name); {
			case found == nil:
				d.note("%s: %s needs %s, which has no package; roboconf init runs its image",
					p.sourceLocation(n.At), n.Driver, name)
			case d.importsFrom(p.Name, found):
			case p.Form == ImageForm && p.previousForm == "":
				needs = append(needs, catalogue.Ref{Location: name})
				d.note("%s: %s suggests %s; --needs none leaves it out", p.sourceLocation(n.At), n.Driver, name)
			default:
				d.note("%s: %s suggests %s; to add it: roboconf add %[3]s --for %s",
					p.sourceLocation(n.At), n.Driver, name, p.Name)
			}
		}
	}

	for _, need := range needs {
		if err := d.Add(ctx, Service{Ref: need, For: []string{p.Name}}); err != nil {
			return err
		}
	}

	return nil
}

// importsFrom reports whether a component imports a facet that a package provides.
func (d *Draft) importsFrom(component string, p *catalogue.Package) bool {
	return slices.ContainsFunc(d.graph().Imports(d.graph().Component(component)), func(i model.Import) bool {
		return slices.Contains(p.Provides(), i.Prefix)
	})
}

// addBalancer adds the load balancer package with the given name. With an empty name it adds haproxy, unless the
// application already has a balancer. With NoBalancer it does nothing.
func (d *Draft) addBalancer(ctx context.Context, name string) error {
	if name == NoBalancer {
		return nil
	}

	if name != "" || !slices.ContainsFunc(d.graph().Components(), d.isActiveBalancer) {
		ref, err := catalogue.ParseRef(cmp.Or(name, "haproxy"))
		if err == nil {
			err = d.Add(ctx, Service{Ref: ref})
		}

		if err != nil {
			return err
		}
	}

	if !slices.ContainsFunc(d.graph().Components(), d.isActiveBalancer) {
		// This also happens if a type of the application hides the package's type of the same name.
		return cmp.Or(d.verify(), i18n.Errorf("%s is no balancer; choose haproxy, nginx or %s", name, NoBalancer))
	}

	return nil
}

// ensureRepairRule adds a rule that replaces lost machines, unless a script already uses @repair.
func (d *Draft) ensureRepairRule() {
	if slices.ContainsFunc(d.Model().App.Scripts,
		func(s model.Script) bool { return strings.Contains(s.Text, "@repair") }) {
		return
	}

	if d.AddRepairRule() == nil {
		d.note("to replace lost machines (not hosts): roboconf do accept rules repair")
	}
}
