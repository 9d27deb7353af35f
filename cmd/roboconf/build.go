package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/build/mirrors"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// buildStep gets the images of an application before a plan is made for it.
type buildStep struct {
	dir, environment string
	choices          api.Choices
	trust            bool // builds may read outside of the project
	progress         func(string)
}

func (o upOptions) buildStep(dir string, progress func(string)) buildStep {
	return buildStep{dir: dir, environment: o.environment, choices: o.choices(), trust: o.trust, progress: progress}
}

// hasImages reports whether an application has something to build or pull. It has not if its files are invalid.
func hasImages(t *template.Template) bool { return t != nil && len(t.UsedImages()) > 0 }

// runSaved is run for the files as they are now. The plan reports invalid ones.
func (b buildStep) runSaved(ctx context.Context) error {
	if !build.MayHaveImages(b.dir) {
		return nil
	}
	t, _ := template.Read(b.dir)
	return b.run(ctx, t)
}

// run writes the lock of the images. It does nothing if the machines cannot run images, or only simulate recipes.
func (b buildStep) run(ctx context.Context, t *template.Template) error {
	if !hasImages(t) {
		return nil
	}
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}
	engines, builds, err := b.engines(ctx, root, t.Name)
	if err != nil || !builds {
		return err
	}
	e, err := docker.Connect(ctx, engines, "")
	if err != nil {
		return fmt.Errorf("build the images of %s: %w", t.Name, err)
	}
	defer e.Close()
	q := b.request(t)
	file := deployment.LockPath(root, q.Source, b.environment)
	q.Mirrors, q.Cache = mirrors.ThisHost(), filepath.Dir(file)
	lock, err := build.Run(ctx, &docker.Builder{Engine: e}, q)
	if err == nil {
		err = b.pinPulled(ctx, e, lock)
	}
	if err != nil {
		return err
	}
	return build.Write(file, lock)
}

func (b buildStep) request(t *template.Template) build.Request {
	source := trust.Folder(b.dir)
	return build.Request{
		Template: t, Source: source, Project: deployment.ProjectOf(source), Environment: b.environment,
		Shell: os.LookupEnv, Seal: seal, Allow: b.allow, Progress: b.progress,
	}
}

// engines returns where the images are built: on the engine of the machines, and for a cluster on that of this host.
func (b buildStep) engines(ctx context.Context, root, name string) (from docker.Discovery, builds bool, err error) {
	o := deployment.Options{
		Root: root, Platforms: platforms(), Source: b.dir, Environment: b.environment,
		Domain: b.choices.Domain, Machines: b.choices.Machines, Recipes: b.choices.Recipes,
	}
	var e environment.Environment
	if b.environment != "" {
		if e, err = environment.Read(b.dir, b.environment); err != nil {
			return from, false, err
		}
		o.Target, o.Machines = e.Target, o.Platforms.ForTarget(e.Target).Kind
	}
	f, err := deployment.Planned(ctx, o, name)
	if err != nil || cmp.Or(o.Recipes, f.Recipes) != platform.Run {
		return from, false, err
	}
	if p := o.Platforms.Find(cmp.Or(o.Machines, f.Machines)); !p.Containers || p.FindEngine == nil {
		return docker.HostDiscovery(), p.Containers, nil
	}
	from = container.Engines(f.ForPlatform())
	socket, local := strings.CutPrefix(from.Known, "unix://")
	if e.Manager != (environment.Host{}) && !e.Manager.IsPod() && (local || socket == "") {
		from.Known = strings.TrimSuffix("ssh://"+e.Manager.String()+":"+e.Manager.Port(), ":") + socket
	}
	if known := from.Known; known != "" { // an image on another engine would be of no use
		from.Env = func(name string) string { return map[string]string{"DOCKER_HOST": known}[name] }
	}
	return from, true, nil
}

// allow refuses a build or a push that reads outside of its project, unless the user has allowed that.
func (b buildStep) allow(uses []trust.Use) error {
	store, err := trusted()
	if err != nil || b.trust {
		return err
	}
	folder := trust.Folder(b.dir)
	missing, err := store.Missing(folder, uses)
	if err != nil || len(missing) == 0 {
		return err
	}
	return fmt.Errorf("%w; allow that with roboconf up --trust, or roboconf trust add",
		&trust.Needed{Folder: folder, Uses: missing})
}

// buildUses returns how the builds of the application in a folder use this host. A build reports mistakes.
func buildUses(dir string) []trust.Use {
	t, _ := template.Read(dir)
	if !hasImages(t) {
		return nil
	}
	uses, _ := build.Uses(buildStep{dir: dir}.request(t))
	return uses
}

func seal(value string) (string, error) {
	store, err := secret.Own(os.Getenv)
	if err != nil {
		return "", err
	}
	return store.Seal(value)
}

// lockOf returns the file with the last build for a reference, which a manager on another host gets with the files.
func lockOf(reference string) string {
	root, err := deployment.Root(os.Getenv)
	if err != nil { // then nothing was built
		return ""
	}
	dir, name := deployment.SplitReference(reference)
	return deployment.LockPath(root, dir, name)
}

// shareSealingKeys stores the keys of sealed values on the host of a manager, and returns the other secrets.
func shareSealingKeys(ctx context.Context, c *client.Client, missing []string) (others []string, err error) {
	for _, name := range missing {
		if !secret.IsSealingKey(name) {
			others = append(others, name)
			continue
		}
		key, err := ownSecret(name)
		if err == nil {
			body := api.Body{Content: strings.NewReader(key)}
			err = client.Post(ctx, c, api.PostSecret, api.SecretRequest{Body: body, Name: name})
		}
		if err != nil {
			return nil, fmt.Errorf("give the manager the key of the sealed variables: %w", err)
		}
	}
	return others, nil
}

// beginBuild builds while the manager of a lab starts. An environment changes only after its build. end cancels it.
func (u *upRun) beginBuild(ctx context.Context, t *template.Template) (end func(), err error) {
	b := u.buildStep(u.dir, u.out.say)
	if u.built = func() error { return nil }; !hasImages(t) || u.environment != "" {
		return func() {}, b.run(ctx, t)
	}
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	var failure error
	go func() {
		defer close(done)
		failure = b.run(ctx, t)
	}()
	u.built = func() error { <-done; return failure }
	return func() { cancel(); <-done }, nil
}

// awaitBuild waits for the build, after the start of the manager has ended with an error or nil. If the build has
// failed, it removes a deployment that this command began; any other one stays as it is.
func (u *upRun) awaitBuild(ctx context.Context, started error) error {
	if started != nil && ctx.Err() == nil {
		return started
	}
	waiting, stop := context.WithCancel(ctx)
	defer stop()
	go func() { // a manager with nothing deployed ends unless a client is connected
		if st, err := u.c.Status(waiting); started == nil && err == nil {
			_ = u.c.Events(waiting, api.EventQuery{Since: st.Revision}, func(feed.Event) error { return nil })
		}
	}()
	failure := u.built()
	if failure == nil || started != nil {
		return cmp.Or(failure, started)
	}
	ctx = context.WithoutCancel(ctx)
	if st, err := u.c.Status(ctx); err == nil && len(st.Instances) == 0 && u.fresh {
		_, err = u.c.Remove(ctx, api.RemovalRequest{}, func(string) {})
		return errors.Join(failure, err)
	}
	return failure
}
