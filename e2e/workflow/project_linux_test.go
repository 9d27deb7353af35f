//go:build e2e

package workflow

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
)

// files maps the names of files in a project to their texts. $MARKER stands for the file that the worker writes.
type files map[string]string

const (
	workerRecipe    = "graph/Worker/recipe.properties"
	instancesFile   = "instances/model.instances"
	environmentFile = ".roboconf/environments/prod.properties"
)

// worker returns a version of the worker.
func worker(version string) files {
	return files{workerRecipe: "run = printf " + version + " >'$MARKER'; exec sleep 600\n"}
}

// machineWith returns the instances of a machine with one service.
func machineWith(component, name string) string {
	return fmt.Sprintf("instance of VM {\n\tname: %s;\n\n\tinstance of %s {\n\t\tname: %[1]s;\n\t}\n}\n", name, component)
}

// composeWith returns a Compose file with some services.
func composeWith(services ...string) files {
	text := "services:\n"
	for _, name := range services {
		text += "  " + name + ":\n    image: busybox\n    command: sleep 600\n"
	}

	return files{"compose.yaml": text}
}

// graph has a web server that receives the requests, and a worker that can restart without their noticing.
const graph = `VM {
	installer: target;
	children: Web, Worker;
}

Web {
	installer: script;
	exports: ip, port = 8000;
}

Worker {
	installer: script;
}
`

// project is an application whose machines are processes, with the state and the settings of its user.
type project struct {
	t           *testing.T
	home        string
	dir         string
	environment string // "" for the lab
	recipes     string // api.Run or api.Simulated
	isDeployed  bool
}

func newProject(t *testing.T, environment string) *project {
	home, err := os.MkdirTemp("", "flow") // the path of a socket is short
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		clitest.Sweep(t, filepath.Join(home, "state", "roboconf", "sites"), home)
		if err := os.RemoveAll(home); err != nil {
			t.Error(err)
		}
	})

	return &project{t: t, home: home, dir: filepath.Join(home, "shop"), environment: environment, recipes: api.Run}
}

func (p *project) createModel() {
	p.write(worker("one"))
	p.write(files{
		"descriptor/application.properties": "name = shop\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = model.instances\n",
		"descriptor/application.rollout": "# Changed services are restarted in turn.\n",
		"graph/main.graph":               graph,
		"graph/VM/target.properties":     "id = shop\nhandler = docker\n",
		"graph/Web/recipe.properties":    "run = exec sleep 600\nready = none\n",
		instancesFile:                    machineWith("Web", "web") + "\n" + machineWith("Worker", "worker"),
	})
}

// createEnvironment creates the model, and deploys it to an environment on this host.
func (p *project) createEnvironment() {
	p.createModel()
	p.write(files{environmentFile: "target = here\n", ".roboconf/targets/here.properties": "handler = local\n"})

	p.mustRun("deploy", "-y", "--trust")
	p.isDeployed = true
}

// createCompose creates a project from a Compose file. Its services are simulated, so it needs no container engine.
func (p *project) createCompose() {
	p.recipes = api.Simulated
	p.write(composeWith("cache"))
	p.mustRun("init")
}

func (p *project) marker() string { return filepath.Join(p.home, "marker") }

// write replaces files by renaming, so that live reload never sees one that is half written.
func (p *project) write(edit files) {
	draft := filepath.Join(p.home, "draft")

	for name, text := range edit {
		clitest.Write(p.t, draft, strings.ReplaceAll(text, "$MARKER", p.marker()))

		file := filepath.Join(p.dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.Rename(draft, file)); err != nil {
			p.t.Fatal(err)
		}
	}
}

func (p *project) variables() []string {
	return []string{
		"XDG_STATE_HOME=" + filepath.Join(p.home, "state"),
		"XDG_CONFIG_HOME=" + filepath.Join(p.home, "config"),
		"XDG_DATA_HOME=" + filepath.Join(p.home, "data"),
		"ROBOCONF_ENV=", "ROBOCONF_EVENTS=",
	}
}

func (p *project) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.t.Context(), e2e.Program(p.t, "roboconf"), args...)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), p.variables()...)

	return cmd
}

func (p *project) mustRun(args ...string) {
	if output, err := p.command(args...).CombinedOutput(); err != nil {
		p.t.Fatalf("roboconf %s: %v\n%s", args, err, output)
	}
}

// inTerminal starts the program in a pseudo terminal.
func (p *project) inTerminal(args ...string) clitest.Terminal {
	return clitest.Start(p.t, p.command(args...), 120, 50, p.variables()...)
}

// selected adds the environment to a command line.
func (p *project) selected(args ...string) []string {
	if p.environment == "" {
		return args
	}

	return append(args, "-e", p.environment)
}

// awaitState waits for a state, because a manager records the result of a release after its last event.
func (p *project) awaitState(want state) {
	wait.Until(p.t, fmt.Sprintf("%+v", want), func() error {
		got, err := p.readState()
		if err == nil && got != want {
			err = fmt.Errorf("the state is %+v", got)
		}

		return err
	})
}

func (p *project) readState() (state, error) {
	var status struct{ Services []present.ServiceSummary }
	if err := p.readJSON("status", &status); err != nil {
		return state{}, err
	}

	var services []string
	for _, s := range status.Services {
		if s.State != present.ServiceRunning || s.Outdated > 0 {
			s.Name += fmt.Sprintf(" (%s, %d outdated)", s.State, s.Outdated)
		}

		services = append(services, s.Name)
	}
	slices.Sort(services)

	var list []api.Release
	if err := p.readJSON("releases", &list); err != nil {
		return state{}, err
	}

	var releases []string
	for _, r := range list {
		text := fmt.Sprintf("%d %s", r.Number, r.Result)
		if r.Returns != 0 {
			text += fmt.Sprintf(" (%d)", r.Returns)
		}

		releases = append(releases, text)
	}

	version, _ := os.ReadFile(p.marker()) // a simulated worker writes nothing
	return state{strings.Join(services, ", "), string(version), strings.Join(releases, ", ")}, nil
}

// readJSON decodes the output of a command. The exit code does not matter, because the output has the state.
func (p *project) readJSON(name string, value any) error {
	output, exit := p.command(p.selected(name, "--json")...).Output()
	if err := json.Unmarshal(output, value); err != nil {
		return fmt.Errorf("roboconf %s: %w\n%s", name, errors.Join(exit, err), output)
	}

	return nil
}
