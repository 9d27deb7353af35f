// Package imaging provides the images of an application, also through the command roboconf image.
package imaging

import (
	"cmp"
	"context"
	"os"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/load"

	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
)

// Build builds or pulls the images of an application before a plan is made for it.
type Build struct {
	Host             *reach.Host
	To               reach.Deployed // only needed for an environment on one server
	Dir, Environment string
	Choices          api.Choices
	Trust            bool         // builds may read outside of the project
	Production       bool         // live reload keeps the production build
	EnvFiles         []string     // their variables take precedence over .env
	Recreate         build.Stamps // see build.Request.Recreate
	Rebuild          Rebuild      // zero without --rebuild
	Progress         func(i18n.Text)
	Output           func(i18n.Text)                       // see build.Request.Output; it also gets the upload
	Observer         build.Observer                        // may be nil
	Track            func(component string, s build.State) // may be nil

	approved <-chan struct{} // if not nil, no image is sent until it is closed
	// preparesLate is set if machine images are only built once approved is closed, as a part of the upload.
	preparesLate bool
}

// output reports how far an upload has come.
func (b Build) output(text i18n.Text) {
	if b.Output == nil {
		b.Progress(text)
		return
	}

	b.Output(text)
}

// HasImages reports whether an application has images to build or pull. It returns false if t is nil, which stands for
// invalid files.
func HasImages(t *template.Template) bool { return t != nil && len(t.UsedImages()) > 0 }

// RunSaved reads the files as they are now, and calls Run with them. It does not report invalid files, because the plan
// does.
func (b Build) RunSaved(ctx context.Context) error {
	rebuilt := b.findRebuilt(ctx)
	hasSources := b.Observer != nil && load.MayHaveGitSources(os.DirFS(b.Dir))
	if !build.MayHaveImages(b.Dir) && !hasSources && !rebuilt.matters() {
		return nil
	}

	t, _ := template.Read(b.Dir)
	return b.run(ctx, t, rebuilt)
}

// Run builds or pulls the images, and writes the lock file that records them. It does nothing if the machines cannot
// run images, or if they only simulate recipes.
func (b Build) Run(ctx context.Context, t *template.Template) error {
	return b.run(ctx, t, b.findRebuilt(ctx))
}

// run implements Run.
func (b Build) run(ctx context.Context, t *template.Template, rebuilt rebuildTimes) error {
	b.Observer = b.observeRecipes(ctx, t)

	if t == nil || (!needsLock(t) && !rebuilt.matters()) {
		return nil
	}

	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}

	if err := b.checkRebuild(ctx, root, t); err != nil {
		return err
	}

	if !HasImages(t) {
		return b.lockVariables(ctx, root, t, rebuilt.wanted)
	}

	engines, builds, err := b.chooseEngine(ctx, root, t.Name)
	if err == nil && !builds && len(b.Recreate) > 0 {
		return errRunsNoImages
	}
	if err != nil || !builds {
		return err
	}

	e, err := docker.Connect(ctx, engines, "")
	if err != nil {
		return i18n.Errorf("build the images of %s: %w", t.Name, err)
	}
	defer e.Close()

	q := b.newEngineRequest(root, t)
	q.Mode = b.chooseMode(root, q.Source)
	q.Rebuilt = rebuilt.wanted

	if b.Environment == "" {
		q.SeesFiles = e.CanMountPath
	} else if to, err := environment.Read(b.Dir, b.Environment); err == nil { // chooseEngine has reported errors
		q.CopiesMounts, q.LosesWrites = to.CopiesMounts(), b.clusterTarget() != nil
	}

	lock, err := build.Run(ctx, &docker.Builder{Engine: e, Cache: q.Cache}, q)
	if err == nil {
		err = b.pinPulledImages(ctx, e, lock)
	}

	if err != nil {
		return err
	}

	return build.Write(q.Previous, lock)
}

// needsLock reports whether an application has images or env files, which a lock file records.
func needsLock(t *template.Template) bool { return HasImages(t) || (t != nil && t.HasEnvFiles()) }

// lockVariables writes the lock file of an application without images, for its env files or a rebuild.
func (b Build) lockVariables(ctx context.Context, root string, t *template.Template, rebuilt time.Time) error {
	q := b.newRequest(t)
	q.Rebuilt = rebuilt

	lock, err := build.Run(ctx, nil, q)
	if err != nil {
		return err
	}

	return build.Write(deployment.LockPath(root, q.Source, b.Environment), lock)
}

// variables returns a function that looks up a variable in the shell, and then in the files of --env-file.
func (b Build) variables() func(name string) (string, bool) {
	inFiles, _ := compose.ReadEnvFiles(b.EnvFiles) // refreshing the model has reported errors
	return func(name string) (string, bool) {
		if value, found := os.LookupEnv(name); found {
			return value, true
		}

		value, found := inFiles[name]
		return value, found
	}
}

// newRequest returns the build request for the files t, which may be nil.
func (b Build) newRequest(t *template.Template) build.Request {
	changes, _ := environment.ReadChanges(b.Dir, b.Environment) // the plan reports errors
	source := trust.Folder(b.Dir)

	name := b.Environment
	if e, _ := environment.Open(b.Dir, name); e.Move.DeployedAs != "" { // The old place of a move has the same images.
		name = e.Move.DeployedAs
	}

	return build.Request{
		Template:    t,
		Source:      source,
		Project:     deployment.ProjectOf(source),
		Environment: name,
		Shell:       b.variables(),
		Seal:        sealValue,
		Allow:       reach.Consent(b.Dir, b.Trust),
		Progress:    b.Progress,
		Output:      b.Output,
		Observer:    b.Observer,
		Track:       b.Track,
		Variables:   changes.Variables,
	}
}

// chooseEngine returns how to find the engine that builds the images: the engine of the machines, or the engine of this
// host for a cluster. builds is false if no images should be built.
func (b Build) chooseEngine(ctx context.Context, root, name string) (from docker.Discovery, builds bool, err error) {
	o := deployment.Options{
		Root:        root,
		Platforms:   b.Host.Platforms(),
		Source:      b.Dir,
		Environment: b.Environment,
		Domain:      b.Choices.Domain,
		Machines:    b.Choices.Machines,
		Recipes:     b.Choices.Recipes,
	}

	var e environment.Environment
	if b.Environment != "" {
		if e, err = environment.Read(b.Dir, b.Environment); err != nil {
			return from, false, err
		}
		o.Target = e.Target
		o.Machines = o.Platforms.ForTarget(e.Target).Kind
	}

	if b.isForRemoteServer() {
		return b.chooseEngineForServer(ctx)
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

// BuildUses returns how the builds of the application in a folder use this host. It ignores errors, because a build
// reports them.
func BuildUses(h *reach.Host, dir string) []trust.Use {
	t, _ := template.Read(dir)
	if !needsLock(t) {
		return nil
	}

	uses, _ := build.Uses(Build{Host: h, Dir: dir}.newRequest(t))
	return uses
}

// sealValue encrypts a value with the user's sealing key.
func sealValue(value string) (string, error) {
	store, err := secret.Own(os.Getenv)
	if err != nil {
		return "", err
	}
	return store.Seal(value)
}

// ShareSealingKeys sends the sealing keys among the missing secrets to the host of the manager, and returns the names
// of the other missing secrets.
func ShareSealingKeys(ctx context.Context, c *client.Client, missing []string) (others []string, err error) {
	for _, name := range missing {
		if !secret.IsSealingKey(name) {
			others = append(others, name)
			continue
		}

		key, err := reach.OwnSecret(name)
		if err == nil {
			body := api.Body{Content: strings.NewReader(key)}
			err = client.Post(ctx, c, api.PostSecret, api.SecretRequest{Body: body, Name: name})
		}

		if err != nil {
			return nil, i18n.Errorf("give the manager the key of the sealed variables: %w", err)
		}
	}

	return others, nil
}
