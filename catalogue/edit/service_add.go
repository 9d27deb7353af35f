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
	// Job is true if the service runs to completion. A job has no Port.
	Job bool
	// On is the path of an existing machine for the service. If it is empty, a new machine is added.
	On string
	// Needs lists what the service uses: existing services of the application, or packages to add.
	Needs []string
	// Variables are the environment variables of an Image or a Command, as NAME=VALUE. Packages are the Debian
	// packages for a Command.
	Variables, Packages []string
}

// AddOwn adds a service together with its component, recipe, machine and connections. The first web server of an
// application is made reachable for HTTP clients.
func (d *Draft) AddOwn(ctx context.Context, o Own) error {
	if strings.ContainsAny(o.Command+o.Image, "\r\n") || strings.TrimSpace(o.Command+o.Image+o.Folder) == "" {
		return i18n.Errorf("a service needs a command, an image or a folder, on one line")
	}

	request := o.defaultName()
	if request == webProcess && d.nameTaken(webProcess) { // web2 would look like a replica of web
		request = "api"
	}

	o.Name = cmp.Or(o.Name, model.FreeName(request, func(name string) bool {
		return d.nameTaken(name) || (o.On == "" && d.instance("/"+name) != nil)
	}))

	component, err := d.componentFor(o.Name)
	if err != nil {
		return err
	}

	ed := &serviceEditor{Draft: d}
	switch {
	case o.Folder != "":
		ed.addFolder(ctx, component, o)
	case o.Image != "":
		ed.declareImage(component, o)
	default:
		ed.declareCommand(ctx, component, o)
	}

	if ed.err == nil && o.Folder == "" {
		ed.addInstance(component, o)
	}

	added := d.instancesOf(component)
	if ed.err != nil || len(added) == 0 {
		return ed.err
	}

	if o.Job {
		ed.setJob(component, true)
	}
	if o.Image == "" && len(o.Variables) > 0 {
		ed.addVariables(d.Services().At(added[0]), o.Variables)
	}

	ed.exposeWebServer(d.Services().At(added[0]))

	for _, need := range o.Needs {
		ed.connectToDependency(ctx, added, need)
	}

	if s := d.Services().At(added[0]); o.Port != 0 && !s.Entry && len(d.Services().BalancersOf(s.Name)) == 0 {
		ed.note("users cannot reach it until you connect a gateway to it")
	}

	d.SetTitle(added[0], "added %s", o.Name)

	if d.code != "" {
		d.SetTitle(added[0], "added %s, with its code in %s", o.Name, d.code)
	}

	return ed.err
}

// defaultName derives a service name from the image, the folder or the script. It falls back to "site", "web",
// "job" or "worker".
func (o Own) defaultName() string {
	name := kebabCase(stemOf(scriptOf(o.Command)))
	switch {
	case o.Image != "":
		name = kebabCase(imageName(o.Image))
	case o.Folder != "":
		name = kebabCase(filepath.Base(o.Folder))
	case slices.Contains([]string{"main", "index", "server", "manage"}, name):
		name = ""
	}

	switch {
	case serviceName.MatchString(name) && name != AppPackage:
		return name
	case o.Folder != "":
		return "site"
	case o.Port != 0:
		return webProcess
	case o.Job:
		return "job"
	}

	return "worker"
}

// projectDir returns the folder of the project, relative to the model.
func (d *Draft) projectDir() string {
	// this cannot fail, because the folder has been read
	if dir, _ := filepath.Abs(d.dir); filepath.Base(dir) == image.ModelFolder {
		return ".."
	}
	return "."
}

// addFolder adds the program in o.Folder as the given component, using AddApp.
func (ed *serviceEditor) addFolder(ctx context.Context, component string, o Own) {
	a := App{Name: component, Source: o.Folder, Start: o.Command, On: o.On}
	if !filepath.IsAbs(o.Folder) {
		a.Source = filepath.Join(ed.projectDir(), o.Folder)
	}

	if len(o.Needs) > 0 {
		a.Needs = []catalogue.Ref{}
	}
	if ed.graph().Component("HAProxy") != nil && ed.balancer() == nil {
		a.Balancer = string(compose.Nginx)
	}

	ed.recordError(ed.AddApp(ctx, a))
}

// declareOwn declares the component of one of the user's services. basis is the first property of the declaration. The
// component exports the given variables, followed by its IP address and its port.
func (ed *serviceEditor) declareOwn(component, basis string, port uint16, exports ...string) {
	exports = append(exports, "ip")
	if port != 0 {
		exports = append(exports, fmt.Sprint("port = ", port))
	}

	if ed.files.exists(recipeOf(component)) {
		ed.refuse("%s exists; choose another name, or move it away", recipeOf(component))
	}

	ed.recordError(ed.declare("%s {\n\t%s;\n\texports: %s;\n}\n", component, basis, strings.Join(exports, ", ")))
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
func (ed *serviceEditor) declareImage(component string, o Own) {
	ed.declareOwn(component, "installer: script", o.Port)
	file := recipeOf(component)

	ed.setImage(file, o.Image)
	ed.setImageCommand(file, cmp.Or(o.Command, compose.DurableCommand(o.Image)))

	for _, v := range o.Variables {
		name, value := ed.parseVariable(v)
		ed.setKey(file, image.KeyEnv+name, literalDollars.Replace(value))
	}

	ed.setKey(file, image.KeyAliases, kebabCase(o.Name))
	ed.setKey(file, image.KeyRestart, image.RestartAlways)
}

// setImage writes the name of an image into a recipe.
func (ed *serviceEditor) setImage(file, name string) {
	if name == "" || strings.ContainsAny(name, " \t") {
		ed.refuse("%q is no image; write its name, such as nginx:alpine", name)
	}

	ed.setKey(file, image.KeyImage, name)
}

// setImageCommand writes the command of an existing image into a recipe. Such an image may have no shell.
func (ed *serviceEditor) setImageCommand(file, command string) {
	if needsShell(command) {
		ed.refuse("no shell reads the command of an image; close its quotes, or write: sh -c '...'")
	}

	ed.setKey(file, image.KeyCommand, literalDollars.Replace(command))
}

// addInstance adds the instance of a new component, on the machine that o.On names or on a new machine.
func (ed *serviceEditor) addInstance(component string, o Own) {
	machine := "/" + ed.freeName("", o.Name)
	holds := []string{component}
	if ed.runsProcfile(component) { // all processes of a program share one machine type
		holds[0] = ed.graph().Component(component).Extends.Name
	}

	if o.On == "" {
		kind, err := ed.ensureMachineType(holds)
		ed.recordError(err)
		ed.recordError(ed.instantiate("", instanceText(kind, machine[1:], 1)))
	} else if at, i, err := ed.findMachine(o.On); err != nil {
		ed.recordError(err)
	} else {
		for _, other := range i.Children {
			if images := ed.Model().Images; images[component] != nil || images[other.Component] != nil {
				ed.refuse("an image needs a machine of its own, and %s has %s", at, other.Name)
			}
		}
		machine = at
		ed.recordError(ed.allowChildren(ed.graph().Component(i.Component), holds))
	}

	if ed.err == nil {
		ed.err = ed.instantiate(machine, instanceText(component, ed.freeName(machine, o.Name), 1))
		ed.note("%s runs on the machine %s", o.Name, machine)
	}

	switch {
	case o.Port != 0:
		ed.note("it has to listen on 0.0.0.0, port %d", o.Port)
	case o.Job:
		ed.note("it is a job: it runs once for each deployment, and exits")
	case o.Image == "":
		ed.note("it is a worker: it keeps running, and has no port")
	}
}

// exposeWebServer makes a new web server reachable, unless a load balancer already has backends. It puts the server
// behind an idle load balancer, or else publishes it on the host if no other service has a published port.
func (ed *serviceEditor) exposeWebServer(s *services.Service) {
	switch {
	case !ed.speaksHTTP(s) || ed.hasBackends():
	case ed.balancer() != nil:
		ed.addBackend(ed.balancer(), s)
	case !slices.ContainsFunc(ed.Services().Services, func(o services.Service) bool {
		return len(ed.publishedPorts(&o)) > 0
	}):
		ed.setPublishedPorts(s, ed.assignFreePorts(fmt.Sprint(UsualPort, ":", ed.portOf(s))))
		ed.note("users reach it at the first free port from %d", UsualPort)
	}
}

// connectToDependency connects the services of the given instances to the named service. If no service has that name
// but a built-in package does, it first adds that package.
func (ed *serviceEditor) connectToDependency(ctx context.Context, instances []string, name string) {
	to, err := ed.findService(name)
	if ref, _ := ed.resolveFacet(catalogue.Ref{Location: name}); err != nil && catalogue.Find(ref.Location) != nil {
		to, err = ed.addServer(ctx, Service{Ref: ref})
	}

	ed.recordError(err)

	if ed.err != nil {
		return
	}

	for _, at := range instances {
		switch from := ed.Services().At(at); {
		case ownsInstance(to, at):
			ed.refuse("choose another service than %s itself", name)
		case ed.importsPrefix(to.Component, backendFacet):
			ed.connect(to, from)
		default:
			ed.connect(from, to)
		}
	}
}

// addServer returns the service that is the server of a package, and first adds the package and the server if they are
// missing.
func (d *Draft) addServer(ctx context.Context, s Service) (*services.Service, error) {
	p, err := d.ensureServerPackage(ctx, s.Ref, s)
	if err != nil {
		return nil, err
	}
	if p.Example().Machine == "" {
		return nil, i18n.Errorf("%s has no server for a machine; see: roboconf packages show %[1]s", p.Name)
	}

	at, err := d.ensureServer(p, p.Example(), s)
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
		s, err := d.findService(user)
		if err != nil {
			return err
		}
		instances = append(instances, firstReplicaPath(s))
	}

	server, err := d.addServer(ctx, Service{Ref: catalogue.Ref{Location: name}, On: on})
	if err != nil {
		return err
	}

	ed := &serviceEditor{Draft: d}
	ed.connectToDependency(ctx, instances, server.Name)

	if d.title == "" {
		d.SetTitle(firstReplicaPath(server), "added %s", server.Name)
	} else {
		d.SetTitle(firstReplicaPath(server), "added %s: %s", server.Name, d.title)
	}

	return ed.err
}

// UpgradeService upgrades the package that runs a service. Every effect of the upgrade is reported as a caution, which
// the user must confirm.
func (d *Draft) UpgradeService(ctx context.Context, name string) error {
	s, err := d.findService(name)
	if err != nil {
		return err
	}

	for _, c := range d.graph().Supers(d.graph().Component(s.Component)) {
		if p := d.packageOf(c.Name); p != nil {
			err := d.Upgrade(ctx, []catalogue.Ref{{Location: p.Name}})
			d.cautions = append(d.cautions, d.notes...)
			d.notes = nil
			d.question = i18n.Textf("Upgrade the package %s?", p.Name)
			d.SetTitle(firstReplicaPath(s), "upgraded the package %s", p.Name)
			return err
		}
	}

	return i18n.Errorf("%s does not come from a package; edit it to change its image or its command", name)
}
