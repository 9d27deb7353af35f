package imaging

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/saves"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/build/mirrors"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/sources"
)

// Watch starts a paused session that copies saved files into the lab that c is connected to. The caller must make the
// session the Observer of the lab's builds.
func (b Build) Watch(ctx context.Context, c *client.Client, report func(present.Save)) *saves.Session {
	var routes []*route.Route
	if build.MayHaveImages(b.Dir) {
		if t, _ := template.Read(b.Dir); HasImages(t) { // the plan reports invalid files
			q := b.newRequest(t)
			if !b.Production {
				q.Mode = image.Development
			}
			routes = build.Routes(q)
		}
	}

	b.Progress = func(i18n.Text) {}

	q := b.newRequest(nil)
	session := saves.Start(ctx, q.Project, routes, &lab{Build: b, client: c}, report)
	if root, err := deployment.Root(os.Getenv); err == nil { // the plan reports an error
		session.TakeTurns(deployment.LockPath(root, q.Source, "") + ".watch")
		if !b.Production {
			session.HoldWhileFollowing(developmentLock(root, q.Source))
		}
	}

	session.FollowMigrations(LabMigrations(b.Dir))

	return session
}

// LabMigrations returns the record of the migrations with which the lab of an application has run.
func LabMigrations(dir string) saves.Migrations {
	root, err := deployment.Root(os.Getenv)
	if err != nil { // no lab can run then
		return saves.Migrations{}
	}

	source := trust.Folder(dir)

	return saves.Migrations{
		Project: deployment.ProjectOf(source),
		File:    deployment.LockPath(root, source, "") + ".migrations",
	}
}

// lab implements saves.Lab for a deployment whose machines are containers.
type lab struct {
	Build
	client *client.Client

	mu     sync.Mutex
	engine *docker.Engine // nil until it is needed
}

var errNoContainers = i18n.Errorf("the machines of this lab do not run container images")

// connectEngine returns the engine of the application with the given name. It connects on the first call.
func (l *lab) connectEngine(ctx context.Context, name string) (*docker.Engine, error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.engine != nil {
		return l.engine, nil
	}

	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return nil, err
	}

	from, builds, err := l.chooseEngine(ctx, root, name)
	if err != nil || !builds {
		return nil, cmp.Or(err, errNoContainers)
	}

	l.engine, err = docker.Connect(ctx, from, "")
	return l.engine, err
}

// Close closes the connection to the engine.
func (l *lab) Close() {
	if l.engine != nil {
		l.engine.Close()
	}
}

// Machines returns the running containers with their instances. changing is true if a rollout is running and no
// instance has failed.
func (l *lab) Machines(ctx context.Context) (list []saves.Machine, changing bool, err error) {
	st, err := l.client.Status(ctx)
	if err != nil {
		return nil, false, err
	}

	e, err := l.connectEngine(ctx, st.Name)
	if err != nil {
		return nil, false, err
	}

	running, err := e.RunningMachines(ctx, st.Domain, st.Name)
	for _, r := range running {
		m := saves.Machine{Path: r.Path, Container: r.Container, Image: r.Image}
		for _, i := range st.Instances {
			if !i.Machine && model.Within(i.Path, r.Path) {
				found := saves.Instance{Path: i.Path, Component: i.Component, Job: i.Job, Failed: i.Problem != ""}
				found.Outdated = i.Upgrade != ""
				found.Starting = i.State == lifecycle.Starting
				found.Since = i.Since
				m.Instances = append(m.Instances, found)
			}
		}

		list = append(list, m)
	}

	failed := slices.ContainsFunc(st.Instances, func(i api.Instance) bool { return i.Problem != "" })
	return list, st.Rollout.State == manager.RolloutRunning && !failed, err
}

// Follow calls changed after each event of the application, and each time it has connected to a manager, until ctx is
// cancelled.
func (l *lab) Follow(ctx context.Context, changed func()) {
	for ctx.Err() == nil { // the manager may be replaced
		if st, err := l.client.Status(ctx); err == nil && st.Running {
			changed()
			_ = l.client.Events(ctx, api.EventQuery{Since: st.Revision}, func(feed.Event) error {
				changed()
				return nil
			})
		}

		_ = retry.Sleep(ctx, time.Second)
	}
}

// Settle waits until the manager shows the instances in ready as started, and then until everything is started. It
// gives up after ten seconds.
func (l *lab) Settle(ctx context.Context, ready []string) {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second) // another instance may be slow
	defer cancel()

	// While the manager still shows the previous failure, AwaitStarted would give up immediately.
	behind := func(i api.Instance) bool {
		return slices.Contains(ready, i.Path) && i.State != lifecycle.DeployedStarted
	}
	retry.Poll(ctx, 20*time.Millisecond, func() bool {
		st, err := l.client.Status(ctx)
		return err != nil || !slices.ContainsFunc(st.Instances, behind)
	})

	_ = l.client.AwaitStarted(ctx) // the events report what has failed
}

// Open connects to the agent in a container. Machines must have been called first, because it connects to the engine.
func (l *lab) Open(ctx context.Context, container string) (saves.Container, error) {
	conn, err := l.engine.OpenPatch(ctx, container)
	if err != nil {
		return nil, err
	}
	return conn, nil
}

// OpenStage builds a stage of the Dockerfile of a component, and starts a temporary container from it.
func (l *lab) OpenStage(ctx context.Context, component, stage string) (saves.Scratch, error) {
	t, err := template.Read(l.Dir)
	root, invalid := deployment.Root(os.Getenv)
	if err = cmp.Or(err, invalid); err != nil {
		return nil, err
	}

	e, err := l.connectEngine(ctx, t.Name)
	if err != nil {
		return nil, err
	}

	q := l.newRequest(t)
	q.Mode = l.chooseMode(root, q.Source)
	q.Mirrors, q.Cache = mirrors.ThisHost(), filepath.Dir(deployment.LockPath(root, q.Source, ""))

	id, err := build.BuildStage(ctx, &docker.Builder{Engine: e, Cache: q.Cache}, q, component, stage)
	if err != nil {
		return nil, err
	}

	return e.OpenScratch(ctx, id)
}

// Restore undoes what live reload has copied into those containers of a lab that a plan keeps. Otherwise they would run
// files that differ from their release.
func (b Build) Restore(ctx context.Context, c *client.Client, p api.Plan) error {
	if b.Environment != "" || p.New {
		return nil
	}

	copied := sources.CopiedOf(b.Dir)
	if copied == nil && !build.MayHaveImages(b.Dir) {
		return nil
	}

	l := &lab{Build: b, client: c}
	defer l.Close()

	machines, _, err := l.Machines(ctx)
	if errors.Is(err, errNoContainers) {
		return nil
	}

	st, statusErr := c.Status(ctx)
	if err = cmp.Or(err, statusErr); err != nil {
		return err
	}

	var patched []string
	for _, m := range machines {
		if isGoingAway(st, m.Path) {
			continue
		}

		is, unknown := l.engine.Patched(ctx, m.Container)
		replaced := slices.ContainsFunc(p.Steps, func(s api.Step) bool { return s.Path == m.Path && s.Destroy })
		if err = cmp.Or(err, unknown); is && !replaced && !renewsSources(p, m, copied) {
			patched = append(patched, m.Container)
		}
	}

	if err != nil || patched == nil {
		return err
	}

	b.Progress("undoing what live reload has copied into the containers")
	return saves.Restore(ctx, l, patched)
}

// isGoingAway reports whether an earlier rollout is removing a machine, so that its agent may not answer any more.
func isGoingAway(st api.Status, path string) bool {
	return !slices.ContainsFunc(st.Instances, func(i api.Instance) bool {
		return i.Path == path && i.State != lifecycle.Undeploying && i.State != lifecycle.NotDeployed
	})
}
