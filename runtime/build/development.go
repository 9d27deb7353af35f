package build

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build/route"
)

// mode returns the mode in which the recipes are read. An environment always gets the production build.
func (q Request) mode() image.Mode {
	if q.Environment != "" {
		return image.Production
	}

	return q.Mode
}

// hasOtherBuild reports whether the mode replaces the Dockerfile or the stage of the component.
func (c *component) hasOtherBuild() bool { return !c.spec.SameImage(c.Template.Images[c.name]) }

// hasDevelopmentServer reports whether the component runs a development server. It must have its image.
func (c *component) hasDevelopmentServer() bool {
	if c.mode() != image.Development || c.build == nil {
		return false
	}

	reloads := route.ReloadsOf(c.mergedArgs(), nil, readNpmScripts(c.build.Context))
	runsReloader := c.hasOtherBuild() && (reloads == route.JavaScript || reloads == route.Everything)

	return c.hasKey(image.KeyDevCommand) || runsReloader
}

// hasSameStage reports whether two components build the same stage of one Dockerfile from the same folder.
func (c *component) hasSameStage(other *component) bool {
	a, b := c.build, other.build
	return a != nil && b != nil && a.Context == b.Context && a.Dockerfile == b.Dockerfile && a.Target == b.Target
}

// addDevelopmentToRoute makes a route copy source files without a build, if the component shares its image with a
// development server. Such an image is meant to run the source itself.
func (c *component) addDevelopmentToRoute(r *route.Route) {
	for _, other := range c.sortedComponents() {
		if other.hasDevelopmentServer() && other.hasSameStage(c) {
			r.RunsSource = true
		}
	}

	if !r.RunsSource {
		return
	}

	for _, name := range c.listValue(image.KeyDevRebuild) {
		rule := image.Watch{Action: image.WatchRebuild, Path: realPath(c.absolutePath(name))}
		r.Rules = append(r.Rules, route.Rule{Watch: rule})
	}
}

// noteDevelopment adds a note for each component that does not run its production build, and returns their names.
func (p *project) noteDevelopment() (names []string) {
	for _, c := range p.sortedComponents() {
		if c.spec != p.Template.Images[c.name] && !c.isJob() {
			note := i18n.Textf("%s runs in development mode; releases keep the production build", c.name)
			p.notes = append(p.notes, note.String())
			names = append(names, c.name)
		}
	}

	return names
}

// ReadDevelopment returns the components that the build with a lock file has put into development mode.
func ReadDevelopment(file string) []string {
	lock, _ := readLock(file) // a plan reports a damaged file
	return lock.Development
}

// needsKit reports whether a development image would have to be built from a kit, without network. A kit has only the
// dependencies of the production build.
func (p *project) needsKit(ctx context.Context, e Engine) bool {
	return slices.ContainsFunc(p.sortedComponents(), func(c *component) bool {
		if c.build == nil || !c.hasOtherBuild() || !filepath.IsAbs(c.build.Context) {
			return false
		}

		j := &job{Build: *c.build, buildOptions: c.options, project: p, engine: e, label: c.name}
		j.progress = func(i18n.Text) {}
		j.Text, _ = readText(j.Dockerfile) // The build reports an error.
		j.resumeFromKit(ctx)

		return j.isOffline != nil && len(j.remainingSteps) > 0 && j.isOffline()
	})
}

// TestImage is the image in which the tests of a component run, or in which a job prepares their database.
type TestImage struct {
	// ID is "" if the component does not build its image.
	ID string
	// User and Dir are those with which the program would run in the image, or "" without an ID.
	User, Dir string
	// Command and TestDir are the values of image.KeyTestCommand and image.KeyTestWorkdir.
	Command []string
	TestDir string
	// Variables are those of image.KeyDevEnv and image.KeyTestEnv, as NAME=VALUE.
	Variables []string
}

// labTestEnvironment gives the images of tests their own tags. No real environment can have this name.
const labTestEnvironment = "tests of the lab"

// BuildTests builds the images of some components in the mode image.Test, from the current files. It writes no lock.
func BuildTests(ctx context.Context, e Engine, q Request, components []string) (map[string]TestImage, error) {
	q.Mode = image.Test
	p, err := loadProject(q)
	if err != nil {
		return nil, err
	}

	if uses := p.requiredPermissions(); len(uses) > 0 {
		if err := q.Allow(uses); err != nil {
			return nil, err
		}
	}

	images := map[string]TestImage{}
	needed := map[string]*component{}
	for _, c := range p.componentsNamed(components) {
		images[c.name] = c.readTest()
		if !c.isPulled() {
			c.addWithDependencies(needed)
		}
	}

	if err := p.err(); err != nil {
		return nil, err
	}

	p.components = needed
	if err := p.getImages(ctx, e); ctx.Err() != nil {
		return nil, ErrInterrupted
	} else if err != nil {
		return nil, err
	}

	for _, c := range p.componentsNamed(components) {
		found := images[c.name]
		found.ID = c.imageConfig.ID
		found.User = cmp.Or(c.program.User, c.imageConfig.User, "0")
		found.Dir = cmp.Or(c.program.Dir, c.imageWorkDir())
		images[c.name] = found
	}

	return images, nil
}

// readTest reads the command, the folder and the variables of the tests.
func (c *component) readTest() TestImage {
	t := TestImage{Command: c.readCommand(image.KeyTestCommand), TestDir: c.value(image.KeyTestWorkdir)}
	for _, prefix := range []string{image.KeyDevEnv, image.KeyTestEnv} {
		for _, name := range c.keySuffixes(prefix) {
			t.Variables = append(t.Variables, name+"="+c.value(prefix+name))
		}
	}

	return t
}
