package edit

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/mattn/go-shellwords"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
)

// Own describes one of the user's own services. The service runs an Image, the program in a Folder, or just a Command.
type Own struct {
	// Name is the name of the service. If it is empty, it is derived from the image, the folder or the command.
	Name string
	// Image, Folder and Command say what the service runs. Folder is relative to the project.
	Image, Folder, Command string
	// Port is the port on which the service listens, or 0 for none. The program in a Folder determines its own port.
	Port uint16
	// On is the path of an existing machine for the service. If it is empty, a new machine is added.
	On string
	// Needs lists what the service uses: existing services of the application, or packages to add.
	Needs []string
	// Variables are the environment variables of an Image, as NAME=VALUE. Packages are the Debian packages for a
	// Command.
	Variables, Packages []string
}

// AddOwn adds a service together with its component, recipe, machine and connections. The first web server of an
// application is made reachable for HTTP clients.
func (d *Draft) AddOwn(ctx context.Context, o Own) error {
	if strings.ContainsAny(o.Command+o.Image, "\r\n") || strings.TrimSpace(o.Command+o.Image+o.Folder) == "" {
		return i18n.Errorf("a service needs a command, an image or a folder, on one line")
	}

	request := o.usualName()
	if request == web && d.nameTaken(web) { // web2 would look like a replica of web
		request = "api"
	}

	o.Name = cmp.Or(o.Name, model.FreeName(request, func(name string) bool {
		return d.nameTaken(name) || (o.On == "" && d.instance("/"+name) != nil)
	}))

	component, err := d.componentFor(o.Name)
	if err != nil {
		return err
	}

	x := &designer{Draft: d}
	switch {
	case o.Folder != "":
		x.addFolder(ctx, component, o)
	case o.Image != "":
		x.declareImage(component, o)
	default:
		x.declareCommand(ctx, component, o)
	}

	if x.err == nil && o.Folder == "" {
		x.place(component, o)
	}

	added := d.instancesOf(component)
	if x.err != nil || len(added) == 0 {
		return x.err
	}

	x.receiveVisitors(d.Services().At(added[0]))

	for _, need := range o.Needs {
		x.need(ctx, added, need)
	}

	d.Entitle(added[0], "added %s", o.Name)

	if d.code != "" {
		d.Entitle(added[0], "added %s, with its code in %s", o.Name, d.code)
	}

	return x.err
}

// defaultName derives a service name from the image, the folder or the script. It falls back to "site", "web" or
// "worker".
func (o Own) usualName() string {
	name := identifier(stemOf(scriptOf(o.Command)))
	switch {
	case o.Image != "":
		name = identifier(imageName(o.Image))
	case o.Folder != "":
		name = identifier(filepath.Base(o.Folder))
	case slices.Contains([]string{"main", "index", "server", "manage"}, name):
		name = ""
	}

	switch {
	case serviceName.MatchString(name) && name != AppPackage:
		return name
	case o.Folder != "":
		return "site"
	case o.Port != 0:
		return web
	}

	return "worker"
}

// projectDir returns the folder of the project, relative to the model.
func (d *Draft) project() string {
	// this cannot fail, because the folder has been read
	if dir, _ := filepath.Abs(d.dir); filepath.Base(dir) == image.ModelFolder {
		return ".."
	}
	return "."
}

// addFolder adds the program in o.Folder as the given component, using AddApp.
func (x *designer) addFolder(ctx context.Context, component string, o Own) {
	a := App{Name: component, Source: o.Folder, Start: o.Command, On: o.On}
	if !filepath.IsAbs(o.Folder) {
		a.Source = filepath.Join(x.project(), o.Folder)
	}

	if len(o.Needs) > 0 {
		a.Needs = []catalogue.Ref{}
	}
	if x.graph().Component("HAProxy") != nil && x.balancer() == nil {
		a.Balancer = string(compose.Nginx)
	}

	x.try(x.AddApp(ctx, a))
}

// declareOwn declares the component of one of the user's services. basis is the first property of the declaration. The
// component exports the given variables, followed by its IP address and its port.
func (x *designer) declareOwn(component, basis string, port uint16, exports ...string) {
	exports = append(exports, "ip")
	if port != 0 {
		exports = append(exports, fmt.Sprint("port = ", port))
	}

	if x.files.exists(recipeOf(component)) {
		x.refuse("%s exists; choose another name, or move it away", recipeOf(component))
	}

	x.try(x.declare("%s {\n\t%s;\n\texports: %s;\n}\n", component, basis, strings.Join(exports, ", ")))
}

var (
	envName = regexp.MustCompile(`^\w[\w.-]*$`)
	// literalDollars escapes every $ except in ${NAME}. Otherwise the plan would also substitute the end of a password
	// such as a$b.
	literalDollars = strings.NewReplacer("${", "${", "$", "$$")
)

// needsShell reports whether a command uses shell syntax beyond plain words. The plan's parser drops everything from
// the first ; & | < or > onwards.
func needsShell(command string) bool {
	_, isArray := image.Array(command)
	p := shellwords.NewParser()
	_, err := p.Parse(command)
	return !isArray && (err != nil || p.Position >= 0)
}

// declareImage declares the component of a service that runs an existing image, and writes its recipe.
func (x *designer) declareImage(component string, o Own) {
	x.declareOwn(component, "installer: script", o.Port)
	file := recipeOf(component)

	if strings.ContainsAny(o.Image, " \t") {
		x.refuse("%q is no image; write its name, such as nginx:alpine", o.Image)
	}

	x.setKey(file, image.KeyImage, o.Image)

	if needsShell(o.Command) {
		x.refuse("no shell reads the command of an image; close its quotes, or write: sh -c '...'")
	}

	x.setKey(file, image.KeyCommand, cmp.Or(literalDollars.Replace(o.Command), compose.DurableCommand(o.Image)))

	for _, v := range o.Variables {
		name, value, _ := strings.Cut(v, "=")
		x.setKey(file, image.KeyEnv+name, literalDollars.Replace(value))
		if !envName.MatchString(name) || value == "" {
			x.refuse("%q is no variable; write NAME=VALUE", v)
		}
	}

	x.setKey(file, image.KeyAliases, identifier(o.Name))
	x.setKey(file, image.KeyRestart, image.RestartAlways)
}

// addInstance adds the instance of a new component, on the machine that o.On names or on a new machine.
func (x *designer) place(component string, o Own) {
	machine := "/" + x.freeName("", o.Name)
	holds := []string{component}
	if x.runsProcfile(component) { // all processes of a program share one machine type
		holds[0] = x.graph().Component(component).Extends.Name
	}

	if o.On == "" {
		kind, err := x.machineType(holds)
		x.try(err)
		x.try(x.instantiate("", instanceText(kind, machine[1:], 1)))
	} else if at, i, err := x.machineAt(o.On); err != nil {
		x.try(err)
	} else {
		for _, other := range i.Children {
			if images := x.Model().Images; images[component] != nil || images[other.Component] != nil {
				x.refuse("an image needs a machine of its own, and %s has %s", at, other.Name)
			}
		}
		machine = at
		x.try(x.allow(x.graph().Component(i.Component), holds))
	}

	if x.err == nil {
		x.err = x.instantiate(machine, instanceText(component, x.freeName(machine, o.Name), 1))
		x.note("%s runs on the machine %s", o.Name, machine)
	}

	if o.Port != 0 {
		x.note("it has to listen on 0.0.0.0, port %d", o.Port)
	}
}

// exposeWebServer makes a new web server reachable, unless a load balancer already has backends. It puts the server
// behind an idle load balancer, or else publishes it on the host if no other service has a published port.
func (x *designer) receiveVisitors(s *services.Service) {
	switch {
	case !x.speaksHTTP(s) || x.hasBackends():
	case x.balancer() != nil:
		x.serve(x.balancer(), s)
		x.note("%s", x.title)
	case !slices.ContainsFunc(x.Services().Services, func(o services.Service) bool { return len(x.published(&o)) > 0 }):
		x.publish(s, x.freePorts(fmt.Sprint(UsualPort, ":", x.portOf(s))))
		x.note("visitors reach it at the first free port from %d", UsualPort)
	}
}

// connectToDependency connects the services of the given instances to the named service. If no service has that name
// but a built-in package does, it first adds that package.
func (x *designer) need(ctx context.Context, instances []string, name string) {
	to, err := x.service(name)
	if ref, _ := x.resolveFacet(catalogue.Ref{Location: name}); err != nil && catalogue.Find(ref.Location) != nil {
		to, err = x.addServer(ctx, Service{Ref: ref})
	}

	x.try(err)

	if x.err != nil {
		return
	}

	for _, at := range instances {
		switch from := x.Services().At(at); {
		case owns(to, at):
			x.refuse("choose another service than %s itself", name)
		case x.imports(to.Component, backendFacet):
			x.connect(to, from)
		default:
			x.connect(from, to)
		}
	}
}

// addServer returns the service that is the server of a package, and first adds the package and the server if they are
// missing.
func (d *Draft) addServer(ctx context.Context, s Service) (*services.Service, error) {
	p, err := d.obtain(ctx, s.Ref)
	if err != nil {
		return nil, err
	}
	if p.Example().Machine == "" {
		return nil, i18n.Errorf("%s has no server for a machine; see: roboconf packages show %[1]s", p.Name)
	}

	at, err := d.server(p, p.Example(), s)
	if err != nil {
		return nil, err
	}

	if c := d.graph().Component(d.instance(at).Component); c == nil || d.packageOf(c.Name) == nil {
		return nil, i18n.Errorf("the application has a component %s of its own; rename it first",
			d.instance(at).Component)
	}

	return d.Services().At(at), nil
}

// AddPackage adds the server of a package, and connects the services in users to it. on has the same meaning as
// Service.On.
func (d *Draft) AddPackage(ctx context.Context, name, on string, users []string) error {
	var instances []string
	for _, user := range users {
		s, err := d.service(user)
		if err != nil {
			return err
		}
		instances = append(instances, first(s))
	}

	server, err := d.addServer(ctx, Service{Ref: catalogue.Ref{Location: name}, On: on})
	if err != nil {
		return err
	}

	x := &designer{Draft: d}
	x.need(ctx, instances, server.Name)

	if d.title == "" {
		d.Entitle(first(server), "added %s", server.Name)
	} else {
		d.Entitle(first(server), "added %s: %s", server.Name, d.title)
	}

	return x.err
}

// UpgradeService upgrades the package that runs a service. Every effect of the upgrade is reported as a caution, which
// the user must confirm.
func (d *Draft) UpgradeService(ctx context.Context, name string) error {
	s, err := d.service(name)
	if err != nil {
		return err
	}

	for _, c := range d.graph().Supers(d.graph().Component(s.Component)) {
		if p := d.packageOf(c.Name); p != nil {
			err := d.Upgrade(ctx, []catalogue.Ref{{Location: p.Name}})
			d.cautions = append(d.cautions, d.notes...)
			d.notes = nil
			d.Entitle(first(s), "upgraded the package %s", p.Name)
			return err
		}
	}

	return i18n.Errorf("%s does not come from a package", name)
}
