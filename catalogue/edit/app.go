package edit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rollout"
)

// AppPackage is the package that runs the lines of a Procfile.
const AppPackage = "app"

// Lines of a Procfile with a meaning.
const (
	web     = detect.WebProcess
	release = detect.ReleaseProcess
)

// backendFacet is what a balancer imports.
const backendFacet = "http-backend"

// NoBalancer is the value of App.Balancer for none.
const NoBalancer = "none"

// App is a program to add.
type App struct {
	// Name is that of its component; "" for one after the application.
	Name string
	// Source is its folder, relative to the application; "" to look for it.
	Source string
	// Form is "" for the one that it has, or else for one that works.
	Form Form
	// Start and Program are detect.Choices.Start and App; "" for those of the last time.
	Start, Program string
	// Needs are facets or packages that it gets a binding of. For nil, a new image gets what its drivers suggest.
	Needs []catalogue.Ref
	// Packages are Debian packages besides those that its files suggest.
	Packages []string
	// Count is the number of web processes; 0 for one.
	Count int
	// Cron has the times of the processes that are scheduled tasks.
	Cron map[string]string
	// Balancer is the package in front of the web processes; "" for one that the application has, else haproxy.
	Balancer string
	// Port is the port of the host for the balancer, or a range; "" for the one that it has, or the usual range.
	Port string
	// On is the path of a machine for all processes; "" for new ones.
	On string
}

// AddApp adds a component for each process of a program, with instances, services and a balancer. For an application
// that is there already, it adds what is missing, and removes the processes whose lines are gone.
func (d *Draft) AddApp(ctx context.Context, a App) error {
	named := a.Name != ""

	if err := d.nameApp(&a); err != nil {
		return err
	}

	p, err := d.readProgram(ctx, a)
	if err == nil {
		err = d.checkSource(p, named)
	}
	if err == nil {
		err = d.leaveForm(p)
	}
	if err == nil {
		err = p.checkOptions()
	}
	if err == nil {
		err = d.obtainFor(ctx, p)
	}

	if err == nil {
		err = d.removeProcesses(p)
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
	if err == nil && (slices.Contains(added, web) || a.Balancer != "") {
		err = d.addBalancer(ctx, a.Balancer)
	}
	if err == nil && a.Port != "" {
		err = d.setPort(a.Port)
	}

	if err == nil && slices.Contains(added, release) {
		err = d.instantiateRelease(p)
	}

	d.addRepair()

	if d.create(model.RolloutFile, rollout.Starter) {
		d.note("with %s, a changed recipe of any component is now rolled out in place", model.RolloutFile)
	}

	return err
}

// obtainFor copies the package that the form of a program needs.
func (d *Draft) obtainFor(ctx context.Context, p *program) error {
	name := AppPackage
	if p.Form == ImageForm {
		name = "base"
	}

	_, err := d.obtain(ctx, catalogue.Ref{Location: name})
	return err
}

func (d *Draft) nameApp(a *App) error {
	g := d.graph()
	a.Name = cmp.Or(a.Name, camel(d.Model().App.Descriptor.Name))
	switch c := g.Component(a.Name); {
	case !model.IsTypeName(a.Name):
		return i18n.Errorf("%q cannot be the name of a component: write letters, digits, _ and -, such as Shop", a.Name)
	case g.Facet(a.Name) != nil, c != nil && d.formOf(a.Name) == "":
		return i18n.Errorf("the graph has a type %s already; choose another name: roboconf add app NAME", a.Name)
	case a.Count < 0 || a.Count > 1000:
		return i18n.Errorf("%d is no number of web processes; write one from 1 to 1000", a.Count)
	}

	return nil
}

// Sources returns the source folders of the programs that AddApp has added, by their components.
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

// checkSource keeps a second application from taking the place of the first by mistake.
func (d *Draft) checkSource(p *program, named bool) error {
	sources := d.Sources()
	for _, dir := range sources { // any order: the note is the same
		if sources[p.Name] == "" && dir != p.Source && below(dir, p.Source) {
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

const programText = "# What the processes of %s have in common.\n%[1]s {\n\t%s: %s;\n}\n"

// declareApp declares the components that are missing, and returns their processes. It writes the recipes of all.
func (d *Draft) declareApp(p *program) (added []string, err error) {
	if d.graph().Component(p.Name) == nil {
		property, value := p.Form.basis()
		err = d.declare(programText, p.Name, property, value)
	}

	for _, line := range p.processes {
		name := p.component(line.name)
		text := ""
		if c := d.graph().Component(name); err != nil || (c != nil && c.Extends.Name == p.Name) {
			continue
		}

		facet, exports := p.role(line.name)
		if facet != "" {
			text = "\tfacets: " + facet + ";\n"
		}

		if p.has(release) && line.name != release {
			text += "\timports: " + p.component(release) + ".process;\n"
		}
		if line.name == web && p.Form == SourceForm && p.stateless() {
			text += statelessLines
		}

		added = append(added, line.name)
		err = d.declare("%s {\n\textends: %s;\n%s\texports: process = %s%s;\n}\n",
			name, p.Name, text, line.name, exports)
	}

	if err == nil && slices.Contains(added, release) {
		err = d.awaitRelease(p)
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

// role returns the facet of the component of a process, and the end of its exports.
func (p *program) role(process string) (facet, exports string) {
	switch {
	case p.Form == ImageForm && process == web:
		return backendFacet, fmt.Sprintf(", port = %d", p.port)
	case p.Form == ImageForm:
		return "", ""
	case process == web:
		return webFacet, ""
	case process == release || p.Cron[process] != "":
		return "app-job", ""
	}

	return "app-worker", ""
}

// awaitRelease lets the processes that were there before a release job wait for it too.
func (d *Draft) awaitRelease(p *program) error {
	job := p.component(release)
	for _, line := range p.processes {
		c := d.graph().Component(p.component(line.name))
		waits := slices.ContainsFunc(c.Imports, func(i model.Import) bool { return i.Prefix == job })
		if line.name == release || waits {
			continue
		}

		if err := d.apply(refactor.AddEntry(d.Model(), c, "imports", job+".process")); err != nil {
			return err
		}
	}

	return nil
}

// addServices binds the services that the user named. Without any, a new image gets those that its drivers suggest, and
// other programs a hint.
func (d *Draft) addServices(ctx context.Context, p *program) error {
	needs := p.Needs
	if needs == nil && p.description != nil {
		for _, n := range p.description.Needs {
			name := string(n.Service)
			switch found := catalogue.Find(name); {
			case found == nil:
				d.note("%s: %s needs %s, which has no package; roboconf init runs its image",
					p.place(n.At), n.Driver, name)
			case d.importsFrom(p.Name, found):
			case p.Form == ImageForm && p.previous == "":
				needs = append(needs, catalogue.Ref{Location: name})
				d.note("%s: %s suggests %s; --needs none leaves it out", p.place(n.At), n.Driver, name)
			default:
				d.note("%s: %s suggests %s; to add it: roboconf add %[3]s --for %s",
					p.place(n.At), n.Driver, name, p.Name)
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

// addBalancer adds a balancer, unless a component of the application imports the web processes already.
func (d *Draft) addBalancer(ctx context.Context, name string) error {
	if name == NoBalancer {
		return nil
	}

	if name != "" || !slices.ContainsFunc(d.graph().Components(), d.balances) {
		ref, err := catalogue.ParseRef(cmp.Or(name, "haproxy"))
		if err == nil {
			err = d.Add(ctx, Service{Ref: ref})
		}

		if err != nil {
			return err
		}
	}

	if !slices.ContainsFunc(d.graph().Components(), d.balances) {
		// A type of the application with the same name hides that of the package.
		return cmp.Or(d.verify(), i18n.Errorf("%s is no balancer; choose haproxy, nginx or %s", name, NoBalancer))
	}

	return nil
}

// addRepair writes a rule that replaces lost machines, unless a rule repairs already.
func (d *Draft) addRepair() {
	if slices.ContainsFunc(d.Model().App.Scripts,
		func(s model.Script) bool { return strings.Contains(s.Text, "@repair") }) {
		return
	}

	if d.AddRepairRule() == nil {
		d.note("to replace lost machines (not hosts): roboconf do accept rules repair")
	}
}
