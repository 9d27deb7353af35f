package build

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/codec/dockersyntax"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
)

// loadImages is like loadProject, but reads only what the images need. It does not read the variables of their
// programs.
func loadImages(q Request) (*project, error) {
	q.Project = realPath(q.Project)
	q.Source = realPath(q.Source)

	p := &project{Request: q, workTree: gitfiles.WorkTree(q.Project), components: map[string]*component{}}
	if err := p.readDotenv(); err != nil {
		return nil, err
	}

	for _, name := range q.Template.UsedImages() {
		p.addComponent(name, nil)
	}

	return p, p.err()
}

// planCheckpoints returns the build job of a component and the checkpoints of its Dockerfile. It fails unless the build
// uses a Dockerfile in a local folder.
func (c *component) planCheckpoints(ctx context.Context, e Engine) (*job, *dockerfile.Steps, error) {
	j := &job{Build: *c.build, buildOptions: c.options, project: c.project, engine: e, label: c.name}
	j.progress = func(text i18n.Text) { c.Progress(i18n.Textf("%s%s: %s", progressIndent, c.name, text)) }
	if j.Program != "" || !filepath.IsAbs(j.Context) {
		return nil, nil, i18n.Errorf("%s: only a Dockerfile in a folder can be built without network",
			c.keyPosition(image.KeyBuild))
	}

	text, err := os.ReadFile(j.Dockerfile)
	if err != nil {
		return nil, nil, err
	}

	j.Text = string(text)
	steps, err := j.findCheckpoints(ctx)
	return j, steps, err
}

// imagesToPull returns the images that a builder would pull. They include the Dockerfile frontend, whose Line is 0.
func (j *job) imagesToPull(steps *dockerfile.Steps) []dockerfile.Base {
	list := slices.DeleteFunc(dockerfile.Bases(j.Text, j.Args), func(b dockerfile.Base) bool {
		return j.variesWithProject(b.Image) || (!steps.Needs(b.Line) && b.Fallback == nil)
	})
	if name := dockersyntax.Frontend(j.Text); name != "" {
		list = append(list, dockerfile.Base{Image: name})
	}
	return list
}

// MissingOffline returns the images and the Dockerfile lines for which Run may need a network. It changes nothing. It
// ignores the cache of the builder, because that cache cannot be queried.
func MissingOffline(ctx context.Context, e Engine, q Request) (list []string, err error) {
	p, err := loadImages(q)
	if err != nil {
		return nil, err
	}

	for _, group := range p.groupByBuild() {
		c := group[0]
		var pulls []dockerfile.Base
		if c.build != nil {
			j, steps, err := c.planCheckpoints(ctx, e)
			if err != nil {
				return nil, err
			}

			original := j.Text

			r := j.rewriteForKits(ctx, steps)
			j.Text = r.Text
			j.remainingSteps = r.Left

			doubtful := func(l dockerfile.Left) bool { return l.Downloads || j.Text == original }
			if at := slices.IndexFunc(j.remainingSteps, doubtful); at >= 0 {
				list = append(list, fmt.Sprintf("%s:%d", p.displayPath(j.Dockerfile), j.remainingSteps[at].Line))
			}

			pulls = j.imagesToPull(steps)
		} else if len(c.dependencies) == 0 {
			pulls = []dockerfile.Base{{Image: c.image}}
		}

		for _, b := range pulls {
			if id, err := e.Find(ctx, b.Image, c.platform); err != nil {
				return nil, err
			} else if id == "" {
				list = append(list, b.Image)
			}
		}
	}

	return list, nil
}

// Collection gathers the images with which another engine runs applications without network.
type Collection struct {
	// Images maps the name that each image will have on the other engine to its name on this engine.
	Images map[string]string
	// Draft returns the name on this engine for a built image. It must not be the name of a step image, so that builds
	// on this engine do not start to use it.
	Draft func(id string) string
}

// Add pulls the images of an application, and builds the checkpoints of its Dockerfiles.
func (kit Collection) Add(ctx context.Context, e Engine, q Request) error {
	p, err := loadImages(q)
	if err != nil {
		return err
	}

	if err := p.withholdPrivateFiles(ctx); err != nil {
		return err
	}

	for _, group := range p.groupByBuild() {
		c := group[0]
		switch {
		case len(c.externalBuildReads) > 0:
			err = i18n.Errorf("%s: a kit cannot hold a build that uses more than its project: %s",
				c.keyPosition(image.KeyBuild), joinSorted(c.externalBuildReads, ", "))
		case c.build != nil:
			err = kit.addBuild(ctx, e, c)
		case len(c.dependencies) == 0:
			kit.Images[docker.FamiliarName(c.image)], err = c.image, p.getImage(ctx, e, group)
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// addBuild adds the base images of a component's build, and builds an image for each checkpoint that the collection
// lacks.
func (kit Collection) addBuild(ctx context.Context, e Engine, c *component) error {
	j, steps, err := c.planCheckpoints(ctx, e)
	if err != nil {
		return err
	}

	all := steps.Resume(func(key string) string { return StepPrefix + key })
	if at := slices.IndexFunc(all.Left, func(l dockerfile.Left) bool { return l.Downloads }); at >= 0 {
		return i18n.Errorf("%s:%d: a kit cannot hold this step, because it depends on another build or context",
			c.displayPath(j.Dockerfile), all.Left[at].Line)
	}

	if err := kit.addBases(ctx, j, steps); err != nil {
		return err
	}

	text := j.Text
	j.Target = ""
	j.Contexts = nil
	j.tags = func(id string) []string { return []string{kit.Draft(id)} }

	for _, point := range steps.Checkpoints() {
		if kit.Images[StepPrefix+point.Key] != "" {
			continue
		}

		j.Text = point.Dockerfile(text)
		id, err := j.buildFinalText(ctx)
		if err == nil && point.Remove != nil {
			id, err = j.buildWithoutFiles(ctx, kit.Draft(id), point.Remove)
		}

		if err != nil {
			return i18n.Errorf("%s: build %s: %w", c.displayPath(j.Dockerfile), c.name, err)
		}

		kit.Images[StepPrefix+point.Key] = kit.Draft(id)
	}

	return nil
}

// addBases pulls the base images of a build and adds them to the collection. It substitutes fallbacks in the Dockerfile
// text of the job.
func (kit Collection) addBases(ctx context.Context, j *job, steps *dockerfile.Steps) error {
	wanted := j.imagesToPull(steps)

	if err := j.chooseBases(ctx); err != nil {
		return err
	}

	for _, fallback := range j.hints {
		j.progress(fallback)
	}

	for n, b := range j.imagesToPull(steps) {
		if err := j.engine.Pull(ctx, b.Image, j.Platform, j.progress); err != nil {
			return err
		}

		if config, err := j.engine.ConfigFor(ctx, b.Image, j.Platform); err != nil || config.OnBuild {
			return cmp.Or(err,
				i18n.Errorf("a kit cannot hold builds on %s, because it has ONBUILD instructions", b.Image))
		}

		from := dockerfile.WithBases(j.Text, map[int]string{b.Line: "-"}) != j.Text
		if from {
			kit.Images[StepPrefix+dockerfile.BaseKey(wanted[n].Image, j.Platform)] = b.Image
		}
		if !from || docker.IsTag(b.Image) {
			kit.Images[docker.FamiliarName(b.Image)] = b.Image
		}
	}

	return nil
}

// buildWithoutFiles builds an image that equals the image from, except that the given files are removed. It returns the
// ID of the new image.
func (j *job) buildWithoutFiles(ctx context.Context, from string, files []string) (id string, err error) {
	config, err := j.engine.ConfigFor(ctx, from, j.Platform)
	if err != nil {
		return "", err
	}

	b := docker.Build{Context: j.Context, Dockerfile: j.Dockerfile, Whole: true, Platform: j.Platform}
	b.Text = "FROM " + from + "\n"
	if config.User != "" {
		b.Text += "USER 0\n"
	}

	// A line of a Dockerfile has at most 64 KiB.
	for some := range slices.Chunk(files, 300) {
		// Strings always marshal.
		words, _ := json.Marshal(append([]string{"rm", "-f", "--"}, some...))
		b.Text += "RUN " + string(words) + "\n"
	}

	if config.User != "" {
		b.Text += "USER " + config.User + "\n"
	}

	return j.engine.Build(ctx, b, j.tags, func(i18n.Text) {})
}
