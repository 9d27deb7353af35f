package build

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
)

// KeptImages is how many built images of a component are kept in an environment. That is more than the number of kept
// releases, because a plan also builds images.
const KeptImages = 25

// imageDependency names a component whose image must exist first, and the recipe key that requires it.
type need struct{ key, component string }

// remoteContextPattern matches the build contexts that a builder fetches itself (IsGitURL and IsURL in
// builder/remotecontext/urlutil of moby).
var remoteContext = regexp.MustCompile(`^([a-z][a-z0-9+-]*://|git@|github\.com/)`)

// readImage reads the recipe keys that say how to build or pull the image. It returns the components whose images must
// exist first.
func (c *component) readImage() (needs []need) {
	c.image, c.platform = c.value(image.KeyImage), c.value(image.KeyPlatform)
	if err := docker.CheckName(c.image); err != nil && (c.image != "" || !c.has(image.KeyBuild)) {
		c.fail(image.KeyImage, "%q is not the name of an image: %w", c.image, err)
	}

	if !c.has(image.KeyBuild) {
		if other := c.builderOf(c.image); other != "" {
			return []need{{image.KeyImage, other}}
		}
		return nil
	}

	c.build = &docker.Build{
		Hidden:   []string{c.Source},
		Target:   c.value(image.KeyTarget),
		Network:  c.value(image.KeyBuildNetwork),
		Platform: c.platform,
		Args:     map[string]string{},
		Secrets:  map[string]docker.BuildSecret{},
		Contexts: map[string]string{},
	}

	if c.build.Network == "host" {
		c.buildReads = append(c.buildReads, "the network")
	}

	c.readOptions()
	c.readDockerfile()

	withoutModel := c.options.git || strings.EqualFold(c.value(image.KeyBuildFiles), image.FilesProject)
	if withoutModel && c.build.Context == c.Source {
		c.build.Hidden = c.modelPaths()
	}

	if c.options.git {
		c.build.Hidden = slices.Concat(c.build.Hidden, c.labFiles())
	} else {
		c.hidePrivateFiles()
	}

	for _, name := range c.list(image.KeyBuildPass) {
		if value, set := c.lookup(name); set {
			c.build.Args[name] = value
		}
	}

	for _, name := range c.names(image.KeyBuildArg) {
		c.build.Args[name] = c.value(image.KeyBuildArg + name)
	}

	for _, name := range c.names(image.KeyBuildSecret) {
		c.build.Secrets[name] = c.buildSecret(image.KeyBuildSecret + name)
	}

	for _, other := range c.list(image.KeyBuildAfter) {
		needs = append(needs, need{image.KeyBuildAfter, other})
	}

	return append(needs, c.readContexts()...)
}

// builderOf returns the component that builds the image with the given name, or "" if there is none.
func (p *project) builderOf(name string) string {
	for _, other := range slices.Sorted(maps.Keys(p.Template.Images)) {
		// Use a scratch project, because the problems of a component only count if it is needed.
		c := (&project{Request: p.Request, dotenv: p.dotenv}).newComponent(other, p.Template.Images[other])
		if c.has(image.KeyBuild) && docker.FamiliarName(c.value(image.KeyImage)) == docker.FamiliarName(name) {
			return other
		}
	}

	return ""
}

// readOptions reads which files the build gets, whether it uses the user's mirrors, and which builder runs it.
func (c *component) readOptions() {
	choice := func(key string, values ...string) string {
		value := cmp.Or(strings.ToLower(c.value(key)), values[0])
		if !slices.Contains(values, value) {
			c.fail(key, "write one of %s", strings.Join(values, ", "))
		}
		return value
	}

	c.options.git = choice(image.KeyBuildFiles, image.FilesDocker, image.FilesGit, image.FilesProject) == image.FilesGit
	c.options.mirrors = choice(image.KeyBuildMirrors, "false", "true") == "true"

	builder := choice(image.KeyBuildBuilder, image.BuilderDockerfile, image.BuilderRailpack, image.BuilderPack)
	if builder != image.BuilderDockerfile {
		c.build.Program = builder
		c.options = options{git: true}

		for _, key := range slices.Sorted(maps.Keys(c.spec.Values)) {
			if key == image.KeyTarget || (key == image.KeyBuildNetwork && builder == image.BuilderRailpack) ||
				strings.HasPrefix(key, image.KeyBuildSecret) || strings.HasPrefix(key, image.KeyBuildContext) {
				c.fail(key, "%s cannot use this key; remove it", builder)
			}
		}
	}
}

// readDockerfile resolves the paths of the build context and the Dockerfile into c.build, and checks that they exist.
func (c *component) readDockerfile() {
	b := c.build
	b.Context, b.Dockerfile = c.value(image.KeyBuild), c.value(image.KeyDockerfile)
	if remoteContext.MatchString(b.Context) {
		if c.options != (options{}) {
			c.fail(image.KeyBuild, "%s, %s and %s need a folder, not an address",
				image.KeyBuildFiles, image.KeyBuildMirrors, image.KeyBuildBuilder)
		}

		if filepath.IsAbs(b.Dockerfile) {
			c.path(b.Dockerfile, &c.buildReads)
		}

		return
	}

	b.Context = realPath(c.path(b.Context, &c.buildReads))
	if info, err := os.Stat(b.Context); err != nil || !info.IsDir() {
		c.fail(image.KeyBuild, "%s is no folder", c.shown(b.Context))
		return
	}

	if b.Program != "" {
		return
	}

	key := image.KeyDockerfile
	names := []string{b.Dockerfile}
	// Try the default names of Docker, then the default of Podman.
	if b.Dockerfile == "" {
		key = image.KeyBuild
		names = []string{"Dockerfile", "dockerfile", "Containerfile"}
	}

	for n, name := range names {
		if !filepath.IsAbs(name) {
			names[n] = filepath.Join(b.Context, name)
		}

		if info, err := os.Stat(names[n]); err == nil && info.Mode().IsRegular() {
			b.Dockerfile = c.path(names[n], &c.buildReads)
			return
		}
	}

	c.fail(key, "%s does not exist", c.shown(names[0]))
}

// readBuildSecret reads a recipe key that takes a build secret from a variable or a file.
func (c *component) buildSecret(key string) (s docker.BuildSecret) {
	source := c.value(key)
	if name, ok := strings.CutPrefix(source, image.FromVariable); ok {
		// RUN --mount=type=secret,required reports an empty secret.
		s.Value, _ = c.lookup(name)
	} else if file, ok := strings.CutPrefix(source, image.FromFile); ok {
		s.File = c.path(file, &c.buildReads)
		if _, err := os.Stat(s.File); err != nil {
			c.fail(key, "%s", c.missing(s.File))
		}
	} else {
		c.fail(key, "begin with %s or %s", image.FromFile, image.FromVariable)
	}

	return s
}

// readContexts reads the additional build contexts, and returns the components whose images they name.
func (c *component) readContexts() (needs []need) {
	const layout = "oci-layout://"
	c.contexts = map[string]string{}
	for _, name := range c.names(image.KeyBuildContext) {
		value := c.value(image.KeyBuildContext + name)
		if other, ok := strings.CutPrefix(value, image.FromComponent); ok {
			c.contexts[name] = other
			needs = append(needs, need{image.KeyBuildContext + name, other})
		} else if folder, ok := strings.CutPrefix(value, layout); ok {
			value = layout + c.path(folder, &c.buildReads)
		} else if !remoteContext.MatchString(value) {
			value = c.path(value, &c.buildReads)
		}

		c.build.Contexts[name] = value
	}

	return needs
}

var notInName = regexp.MustCompile(`[^a-z0-9]+`)

// slug converts a text into a valid part of the name of an image or a volume. Different texts give different results.
func slug(text string) string {
	plain := strings.Trim(notInName.ReplaceAllString(strings.ToLower(text), "-"), "-")
	if plain == text && len(plain) <= 40 && plain != "" {
		return plain
	}

	sum := sha256.Sum256([]byte(text))
	return strings.TrimPrefix(fmt.Sprintf("%s-%x", strings.TrimRight(plain[:min(40, len(plain))], "-"), sum[:3]), "-")
}

// tagPrefix returns the name of a built image without its ID. Each environment has its own tags, so that the builds of
// a lab never remove the image of a release.
func (c *component) tagPrefix() string {
	return "roboconf/" + slug(c.Template.Name) + "." + slug(c.name) + ":" + slug(cmp.Or(c.Environment, "lab")) + "-"
}

// privateTagPrefix is like tagPrefix, but specific to this folder and user. This second tag keeps an image alive when
// the builds of another project with the same name remove the shared tag. Locks contain the shared tag, because it is
// the same for everyone who pushes.
func (c *component) ownPrefix() string {
	sum := sha256.Sum256([]byte(c.Cache + "\x00" + c.Source))
	return fmt.Sprintf("%s%x-", c.tagPrefix(), sum[:3])
}

func (c *component) tagFor(id string) string { return withID(c.tagPrefix(), id) }

// tagWithID appends the first 12 digits of an image ID to a tag prefix.
func withID(prefix, id string) string {
	return fmt.Sprintf("%s%.12s", prefix, strings.TrimPrefix(id, "sha256:"))
}

// groupByBuild groups the components that can share one build, because their builds are equal and depend on the same
// components.
func (p *project) groups() (groups [][]*component) {
	known := map[string]int{}
	for _, c := range p.sorted() {
		identity := c.name
		if c.build != nil {
			identity = fmt.Sprintf("%#v %v", *c.build, c.options)
			for _, other := range c.needs {
				identity += " " + other.name
			}
		}

		if _, ok := known[identity]; !ok {
			known[identity] = len(groups)
			groups = append(groups, nil)
		}

		groups[known[identity]] = append(groups[known[identity]], c)
	}

	return groups
}

// getImages builds and pulls all images in parallel. The first failure cancels the others.
func (p *project) getImages(ctx context.Context, e Engine) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)

	var work sync.WaitGroup
	for _, group := range p.groups() {
		work.Go(func() {
			if err := p.getImage(ctx, e, group); err != nil {
				fail(err)
				return
			}

			for _, c := range group {
				close(c.done)
			}
		})
	}

	work.Wait()
	return context.Cause(ctx)
}

// getImage waits for the images that a group depends on, and then builds, reuses or pulls the image of the group. It
// stores the tag and the image configuration in the components.
func (p *project) getImage(ctx context.Context, e Engine, group []*component) (err error) {
	c := group[0]
	for _, other := range c.needs {
		select {
		case <-other.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	switch {
	case c.build != nil:
		p.track(group, Running)
		if err = p.buildImage(ctx, e, group); err != nil && ctx.Err() == nil {
			p.track(group, Failed)
		} else {
			p.track(group, Idle)
		}
		return err
	case len(c.needs) > 0:
		c.tag = c.needs[0].tag
		c.config = c.needs[0].config
		c.built = true
		return nil
	}

	if err := e.Pull(ctx, c.image, c.platform, p.Progress); err != nil {
		return i18n.Errorf("%s: the image %s is not on the engine, and could not be pulled; "+
			"check its name, the network and docker login\n  | %w", c.place(image.KeyImage), c.image, err)
	}

	c.tag = c.image
	c.config, err = e.ConfigFor(ctx, c.image, c.platform)
	return err
}

// reportState passes the build state of each component in a group to Request.Track.
func (p *project) track(group []*component, s State) {
	for _, c := range group {
		if p.Track != nil {
			p.Track(c.name, s)
		}
	}
}

// buildImage runs one build for a group of components, and stores the result in each of them. It then removes their
// oldest tags.
func (p *project) buildImage(ctx context.Context, e Engine, group []*component) error {
	var names []string
	for _, c := range group {
		names = append(names, c.name)
	}

	first := group[0]
	label := strings.Join(names, ", ")
	begun := time.Now()

	for name, other := range first.contexts {
		first.build.Contexts[name] = "docker-image://" + p.components[other].tag
	}

	j := &job{Build: *first.build, options: first.options, project: p, engine: e, label: label, needs: first.needs}
	j.progress = func(text i18n.Text) { p.Progress(i18n.Textf("%s%s: %s", indent, first.name, text)) }
	j.tags = func(id string) (tags []string) {
		for _, c := range group {
			tags = append(tags, c.tagFor(id), withID(c.ownPrefix(), id))
			if c.image != "" {
				tags = append(tags, c.image)
			}
		}
		return tags
	}

	id, err := j.run(ctx)
	if err != nil && len(j.hints) > 0 {
		err = i18n.Errorf("%w\n  %s", err, i18n.Join("\n  ", slices.Compact(j.hints)...))
	}

	if failed, ok := errors.AsType[*docker.BuildError](err); ok && failed.Line > 0 {
		return i18n.Errorf("%s:%d: build %s: %w", p.shown(first.build.Dockerfile), failed.Line, label, err)
	} else if err != nil {
		return i18n.Errorf("%s: build %s: %w", first.place(image.KeyBuild), label, err)
	}

	config, err := e.ConfigFor(ctx, id, first.platform)
	if err != nil {
		return err
	}

	hasTriggers := j.baseHasTriggers(ctx)
	for _, c := range group {
		c.tag = c.tagFor(id)
		c.config = config
		c.built = true
		c.buildNotes = j.notes
		c.baseHasTriggers = hasTriggers

		err := cmp.Or(e.KeepTags(ctx, c.tagPrefix(), KeptImages), e.KeepTags(ctx, c.ownPrefix(), KeptImages))
		if err != nil && ctx.Err() == nil {
			p.Progress(i18n.FromError(err)) // The next build tries again.
		}
	}

	if !j.skipped {
		p.Progress(i18n.Textf("built %s in %.1f s", label, time.Since(begun).Seconds()))
	}

	return nil
}

// progressIndent is the prefix of progress lines within a build. It is passed as a format argument, so that the
// terminal can leave it out.
const indent = "  "
