package operate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/services"
	"github.com/roboconf/workbench/runtime/build"
)

// serviceTests is the run of the tests of one service.
type serviceTests struct {
	oneOffRun
	tests  *projectTests
	all    *services.Map
	images map[string]build.TestImage // by component
}

// programContext is what the agent gives the program of an instance.
type programContext struct {
	Instance struct {
		Args      []string
		Localhost map[uint16]string
	}
	Env [][]byte
}

func (c programContext) variables() (list []string) {
	for _, v := range c.Env {
		list = append(list, string(v))
	}

	return list
}

// dependencies returns the services from which a service imports directly.
func (r *serviceTests) dependencies(name string) (list []*services.Service) {
	for _, d := range r.all.Dependencies {
		if other := r.all.Named(d.To); d.From == name && other != nil {
			list = append(list, other)
		}
	}

	return list
}

// databaseUse returns the value of image.KeyTestDatabase, or its default.
func (r *serviceTests) databaseUse() string {
	return cmp.Or(r.writtenDatabaseUse(), image.DatabaseSeparate)
}

func (r *serviceTests) writtenDatabaseUse() string {
	return strings.ToLower(r.tests.files.Images[r.instance.Component].Values[image.KeyTestDatabase])
}

// jobs returns the jobs that fill the database of the tests, each after those that it waits for.
func (r *serviceTests) jobs() (sorted []*services.Service) {
	if r.databaseUse() != image.DatabaseSeparate {
		return nil
	}

	seen := map[string]bool{}

	var visit func(name string)
	visit = func(name string) {
		for _, other := range r.dependencies(name) {
			if other.Job && !seen[other.Name] && r.tests.files.Images[other.Component] != nil {
				seen[other.Name] = true
				visit(other.Name)
				sorted = append(sorted, other)
			}
		}
	}

	visit(r.service)
	return sorted
}

// runTests prepares the data of the tests, and runs them.
func (r *serviceTests) runTests(ctx context.Context) error {
	restore, err := r.prepare(ctx)
	defer restore.wait()

	if err != nil {
		return err
	}

	program, err := r.readContext(ctx, r.instance.Path)
	if err != nil {
		return err
	}

	redirect, isSeparate, err := r.separateData(ctx, program)
	if err != nil {
		return err
	}

	var setup [][]string
	if isSeparate {
		if setup, err = r.runJobs(ctx, redirect); err != nil {
			return err
		}
	}

	test := r.images[r.instance.Component]
	command := slices.Concat(test.Command, r.tests.args)
	r.streams.Notify("Testing %s: %s", r.service, shellword.Join(command...))

	r.command = testCommand(setup, test.TestDir, command)
	return r.runIn(ctx, test, redirect.apply(program.variables()), restore.begin)
}

// testCommand returns the command that runs the commands of setup, and then the tests in their folder, which may be "".
func testCommand(setup [][]string, dir string, tests []string) []string {
	var lines []string
	for _, command := range setup {
		lines = append(lines, shellword.Join(command...))
	}

	if dir != "" {
		lines = append(lines, shellword.Join("cd", dir))
	}

	if lines == nil {
		return tests
	}

	return slices.Concat([]string{"/bin/sh", "-c", strings.Join(lines, " && ") + ` && exec "$@"`, "sh"}, tests)
}

// runJobs fills the database of the tests. It returns the commands of the last jobs instead of running them if they
// have the image of the tests, because the database may be a file in that container.
func (r *serviceTests) runJobs(ctx context.Context, redirect redirection) (remaining [][]string, err error) {
	jobs := r.jobs()
	own := r.images[r.instance.Component]

	for n, job := range jobs {
		run := *r
		run.interactive = false
		run.command = nil
		if err := run.findService(ctx, job.Name); err != nil {
			return nil, i18n.Errorf("the lab does not have the job %s yet; run %s first",
				job.Name, r.deployed.Selector().Apply())
		}

		program, err := run.readContext(ctx, run.instance.Path)
		if err != nil {
			return nil, err
		}

		hasOtherImage := func(s *services.Service) bool { return own.ID == "" || r.images[s.Component].ID != own.ID }
		if !slices.ContainsFunc(jobs[n:], hasOtherImage) {
			remaining = append(remaining, program.Instance.Args)
			continue
		}

		variables := redirect.apply(program.variables())
		if len(variables) == 0 { // The job does not use the database, or would change that of the lab.
			continue
		}

		r.streams.Notify("Running %s on the test database.", job.Name)
		run.command = program.Instance.Args

		if err := run.runIn(ctx, r.images[job.Component], variables, func() {}); err != nil {
			return nil, err
		}
	}

	return remaining, nil
}

// runIn runs the command in a new container of an image, with more variables.
func (r *serviceTests) runIn(ctx context.Context, test build.TestImage, variables []string, onStarted func()) error {
	r.image = test.ID

	options := execwire.OneOffOptions{Entrypoint: new("")}
	options.User = test.User
	options.Dir = test.Dir
	options.Variables = slices.Concat(variables, test.Variables)

	if size := r.terminalSize(r.streams); size.Width > 0 {
		options.Size = execwire.Size(size.Width, size.Height)
	}

	err := r.runSession(ctx, options, onStarted)
	if _, isExitCode := errors.AsType[cli.ExitCode](err); err == nil || isExitCode {
		return err
	}

	return i18n.Errorf("%s: %w", r.service, err)
}

// readContext asks the agent of an instance for the arguments and the variables of its program.
func (r *serviceTests) readContext(ctx context.Context, path string) (c programContext, err error) {
	output, err := r.capture(ctx, execwire.Request{Mode: execwire.Export, Path: path}, "")
	if err != nil {
		return c, err
	}

	return c, json.Unmarshal(output, &c)
}

// runScript runs a shell script in the container of a service.
func (r *serviceTests) runScript(ctx context.Context, service, script string) error {
	found, err := names.Instances(r.status, service)
	if err != nil {
		return err
	}

	_, err = r.capture(ctx, execwire.Request{Mode: execwire.Pipes, Path: found[0].Path, Args: []string{"sh"}}, script)
	return err
}

// capture sends a request with its input to the helper of an instance, and returns the output.
func (r *serviceTests) capture(ctx context.Context, q execwire.Request, input string) ([]byte, error) {
	session, err := openSession(ctx, r.deployed.Client, q)
	if err != nil {
		return nil, err
	}
	defer session.Close()

	var out, errOut bytes.Buffer
	code, err := session.Run(strings.NewReader(input), &out, &errOut)
	if err == nil && code != 0 {
		err = i18n.Errorf("%s", strings.Join(strings.Fields(errOut.String()), " "))
	}

	return out.Bytes(), err
}

// separateData creates the databases of the tests, and returns how variables lead to them. If the tests could still
// change the data of the lab, it asks the user, and isSeparate is false.
func (r *serviceTests) separateData(
	ctx context.Context, program programContext,
) (redirect redirection, isSeparate bool, err error) {
	use := r.databaseUse()
	if use == image.DatabaseLab {
		return redirection{}, false, nil
	}

	redirect = redirectionFor(program.variables(), use == image.DatabaseRunner)
	isSeparate = true

	for _, server := range r.dependencies(r.service) {
		isOfRunner := server.Kind == services.SQL && use == image.DatabaseRunner
		if isOfRunner || (server.Kind != services.SQL && server.Kind != services.Database) {
			continue
		}

		reason := r.createDatabase(ctx, server, redirect, program)
		advice := i18n.Textf("To allow that from now on, add to the recipe of %s: %s = %s",
			r.service, image.KeyTestDatabase, image.DatabaseLab)

		switch {
		case reason != nil:
			redirect = redirect.without(server.Kind)
		case redirect.mayBeIgnored(server.Kind) && r.writtenDatabaseUse() == "":
			reason = i18n.Errorf("they get another URL, but code for MongoDB often names the database itself")
			advice = i18n.Textf("If yours takes the name from the URL, add to the recipe of %s: %s = %s",
				r.service, image.KeyTestDatabase, image.DatabaseSeparate)
		default:
			continue
		}

		if err := r.confirmSharedData(ctx, server.Name, reason, advice); err != nil {
			return redirect, false, err
		}

		isSeparate = false
	}

	return redirect, isSeparate, nil
}

// confirmSharedData says why the tests can change the data of a server, and asks whether they should run.
func (r *serviceTests) confirmSharedData(ctx context.Context, server string, reason error, advice i18n.Text) error {
	r.streams.Notify("The tests of %s can change the data of %s in the lab: %s.", r.service, server, reason)
	if r.tests.yes {
		return nil
	}

	r.streams.Notify("%s", advice)
	return cli.Confirm(ctx, r.streams, "Run them anyway?")
}

// createDatabase creates an empty database for the tests on a server. The error says why they cannot have one.
func (r *serviceTests) createDatabase(
	ctx context.Context, server *services.Service, redirect redirection, program programContext,
) error {
	db, found := redirect.databaseOf(server.Kind)
	if !found {
		return i18n.Errorf("no variable has the URL of that database")
	}

	for _, target := range program.Instance.Localhost { // The order does not matter.
		if strings.HasPrefix(target, server.Name+":") {
			return i18n.Errorf("the code has a fixed address on localhost")
		}
	}

	script := db.creationScript()
	if script == "" {
		return nil
	}

	if err := r.runScript(ctx, server.Name, script); err != nil {
		return i18n.Errorf("%s could not be created: %w", db.testName(), err)
	}

	return nil
}
