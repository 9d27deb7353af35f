package sequence_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/sequence"
	"github.com/roboconf/workbench/runtime/deployment/release"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/platformtest"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/fake"
)

// The durations in virtual time.
const (
	delayUnit    = 500 * time.Millisecond
	bootTime     = 200 * time.Millisecond
	jobTime      = 2 * time.Second
	commandLimit = 10 * time.Minute
)

// lab converts, builds, plans and deploys with the real code. Only the engine and the programs are simulated.
type lab struct {
	*fixture.Deployment
	t       *testing.T
	dir     string
	project *sequence.Project
	values  sync.Map // the variable VALUES of the last program of each machine, by its key
	broken  sync.Map // has the paths of the machines whose program fails
}

func noVariable(string) (string, bool) { return "", false }

func newLab(t *testing.T) *lab {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	l := &lab{t: t, dir: filepath.Join(dir, "shop")}
	l.project = sequence.NewProject(t, l.dir)

	converted, err := scaffold.PlanInit(t.Context(), l.dir, scaffold.InitOptions{LookupEnv: noVariable})
	if err != nil {
		t.Fatal(err)
	}

	l.Deployment = fixture.New(t, converted.Model)
	l.Must(converted.Apply(t.Context()))
	l.Infra = platformtest.New(t, platformtest.Options{
		Bus: l.Memory.Opener, Cut: l.Memory.Cut, Program: l.runProgram, Script: fake.Script{Boot: bootTime},
	})
	l.Options.Platforms = platform.Registry{l.Infra.Platform()}
	l.Options.Recipes = platform.Run
	l.Expect("/"+sequence.Web, "/"+sequence.Worker, "/"+sequence.Job)

	t.Cleanup(func() { // before the machines end
		if l.Running != nil {
			_ = l.Release().Leave(context.Background()) // the context of its manager has ended
		}
	})

	return l
}

// runProgram does what the commands in the Compose file do.
func (l *lab) runProgram(ctx context.Context, c *plugin.Call, machine target.Key, properties map[string]string) error {
	p, err := program.Decode(properties[platform.VariablePrefix+program.Variable(c.View.Component)])
	if err != nil {
		return err
	}

	var values string
	for _, variable := range p.Env {
		if value, found := strings.CutPrefix(variable, "VALUES="); found {
			values = value
		}
	}

	if c.View.Policy.Job {
		return l.runJob(ctx, values)
	}

	l.values.Store(machine, values)

	if _, fails := l.broken.Load(machine.Scope); fails {
		return errors.New("the program is broken")
	}

	return nil
}

func (l *lab) runJob(ctx context.Context, values string) error {
	migrations, err := os.ReadDir(filepath.Join(l.dir, sequence.MigrationsDir))
	if err != nil {
		return err
	}

	runs, err := os.OpenFile(filepath.Join(l.dir, sequence.RunsFile), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer runs.Close()

	if _, err := fmt.Fprintln(runs, "begin", values, len(migrations)); err != nil {
		return err
	}

	if err := retry.Sleep(ctx, jobTime); err != nil {
		return err
	}

	if platform.IsFile(filepath.Join(l.dir, sequence.FailFile)) {
		return errors.New("the job is broken")
	}

	_, err = fmt.Fprintln(runs, "end", values, len(migrations))

	return err
}

// engine has every image already.
type engine struct{ build.Engine }

func (engine) Pull(context.Context, string, string, docker.Progress) error { return nil }
func (engine) Find(_ context.Context, name, _ string) (string, error)      { return name, nil }

// Host returns the address of a local engine.
func (engine) Host() string { return "" }

func (engine) ConfigFor(_ context.Context, name, _ string) (docker.ImageConfig, error) {
	return docker.ImageConfig{ID: name}, nil
}

// build writes the lock of the present files.
func (l *lab) build() {
	t, err := template.Read(l.Options.Source)
	l.Must(err)

	file := deployment.LockPath(l.Options.Root, l.Options.Source, "")
	lock, err := build.Run(l.t.Context(), engine{}, build.Request{
		Template: t, Source: l.Options.Source, Project: l.dir, Shell: noVariable, Progress: func(i18n.Text) {},
		Seal: func(value string) (string, error) { return value, nil }, Previous: file,
	})
	l.Must(err)
	l.Must(build.Write(file, lock))
}

// begin starts a release. Between its plan and its rollout, an earlier rollout goes on for a delay.
func (l *lab) begin(ctx context.Context, w release.Wanted, delay int) (number int, err error) {
	if l.Running == nil {
		l.Open()
	}

	return l.StartRelease(ctx, w, func(deployment.Plan) error {
		return retry.Sleep(ctx, time.Duration(delay)*delayUnit)
	})
}

// deploy does what the server does for a client that waits until everything is started.
func (l *lab) deploy(w release.Wanted, delay int) error {
	ctx, cancel := context.WithTimeout(l.t.Context(), commandLimit)
	defer cancel()

	number, err := l.begin(ctx, w, delay)
	if err != nil {
		return err
	}

	err = l.await(ctx, number)
	if !errors.Is(err, api.ErrStuck) && !errors.Is(err, api.ErrReplaced) {
		return err
	}

	rollback, failed := l.Releases().Rollback(ctx, number, errors.Is(err, api.ErrStuck))
	if rollback != nil && rollback.To != 0 {
		failed = l.await(ctx, rollback.To)
	}

	return errors.Join(err, failed)
}

func (l *lab) await(ctx context.Context, number int) error {
	awaitRelease := func() error {
		if number == 0 {
			return nil
		}

		return l.Releases().Await(ctx, number, func(api.ApplyPart) {})
	}

	if err := awaitRelease(); err != nil {
		return err
	}

	if err := l.Started(ctx); err != nil {
		return err
	}

	return awaitRelease()
}

func (l *lab) Up(delay int) error {
	l.build()

	return l.deploy(release.Wanted{}, delay)
}

func (l *lab) InterruptUp(delay int) {
	l.build()

	_, err := l.begin(l.t.Context(), release.Wanted{}, 0)
	l.Must(err)
	l.Must(retry.Sleep(l.t.Context(), time.Duration(delay)*delayUnit))
}

func (l *lab) Back() error { return l.deploy(release.Wanted{Back: true, Restart: true}, 0) }

func (l *lab) KillContainer(service string) {
	if l.Running == nil {
		return
	}

	if err := l.Inject("crash /" + service); err != nil {
		l.t.Logf("%s has no container to kill: %v", service, err)
		return
	}

	l.Must(l.Inject("heal"))
}

func (l *lab) KillManager() {
	if l.Running != nil {
		l.Close()
		l.Open()
	}
}

func (l *lab) Down() {
	if l.Running != nil {
		l.Remove()
		l.Running = nil
	}
}

func (l *lab) Values(service string) string {
	var all []string
	for _, machine := range l.Infra.Machines() {
		if machine.Key.Scope == "/"+service {
			values, _ := l.values.Load(machine.Key)
			all = append(all, fmt.Sprint(values))
		}
	}

	return strings.Join(all, " and ")
}
