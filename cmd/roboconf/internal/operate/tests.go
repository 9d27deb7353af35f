package operate

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

const projectTestsHelp = "With --lab, or with the name of a service, it runs the tests of your own code instead: in " +
	"a new container with the development dependencies, your current files and the services of the lab. The tests " +
	"get a separate database and empty volumes. Arguments after -- go to the test runner, and the exit code is that " +
	"of the tests. The command of a service is test.command in its recipe."

// Lab provides what the tests of a project need from roboconf up.
type Lab interface {
	// ReadFiles brings the changes of the project into the model in a folder, and returns the model.
	ReadFiles(ctx context.Context, dir string) (*template.Template, error)
	// Start starts some services of the application in a folder, with those that they need.
	Start(ctx context.Context, dir string, services []string) error
}

// projectTests is one run of the tests of a project.
type projectTests struct {
	streams cli.Streams
	host    *reach.Host
	lab     Lab

	inLab, yes bool

	dir   string
	files *template.Template
	args  []string // the arguments for the test runner
}

// AddProjectTests makes roboconf test run the tests of the project's own code, if its arguments ask for that.
func AddProjectTests(cmd *cobra.Command, s cli.Streams, h *reach.Host, lab Lab) {
	t := &projectTests{streams: s, host: h, lab: lab}

	cmd.Use += " | --lab [SERVICE...] [-- ARGUMENT...]"
	cmd.Long += "\n\n" + projectTestsHelp
	cmd.Example += "\n  roboconf test --lab\n  roboconf test api -- -k login"
	cmd.ValidArgsFunction = names.Complete(h)
	cmd.Flags().BoolVar(&t.inLab, "lab", false, "run the tests of your code in the lab")
	cmd.Flags().BoolVarP(&t.yes, "yes", "y", false, "with --lab: do not ask before tests that can change the lab's data")

	validate := cmd.Args
	simulate := cmd.RunE
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if t.isAskedFor(cmd, args) {
			return checkTestFlags(cmd)
		}
		return validate(cmd, args)
	}

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !t.isAskedFor(cmd, args) {
			t.adviseLab(cmd, args)
			return simulate(cmd, args)
		}

		if at := cmd.ArgsLenAtDash(); at >= 0 {
			args, t.args = args[:at], args[at:]
		}

		t.dir = folderOfTests(cmd)
		return t.run(cmd, args)
	}
}

// folderOfTests returns the model of the project that -C names, or else the current one.
func folderOfTests(cmd *cobra.Command) string {
	if site := reach.SiteFlag(cmd); site != nil && site.Value.String() != "" {
		return appdir.ModelOf(site.Value.String())
	}

	return appdir.Current()
}

// isAskedFor reports whether a command line asks for the tests of the project. A folder with a model of its own is
// never taken for a service.
func (t *projectTests) isAskedFor(cmd *cobra.Command, args []string) bool {
	if t.inLab || len(args) == 0 || appdir.IsApplication(args[0]) {
		return t.inLab
	}

	if dash := cmd.ArgsLenAtDash(); dash >= 0 { // Only a test runner takes arguments after the name.
		return dash > 0
	}

	_, isService := names.Service(names.FromFiles(folderOfTests(cmd)), args[0])
	return isService
}

// simulationFlags are the flags of roboconf test that mean nothing for the tests of a project.
var simulationFlags = []string{"time", "stories", "seed", "stateful", "save", "junit", "open", "format", "json"}

func checkTestFlags(cmd *cobra.Command) error {
	if at := slices.IndexFunc(simulationFlags, cmd.Flags().Changed); at >= 0 {
		return i18n.Errorf("--%s is only for the simulation; put the flags of your test runner after --",
			simulationFlags[at])
	}

	return nil
}

// adviseLab tells a user who simulates a project with tests that those are not run.
func (t *projectTests) adviseLab(cmd *cobra.Command, args []string) {
	if len(args) > 0 {
		return
	}

	dir := folderOfTests(cmd)
	if files, _ := template.Read(dir); files != nil && len(servicesWithTests(files)) > 0 { // The simulation reports errors.
		t.streams.Notify("This tests the model in simulation. To run the tests of your code: %s",
			appdir.SelectorOf(dir, "").CommandWith("test", "--lab"))
	}
}

// servicesWithTests returns the names of the services whose recipe has a command for tests.
func servicesWithTests(files *template.Template) (list []string) {
	for _, service := range services.Of(files.App).Services {
		if spec := files.Images[service.Component]; spec != nil && spec.Values[image.KeyTestCommand] != "" {
			list = append(list, service.Name)
		}
	}

	return list
}

// run runs the tests of the services that the words stand for, or of all services. It continues after tests have
// failed, and returns the exit code of the first failure.
func (t *projectTests) run(cmd *cobra.Command, words []string) (err error) {
	ctx := cmd.Context()
	if t.files, err = t.lab.ReadFiles(ctx, t.dir); err != nil {
		return err
	}

	t.dir = appdir.ModelOf(t.dir) // The model may be new.

	selected, err := t.selectServices(words)
	if err != nil {
		return err
	}

	if err := t.startLab(ctx, selected); err != nil {
		return err
	}

	d, disconnect, err := connectPastSignals(cmd, t.streams, t.host, t.dir)
	defer disconnect()

	if err != nil {
		return err
	}

	var failed []string
	var firstFailure error
	for _, name := range selected {
		err := t.testService(ctx, d, name, len(selected) == 1)
		if _, hasFailed := errors.AsType[cli.ExitCode](err); ctx.Err() != nil || (err != nil && !hasFailed) {
			return cmp.Or(err, ctx.Err())
		}

		if err != nil {
			failed = append(failed, name)
			firstFailure = cmp.Or(firstFailure, err)
		}
	}

	if failed != nil {
		t.streams.Notify("Tests failed: %s", strings.Join(failed, ", "))
	} else {
		t.streams.Notify("Tests passed: %s", strings.Join(selected, ", "))
	}

	return firstFailure
}

// selectServices returns the names of the services to test. It fails if one has no tests, or if there is none.
func (t *projectTests) selectServices(words []string) (selected []string, err error) {
	const advice = "write the command as test.command into the service's recipe.properties"

	tested := servicesWithTests(t.files)
	if len(words) == 0 {
		selected = tested
	} else {
		named, err := names.Services(names.FromModel(t.files.App), words)
		if err != nil {
			return nil, err
		}

		for _, service := range named {
			if !slices.Contains(tested, service.Name) {
				return nil, i18n.Errorf("no tests were found for %s; %s", service.Name, i18n.Text(advice))
			}
			selected = append(selected, service.Name)
		}
	}

	switch {
	case len(selected) == 0:
		return nil, i18n.Errorf("no tests were found; %s", i18n.Text(advice))
	case len(selected) > 1 && len(t.args) > 0:
		return nil, i18n.Errorf("arguments after -- need one service; name one of: %s", strings.Join(selected, ", "))
	}

	return selected, nil
}

// startLab starts the services unless the lab already has them. It leaves a running lab as it is.
func (t *projectTests) startLab(ctx context.Context, selected []string) error {
	connected, disconnect := context.WithCancel(ctx)
	defer disconnect()

	var st api.Status
	d, err := t.host.Choose(connected, t.dir)
	if err == nil && d.Environment == "" {
		st, err = d.Status(connected)
	}

	if err != nil && !errors.Is(err, api.ErrNoDeployment) {
		return err
	}

	isMissing := func(name string) bool {
		_, found := names.Service(st, name)
		return !found
	}
	if st.Running && !slices.ContainsFunc(selected, isMissing) {
		return nil
	}

	return t.lab.Start(ctx, t.dir, selected)
}

// testService builds the images for the tests of a service, and runs them. If they fail, the error is a cli.ExitCode.
func (t *projectTests) testService(ctx context.Context, d reach.Deployed, name string, isOnly bool) error {
	view, err := d.View(ctx)
	if err != nil {
		return err
	}

	r := &serviceTests{tests: t, all: services.Of(t.files.App)}
	r.oneOffRun = oneOffRun{streams: t.streams, host: t.host, deployed: d, app: view.App, isTest: true}
	r.interactive = isOnly
	r.tty = isOnly

	if err := r.findService(ctx, name); err != nil {
		return err
	}

	switch {
	case !r.isLab():
		return i18n.Errorf("the tests of a project only run in its lab")
	case r.status.API < api.TestVersion:
		return i18n.Errorf("an older version of Roboconf runs this lab; run %s first", d.Selector().Apply())
	}

	components := []string{r.instance.Component}
	for _, job := range r.jobs() {
		components = append(components, job.Component)
	}

	b := imaging.Build{Host: t.host, Dir: d.Source, Progress: t.streams.Report, Output: func(i18n.Text) {}}
	t.streams.Notify("Building the image for the tests of %s.", name)

	if r.images, err = b.BuildTests(ctx, t.files, components); err != nil {
		return err
	}

	return r.runTests(ctx)
}
