package packagetest

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/simulator"
)

// These are the test files of a package, and the files of the temporary application into which they are merged.
const (
	testsGraph     = "tests/graph/main.graph"
	testsInstances = "tests/test.instances"
	graphFile      = "graph/main.graph"
	instancesFile  = "instances/main.instances"
	descriptorFile = "descriptor/application.properties"
)

// writerType and intruderType are the two types that extend Consumer. consumerMachine is the path of their machine.
const (
	writerType      = "Writer"
	intruderType    = "Intruder"
	consumerMachine = "/consumers"
)

// application is the temporary application in which a package is tested.
type application struct {
	pkg       *catalogue.Package
	example   catalogue.Example
	root, dir string // the temporary folder, and the application in it
	// token is the random value that the writer stores in the service and later reads back.
	token    string
	versions int // how many versions of the package were written
	// withJobs is the model with one instance of each consumer. The files have no such instances, because each step
	// adds its own.
	withJobs *model.Application
}

func newApplication(p *catalogue.Package, root string) *application {
	return &application{
		pkg:     p,
		example: p.Example(),
		root:    root,
		dir:     filepath.Join(root, "test-"+p.Name),
		token:   "t" + strings.ToLower(rand.Text()[:15]),
	}
}

func (a *application) hasTests() bool { return a.pkg.Files[testsGraph] != nil }

// consumerTypes returns the types that run the package's test job.
func (a *application) consumerTypes() []string {
	if a.example.Binding == "" {
		return []string{writerType}
	}
	return []string{writerType, intruderType}
}

// hasVolume reports whether the machine of the example has a volume.
func (a *application) hasVolume() bool {
	return a.example.Machine != "" &&
		model.WithDockerNames(a.example.Instance(a.example.Machine).Data)[model.DockerVolumes] != ""
}

// createAndCheck writes the application to disk and checks it. It returns the warnings as text, or an error for severe
// problems.
func (a *application) createAndCheck(ctx context.Context) (string, error) {
	if err := scaffold.CreateEmpty(a.dir); err != nil {
		return "", err
	}

	if err := a.addPackage(ctx); err != nil {
		return "", err
	}

	if err := a.addTests(); err != nil {
		return "", err
	}

	if r := a.load(); !r.Holes && r.App.Graph.Component(catalogue.ConsumerType) == nil {
		return "", fmt.Errorf("%s declares no component %s", testsGraph, catalogue.ConsumerType)
	}

	if a.example.Binding != "" {
		// the problems are more informative than the error of a rejected change
		if _, err := a.checkModel(); err != nil {
			return "", err
		}

		// refers to the copy that the application already has
		ref := catalogue.Ref{Kind: catalogue.FromProgram, Location: a.pkg.Name}
		add := func(d *edit.Draft) error { return d.Add(ctx, edit.Service{Ref: ref, For: a.consumerTypes()}) }
		if err := a.applyChange(ctx, add); err != nil {
			return "", err
		}
	}

	return a.checkWithJobs()
}

func (a *application) addPackage(ctx context.Context) error {
	ref, err := a.writeVersion(a.pkg.Files)
	if err != nil {
		return err
	}
	return a.applyChange(ctx, func(d *edit.Draft) error { return d.Add(ctx, edit.Service{Ref: ref}) })
}

// writeVersion writes a version of the package to a new folder and returns a reference to it, so that the original
// source is read only once.
func (a *application) writeVersion(files fstest.MapFS) (catalogue.Ref, error) {
	a.versions++
	dir := filepath.Join(a.root, fmt.Sprint("version-", a.versions))
	return catalogue.Ref{Kind: catalogue.FromFolder, Location: filepath.ToSlash(dir)}, os.CopyFS(dir, files)
}

// applyChange opens a draft of the application, lets do edit it, and writes the result.
func (a *application) applyChange(ctx context.Context, do func(*edit.Draft) error) error {
	d, err := edit.Open(a.dir)
	if err != nil {
		return err
	}

	if err := do(d); err != nil {
		return err
	}

	c, err := d.Finish()
	if err != nil {
		return err
	}

	return c.Write(ctx)
}

// addTests adds the package's tests folder, the consumers and their machine to the application. The text of the tests
// comes first in each entry file, so that problems are reported with the right line numbers.
func (a *application) addTests() error {
	graph := a.pkg.Text(testsGraph)
	if !a.hasTests() {
		graph = catalogue.ConsumerType + " {\n\tinstaller: logger;\n}\n"
	}

	graph += "\n" + a.read(graphFile)
	for _, name := range a.consumerTypes() {
		graph += fmt.Sprintf("\n%s {\n\textends: %s;\n\texports: step = write, token = %s, other = %s;\n}\n",
			name, catalogue.ConsumerType, a.token, strings.ToLower(writerType))
	}

	graph += machineTypeText("ConsumerMachine", catalogue.ConsumerType)
	instances := a.pkg.Text(testsInstances) + "\n" + a.read(instancesFile) +
		"\ninstance of ConsumerMachine {\n\tname: " + path.Base(consumerMachine) + ";\n}\n"

	descriptor := a.read(descriptorFile)
	if !strings.Contains(descriptor, load.KeyInstanceEntry) {
		descriptor += load.KeyInstanceEntry + " = " + path.Base(instancesFile) + "\n"
	}

	err := errors.Join(a.write(graphFile, graph),
		a.write(instancesFile, instances), a.write(descriptorFile, descriptor))
	for name, f := range a.pkg.Files { // any order: each has its own name
		if err == nil && name != testsGraph && strings.HasPrefix(name, path.Dir(testsGraph)+"/") {
			err = a.writeFile(strings.TrimPrefix(name, "tests/"), f.Data, f.Mode)
		}
	}

	if children := a.testComponents(); err == nil && len(children) > 0 {
		err = a.write(graphFile, graph+machineTypeText(catalogue.MachineType, children...))
	}

	return err
}

// machineTypeText returns the declaration of a machine type that can host the given children.
func machineTypeText(name string, children ...string) string {
	return fmt.Sprintf("\n%s {\n\textends: VM;\n\tchildren: %s;\n}\n", name, strings.Join(children, ", "))
}

// testComponents returns the components that test.instances puts on machines, and the components of the tests that have
// no parent.
func (a *application) testComponents() []string {
	var names []string
	r := a.load()
	for _, c := range r.App.Graph.Roots() {
		if !r.App.Graph.IsMachine(c) && r.PackageOf(c.File) == nil {
			names = append(names, c.Name)
		}
	}

	for _, machine := range catalogue.ParseExample(a.pkg.Text(testsInstances)).App.Instances {
		for _, child := range machine.Children {
			names = append(names, child.Component)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// checkWithJobs checks the application with a temporary instance of each consumer, and stores that model in a.withJobs.
// On success, it removes the instances from the files again.
func (a *application) checkWithJobs() (string, error) {
	without := a.read(instancesFile)

	for _, name := range a.consumerTypes() {
		if err := a.editInstances(refactor.Add(a.load(), consumerMachine, name, strings.ToLower(name))); err != nil {
			_, severe := a.checkModel()
			return "", errors.Join(severe, err)
		}
	}

	text, err := a.checkModel()
	if err != nil {
		return "", err
	}

	a.withJobs = a.load().App
	if a.hasTests() && !a.withJobs.Graph.Policy(writerType).Job {
		return "", fmt.Errorf("%s is no job: write job = true in tests/graph/%[1]s/%s",
			catalogue.ConsumerType, load.RecipeFile)
	}

	return text, a.write(instancesFile, without)
}

// checkModel returns the warnings about the package as text, or an error that lists the severe problems.
func (a *application) checkModel() (string, error) {
	_, problems := check.Dir(os.DirFS(a.dir), load.Options{})
	var severe, consequences, warnings []string // consequences are problems in the generated lines
	for _, p := range problems {
		var own bool
		p.Place.File, own = a.packageFileOf(p.Place.File, p.Range.Start.Line)
		switch {
		case p.Level() == diag.Severe && own:
			severe = append(severe, p.String())
		case p.Level() == diag.Severe:
			consequences = append(consequences, p.String())
		case p.Level() == diag.Warning && own && !strings.HasPrefix(p.Place.File, "tests/"):
			warnings = append(warnings, p.String())
		}
	}

	switch {
	case len(severe) > 0:
		return "", &failure{"the application has mistakes", severe}
	case len(consequences) > 0:
		return "", &failure{"the application has mistakes", consequences}
	case len(warnings) > 0:
		return "with warnings\n" + strings.Join(warnings, "\n"), nil
	}

	return "", nil
}

// packageFileOf returns the file of the package from which a line of the application comes. If the line was generated,
// it returns file unchanged and false.
func (a *application) packageFileOf(file string, line int) (_ string, own bool) {
	if name, ok := strings.CutPrefix(file, path.Join(packages.Dir, a.pkg.Name)+"/"); ok {
		return name, true
	}

	name := "tests/" + file
	if file == instancesFile {
		name = testsInstances
	}

	if a.pkg.Files[name] != nil && line <= strings.Count(a.pkg.Text(name), "\n")+1 {
		return name, true
	}

	return file, false
}

// simulate deploys the application in virtual time.
func (a *application) simulate(context.Context) (string, error) {
	r := simulator.Run(a.withJobs, simulator.Options{Seed: 1})
	if r.OK() {
		return "", nil
	}

	f := &failure{text: "not everything starts"}
	for _, u := range r.Unmet {
		f.lines = append(f.lines, u.Path+" "+u.Why)
	}

	for _, broken := range r.Broken {
		f.lines = append(f.lines, broken.String())
	}

	return "", f
}

// useFreePorts publishes each port at a free port of the loopback address, so that no test depends on the host.
func (a *application) useFreePorts() error {
	r := a.load()
	var edits []source.Edit
	for at, i := range model.Walk(r.App.Instances) {
		for _, key := range slices.Sorted(maps.Keys(i.Data)) {
			if model.DockerName(key) != model.DockerPorts {
				continue
			}

			ports := strings.Split(i.Data[key], ",")
			for k, port := range ports {
				ports[k] = "127.0.0.1:0:" + strings.TrimSpace(port[strings.LastIndexByte(port, ':')+1:])
			}

			more, err := refactor.SetProperty(r, at, "data."+key, strings.Join(ports, ", "))
			if err != nil {
				return err
			}

			if !slices.Contains(edits, more[0]) { // the copies of a count share one block
				edits = append(edits, more...)
			}
		}
	}

	return a.editInstances(edits, nil)
}

// disableLabMode makes the recipes behave as they do in an environment rather than in the lab.
func (a *application) disableLabMode() error {
	const target = "graph/VM/target.properties"
	return a.write(target, a.read(target)+"docker.option.env.ROBOCONF_LAB = false\n")
}

func (a *application) load() *load.Result {
	fsys := os.DirFS(a.dir)
	return load.Dir(fsys, check.Loading(fsys, load.Options{}), nil)
}

// editInstances applies edits to the instances file. It accepts both results of a function of package refactor.
func (a *application) editInstances(edits []source.Edit, err error) error {
	if err != nil {
		return err
	}
	return a.write(instancesFile, source.Apply(a.read(instancesFile), edits))
}

func (a *application) read(name string) string {
	data, _ := fs.ReadFile(os.DirFS(a.dir), name) // a missing file has no text
	return string(data)
}

func (a *application) write(name, text string) error { return a.writeFile(name, []byte(text), 0o644) }

func (a *application) writeFile(name string, data []byte, mode fs.FileMode) error {
	file := filepath.Join(a.dir, filepath.FromSlash(name))
	return errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, data, mode))
}
