// Package build turns the components that are images into the lock that a plan needs.
//
// The lock records the image and the container settings of each component. The package runs in the user's process,
// because that process has the project, the shell variables and the registry credentials.
//
// A kit is a set of images that lets builds run without network access.
package build

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build/mirrors"
	"github.com/roboconf/workbench/runtime/build/route"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Engine builds, pulls and stores images. docker.Builder implements it.
type Engine interface {
	Build(ctx context.Context, b docker.Build, tags func(id string) []string, progress docker.Progress) (string, error)
	IsClassic(ctx context.Context) bool
	Host() string
	Find(ctx context.Context, name, platform string) (id string, err error)
	Tag(ctx context.Context, id string, tags []string) error
	PrepareFallback(ctx context.Context, f docker.Fallback, progress docker.Progress) (name, has string, err error)
	Pull(ctx context.Context, name, platform string, progress docker.Progress) error
	PullLatest(ctx context.Context, name, platform string, progress docker.Progress) (changed bool, err error)
	PullSince(ctx context.Context, name, platform string, since time.Time, progress docker.Progress) error
	ConfigFor(ctx context.Context, name, platform string) (docker.ImageConfig, error)
	KeepTags(ctx context.Context, limit int, prefixes ...string) error
}

// Request describes which images to build for an application in an environment.
type Request struct {
	Template    *template.Template
	Source      string // the absolute path of the folder with the model
	Project     string // the absolute path that relative paths start from
	Environment string // "" for the lab
	// Mode selects the keys of the recipes that apply. It only counts for a lab.
	Mode image.Mode
	// Variables contains the variables that the environment or the lab sets.
	Variables config.Variables
	// Shell looks up a variable in the user's shell.
	Shell func(name string) (string, bool)
	// Mirrors says where to find the user's download settings.
	Mirrors mirrors.Host
	// Online reports whether any of the servers answers. If it is nil, the network is assumed to work. Only builds from
	// a kit call it.
	Online func(ctx context.Context, servers []string) bool
	// Cache is a folder for data that makes the next build faster.
	Cache string
	// Previous is the path of the lock file of the previous build, or "" if there is none.
	Previous string
	// Recreate holds new stamps for the components whose containers must be replaced.
	Recreate Stamps
	// Rebuilt is the time of the last rebuild for security updates, or zero. Images, base images and cached steps from
	// before that time are renewed.
	Rebuilt time.Time
	// SeesFiles reports whether a container of an image can mount a path of this host. If it is nil, every path can be
	// mounted.
	SeesFiles func(ctx context.Context, path, image string) (bool, error)
	// CopiesMounts means that project paths are copied into the image instead of being mounted, even if the engine
	// could mount them.
	CopiesMounts bool
	// LosesWrites means that the next container does not get what a program has written to a copied mount.
	LosesWrites bool
	// Seal encrypts a value, see secret.Store.Seal.
	Seal func(value string) (string, error)
	// Allow returns an error unless the user permits builds to use this host in the given ways.
	Allow func([]trust.Use) error
	// Progress receives short progress lines. It may be called from any goroutine.
	Progress func(i18n.Text)
	// Output receives those lines that only show how far a build or a pull has come. If it is nil, Progress does.
	Output func(i18n.Text)
	// Observer is told how files reach the components. It may be nil.
	Observer Observer
	// Track receives each change in the build state of a component. It may be called from any goroutine, and may be
	// nil.
	Track func(component string, s State)
}

// output reports a line of the output of a build or a pull.
func (q Request) output(text i18n.Text) {
	if q.Output == nil {
		q.Progress(text)
		return
	}

	q.Output(text)
}

// State is the state of a component's build.
type State int

// These are the states of a build. A build that has succeeded or was canceled is Idle.
const (
	Idle State = iota
	Running
	Failed
)

// ErrInterrupted is returned when the context of a build is canceled or expires.
var ErrInterrupted = i18n.Errorf("the build was interrupted; nothing was changed")

// Run builds or pulls the images of the components that have an instance, and returns their lock. An application
// without images needs no engine, and its lock contains only the variables of components with a source folder.
func Run(ctx context.Context, e Engine, q Request) (template.Lock, error) {
	q.Template = q.Template.ForEnvironment(q.Environment)

	p, err := loadProject(q)
	if err != nil {
		return template.Lock{}, err
	}

	if p.needsKit(ctx, e) {
		q.Progress("using the production build, because no mirror answers and the kit has no development dependencies")
		q.Mode = image.Production
		return Run(ctx, e, q)
	}

	if uses := p.requiredPermissions(); len(uses) > 0 {
		if err := q.Allow(uses); err != nil {
			return template.Lock{}, err
		}
	}

	var routes []*route.Route
	if q.Observer != nil {
		q.Observer.Building(p.routes())
		defer func() { q.Observer.Built(routes) }()
	}

	mountedBuilds := p.findMountedBuilds(ctx, e)
	if err = p.getImages(ctx, e); err == nil {
		err = p.replaceMounts(ctx, e)
	}

	if ctx.Err() != nil {
		return template.Lock{}, ErrInterrupted
	} else if err != nil {
		return template.Lock{}, err
	}

	for _, b := range mountedBuilds {
		b.remember()
	}

	lock := template.Lock{Components: map[string]template.Locked{}}
	lock.SetRebuilt(q.Rebuilt)

	for _, name := range q.Template.UsedImages() {
		c := p.components[name]
		p.notes = append(p.notes, c.buildNotes...)
		locked := template.Locked{
			Recipe:     template.SpecDigest(q.Template.Images[name]),
			Properties: c.machineProperties(),
			Debug:      c.debugSettings(),
		}

		c.lockMountedFiles(ctx, &locked)
		lock.Components[name] = locked
	}

	ReadStamps(q.Previous).applyTo(lock)
	q.Recreate.applyTo(lock)

	for _, c := range append(p.sortedComponents(), p.sourceComponents...) {
		c.noteMissingVariables()
		c.noteCopiedDotenv()
	}

	lock.Variables = p.sealSourceVariables()
	lock.EnvFiles = p.envFiles
	p.noteHiddenSource(ctx)
	p.noteDeletions()
	lock.Development = p.noteDevelopment()
	p.noteUnrenewed()

	if q.Environment != "" {
		p.noteIgnoredFiles(ctx)
	}

	lock.Notes = slices.Compact(slices.Sorted(slices.Values(p.notes)))

	if q.Observer != nil && p.err() == nil {
		routes = p.routes()
	}

	return lock, p.err()
}

// Uses returns the permissions that Run would request through Request.Allow. It builds nothing.
func Uses(q Request) ([]trust.Use, error) {
	p, err := loadProject(q)
	if err != nil {
		return nil, err
	}
	return p.requiredPermissions(), nil
}

// Write saves a lock to a file atomically. Only the owner can read the file.
func Write(file string, lock template.Lock) error {
	text, err := json.MarshalIndent(lock, "", "  ")
	if err == nil {
		err = os.MkdirAll(filepath.Dir(file), 0o700)
	}
	if err == nil {
		err = atomicfile.Write(file, append(text, '\n'), 0o600)
	}

	if err != nil {
		return i18n.Errorf("save the result of the build: %w", err)
	}

	return nil
}

// project contains the components and the findings of one Run.
type project struct {
	Request
	// workTree is the git work tree, or Project outside of git. Its symbolic links are resolved.
	workTree string
	dotenv   map[string]string
	// components contains the components that have an instance, and the components that their builds need.
	components map[string]*component
	// cachedModelPaths is the result of modelPaths. It is nil until the first call.
	cachedModelPaths []string
	notes            []string
	problems         []error

	// sourceComponents lists the components that have a source folder instead of an image.
	sourceComponents []*component
	envFiles         map[string]template.EnvFile
	// withholdsFiles is set once withholdPrivateFiles has run.
	withholdsFiles bool
	// contextsWithDotenv has a key for each build context in which git sees a .env file.
	contextsWithDotenv sync.Map
}

func (p *project) err() error { return errors.Join(p.problems...) }

// sortedComponents returns the image components sorted by name.
func (p *project) sortedComponents() (list []*component) {
	for _, name := range slices.Sorted(maps.Keys(p.components)) {
		list = append(list, p.components[name])
	}
	return list
}

// loadProject reads everything in the recipes that needs no image, so that mistakes are reported before a slow build
// starts. Unless .env cannot be read, it returns the project even with an error.
func loadProject(q Request) (*project, error) {
	p, err := loadImages(q)
	if p == nil {
		return nil, err
	}

	for _, name := range q.Template.UsedImages() {
		p.components[name].readProgram()
		p.components[name].addPublicArgs()
		p.components[name].readContainer()
		p.components[name].readWatchRules()
	}

	p.readSourceComponents()
	return p, p.err()
}

func (p *project) newComponent(name string, spec *image.Spec) *component {
	settings := p.Template.SettingsOf(name, p.Variables)
	return &component{project: p, name: name, spec: spec, settings: settings, done: make(chan struct{})}
}

// addComponent adds a component to the project, together with the components that its build needs, and returns it.
// dependents is the chain of components that wait for it, which reveals cycles.
func (p *project) addComponent(name string, dependents []string) *component {
	if c := p.components[name]; c != nil {
		return c
	}

	c := p.newComponent(name, p.Template.Images[name].In(p.mode()))
	p.components[name] = c

	dependents = append(dependents, name)
	for _, n := range c.readImage() {
		switch {
		case p.Template.Images[n.component] == nil:
			c.addProblem(n.key, "%s is not a component with an image", n.component)
		case slices.Contains(dependents, n.component):
			c.addProblem(n.key, "the builds of %s and %s depend on each other", name, n.component)
		default:
			other := p.addComponent(n.component, dependents)
			c.dependencies = append(c.dependencies, other)
			c.externalBuildReads = append(c.externalBuildReads, other.externalBuildReads...)
		}
	}

	return c
}

// requiredPermissions returns a trust.Use for each component that reads outside of the project. The Line of a build
// matches the property of its machine, so one permission covers both the build and the plan.
func (p *project) requiredPermissions() (list []trust.Use) {
	for _, name := range p.Template.UsedImages() {
		if c := p.components[name]; len(c.externalBuildReads) > 0 {
			list = append(list, trust.Use{
				What: i18n.Textf("build %s with more of this host than the project: %s",
					name, joinSorted(c.externalBuildReads, ", ")),
				Line:  model.DockerReads + " = " + c.readsProperty(),
				Where: c.spec.File,
			})
		}
	}

	for _, c := range p.sourceComponents {
		source := realPath(c.sourceDir) // The source folder needs a separate permission.
		if reads := slices.DeleteFunc(c.externalReads,
			func(file string) bool { return isWithin(source, file) }); len(reads) > 0 {
			list = append(list, trust.Use{
				What: i18n.Textf("give %s the variables of %s, outside of the project",
					c.name, joinSorted(reads, ", ")),
				Line:  image.KeyEnvFiles + " = " + joinSorted(reads, ", "),
				Where: c.spec.File,
			})
		}
	}

	return list
}
