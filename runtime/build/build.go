// Package build turns the components that are images into the lock that a plan needs.
//
// It runs in the process of the user, because the project, the variables of the shell and the logins are there.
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

// Engine has the images; docker.Builder is one.
type Engine interface {
	Build(ctx context.Context, b docker.Build, tags func(id string) []string, progress docker.Progress) (string, error)
	IsClassic(ctx context.Context) bool
	Host() string
	Find(ctx context.Context, name, platform string) (id string, err error)
	Tag(ctx context.Context, id string, tags []string) error
	PrepareFallback(ctx context.Context, f docker.Fallback, progress docker.Progress) (name, has string, err error)
	Pull(ctx context.Context, name, platform string, progress docker.Progress) error
	ConfigFor(ctx context.Context, name, platform string) (docker.ImageConfig, error)
	KeepTags(ctx context.Context, prefix string, limit int) error
}

// Request describes the images of an application in an environment.
type Request struct {
	Template    *template.Template
	Source      string // the absolute folder of the model
	Project     string // the absolute folder that paths start at
	Environment string // "" for the lab
	// Variables are those that the environment or the lab sets.
	Variables config.Variables
	// Shell returns a variable of the user.
	Shell func(name string) (string, bool)
	// Mirrors says where the user's settings for downloads are.
	Mirrors mirrors.Host
	// Online reports whether one of some servers answers; nil if that is assumed. Only builds from a kit ask.
	Online func(ctx context.Context, servers []string) bool
	// Cache is a folder for what makes the next build faster.
	Cache string
	// Previous is the file with the lock of the last build; "" for none.
	Previous string
	// SeesFiles reports whether a container of an image can mount a path; nil if it always can.
	SeesFiles func(ctx context.Context, path, image string) (bool, error)
	// CopiesMounts means that no path of the project is mounted, even if the engine sees it.
	CopiesMounts bool
	// LosesWrites means that the next container does not get what a program has written to such a copy.
	LosesWrites bool
	// Seal encrypts a value, see secret.Store.Seal.
	Seal func(value string) (string, error)
	// Allow returns an error unless builds may use this host in these ways.
	Allow func([]trust.Use) error
	// Progress gets short lines, from any goroutine.
	Progress func(i18n.Text)
	// Observer may be nil.
	Observer Observer
	// Track gets the states of the builds of components, from any goroutine; it may be nil.
	Track func(component string, s State)
}

// State is that of the build of a component.
type State int

// The states. A build that was cancelled is Idle.
const (
	Idle State = iota
	Running
	Failed
)

// ErrInterrupted is the error of a build whose context has ended.
var ErrInterrupted = i18n.Errorf("the build was interrupted; nothing was changed")

// Run builds or pulls the images that have an instance, and returns their lock. Without images, it needs no
// engine, and the lock only has the variables of source folders.
func Run(ctx context.Context, e Engine, q Request) (template.Lock, error) {
	p, err := load(q)
	if err != nil {
		return template.Lock{}, err
	}

	if uses := p.uses(); len(uses) > 0 {
		if err := q.Allow(uses); err != nil {
			return template.Lock{}, err
		}
	}

	var routes []*route.Route
	if q.Observer != nil {
		q.Observer.Building(p.routes())
		defer func() { q.Observer.Built(routes) }()
	}

	if err = p.getImages(ctx, e); err == nil {
		err = p.replaceMounts(ctx, e)
	}

	if ctx.Err() != nil {
		return template.Lock{}, ErrInterrupted
	} else if err != nil {
		return template.Lock{}, err
	}

	lock := template.Lock{Format: template.LockFormat, Components: map[string]template.Locked{}}
	for _, name := range q.Template.UsedImages() {
		c := p.components[name]
		p.notes = append(p.notes, c.buildNotes...)
		locked := template.Locked{
			Recipe:     template.SpecDigest(c.spec),
			Properties: c.properties(),
			Debug:      c.debugSettings(),
		}

		c.lockMountedFiles(ctx, &locked)
		lock.Components[name] = locked
	}

	for _, c := range append(p.sorted(), p.sources...) {
		c.noteLacking()
		c.noteCopiedDotenv()
	}

	lock.Variables = p.sealedSources()
	lock.EnvFiles = p.envFiles
	p.noteHiddenSource(ctx)
	p.noteDeletions()

	if q.Environment != "" {
		p.noteIgnoredFiles(ctx)
	}

	lock.Notes = slices.Compact(slices.Sorted(slices.Values(p.notes)))

	if q.Observer != nil && p.err() == nil {
		routes = p.routes()
	}

	return lock, p.err()
}

// Uses returns what Run would ask Request.Allow for. It builds nothing.
func Uses(q Request) ([]trust.Use, error) {
	p, err := load(q)
	if err != nil {
		return nil, err
	}
	return p.uses(), nil
}

// Write replaces a file with a lock. Only its user can read it.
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

// project has the components of one Run.
type project struct {
	Request
	tree       string // the work tree of git, else Project; without links
	dotenv     map[string]string
	components map[string]*component // those with an instance, and those that their builds need
	ofModel    []string              // see modelPaths; nil until it is needed
	notes      []string
	problems   []error

	sources    []*component // those with a source folder
	envFiles   map[string]template.EnvFile
	withDotenv sync.Map // its keys are the contexts in which git sees a .env
}

func (p *project) err() error { return errors.Join(p.problems...) }

// sorted returns the components by name.
func (p *project) sorted() (list []*component) {
	for _, name := range slices.Sorted(maps.Keys(p.components)) {
		list = append(list, p.components[name])
	}
	return list
}

// load resolves all that needs no image, so that mistakes are reported before a build takes time.
func load(q Request) (*project, error) {
	p, err := loadImages(q)
	if p == nil {
		return nil, err
	}

	for _, name := range q.Template.UsedImages() {
		p.components[name].readProgram()
		p.components[name].readContainer()
		p.components[name].readRules()
	}

	p.readSources()
	return p, p.err()
}

func (p *project) newComponent(name string, spec *image.Spec) *component {
	settings := p.Template.SettingsOf(name, p.Variables)
	return &component{project: p, name: name, spec: spec, settings: settings, done: make(chan struct{})}
}

// add returns a component with those that its build needs. path has the components that wait for it.
func (p *project) add(name string, path []string) *component {
	if c := p.components[name]; c != nil {
		return c
	}

	c := p.newComponent(name, p.Template.Images[name])
	p.components[name] = c

	path = append(path, name)
	for _, n := range c.readImage() {
		switch {
		case p.Template.Images[n.component] == nil:
			c.fail(n.key, "%s is no component with an image", n.component)
		case slices.Contains(path, n.component):
			c.fail(n.key, "the builds of %s and %s need each other", name, n.component)
		default:
			other := p.add(n.component, path)
			c.needs = append(c.needs, other)
			c.buildReads = append(c.buildReads, other.buildReads...)
		}
	}

	return c
}

// uses returns the builds that read outside of the project. Their lines are those of the machines, so one permission
// serves the build and the plan.
func (p *project) uses() (list []trust.Use) {
	for _, name := range p.Template.UsedImages() {
		if c := p.components[name]; len(c.buildReads) > 0 {
			list = append(list, trust.Use{
				What: i18n.Textf("build %s with more of this host than the project: %s",
					name, joinSorted(c.buildReads, ", ")),
				Line:  model.DockerReads + " = " + c.allReads(),
				Where: c.spec.File,
			})
		}
	}

	for _, c := range p.sources {
		source := realPath(c.sourceDir) // it has a permission of its own
		if reads := slices.DeleteFunc(c.reads,
			func(file string) bool { return isBelow(source, file) }); len(reads) > 0 {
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
