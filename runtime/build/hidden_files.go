package build

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build/route"
)

// A project that is both copied into its image and mounted over that copy gets a new image whenever its program writes
// a log. A lab therefore keeps the previous image until a file changes that matters to its containers.

// outputFilePattern matches the files that running programs write: logs, caches and uploads.
var outputFilePattern = regexp.MustCompile(`(\.(log(\.\d+)?|pid|pyc|tsbuildinfo)|nohup\.out|celerybeat-schedule[^/]*)$|` +
	`(^|/)(logs?|tmp|__pycache__|\.(cache|next|nuxt|svelte-kit|vite|\w+_cache))/`)

// composeFilePattern matches Compose files. The plan finds their changes in the model.
var composeFilePattern = regexp.MustCompile(`(^|/)(docker-)?compose[^/]*\.ya?ml$`)

// mountedBuild is the build of an image whose containers mount a part of its context.
type mountedBuild struct {
	builder *component
	// users lists the components that run the image.
	users []*component
	// settings describes everything that the build depends on, except files.
	settings string
	// files lists the context as it was before the build.
	files []contextFile
}

// contextFile is a file that the builder gets.
type contextFile struct {
	name             string
	info             fs.FileInfo
	tracked, ignored bool // by git
}

// builtImage is what the cache remembers of a mountedBuild. Without it, the image is simply built.
type builtImage struct {
	Digest string   `json:"digest"`
	ID     string   `json:"id"`
	Notes  []string `json:"notes,omitempty"`
}

// findMountedBuilds returns the builds of a lab whose context is mounted. It sets the field previous of each builder
// whose previous image is still good. Tests always get a new image, and leave the record of the lab's image alone.
func (p *project) findMountedBuilds(ctx context.Context, e Engine) (builds []mountedBuild) {
	if p.imagesMayLeave(e) || p.mode() == image.Test || p.Cache == "" {
		return nil
	}

	for _, group := range p.groupByBuild() {
		b, ok := newMountedBuild(ctx, e, group)
		if !ok {
			continue
		}

		b.builder.previous = b.findPrevious(ctx, e)
		builds = append(builds, b)
	}

	return builds
}

// newMountedBuild reads the inputs of the build that a group shares. It returns false if nothing mounts the context, or
// if the build has inputs that only the builder knows.
func newMountedBuild(ctx context.Context, e Engine, group []*component) (b mountedBuild, ok bool) {
	c := group[0]
	if c.build == nil || c.options.useGitFiles || !filepath.IsAbs(c.build.Context) || len(c.build.Contexts) > 0 {
		return b, false
	}

	b.builder = c
	for _, other := range c.sortedComponents() {
		if slices.ContainsFunc(group, other.mayBuildOn) || c.mayBuildOn(other) {
			return b, false
		}
		if !other.isPulled() && slices.Contains(group, other.builder()) {
			b.users = append(b.users, other)
		}
	}

	if !slices.ContainsFunc(b.users, func(user *component) bool { return user.mountsPartOf(c.build.Context) }) {
		return b, false
	}

	files, err := dockerfile.Open(c.build.Context, c.build.Dockerfile, c.build.Hidden...)
	if err != nil || dockerfile.Parse(files.Text).MayDownload() { // the build reports the error
		return b, false
	}

	settings := *c.build
	settings.Secrets = nil // as in the cache of a builder
	b.settings = fmt.Sprintf("%q %#v %v", files.Text, settings, c.options)
	for _, base := range dockerfile.Bases(files.Text, c.build.Args) {
		id, _ := e.Find(ctx, base.Image, c.platform) // BuildKit keeps its bases elsewhere
		b.settings += " " + id
	}

	b.files, err = listContext(ctx, files)

	return b, err == nil
}

// mountsPartOf reports whether the component mounts a folder, a part of it, or a folder around it.
func (c *component) mountsPartOf(dir string) bool {
	return slices.ContainsFunc(c.bindMounts, func(v image.Volume) bool {
		source := realPath(v.Source)
		return isWithin(dir, source) || isWithin(source, dir)
	})
}

// listContext returns the files of a build context.
func listContext(ctx context.Context, files *dockerfile.Context) (list []contextFile, err error) {
	tracked := map[string]bool{}
	for _, name := range listedByGit(ctx, files.Dir) {
		tracked[name] = true
	}

	ignored := map[string]bool{}
	for _, name := range ignoredByGit(ctx, files.Dir) {
		ignored[path.Clean(name)] = true
	}

	err = files.Walk(".", func(name string, d fs.DirEntry) error {
		isIgnored := ignored[name] || ignored[path.Dir(name)] || name == ".git"
		if d.IsDir() {
			ignored[name] = isIgnored
			return nil
		}

		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) { // a running program has removed it
			return nil
		}

		list = append(list, contextFile{name, info, tracked[name], isIgnored})
		return err
	})

	return list, err
}

// cacheFile returns the file with the builtImage of a component.
func (c *component) cacheFile() string {
	return filepath.Join(c.Cache, "mounted-builds", c.folderMark()+"-"+slug(c.name)+".json")
}

// findPrevious returns the previous image if no file that matters has changed since its build, and otherwise nothing.
func (b mountedBuild) findPrevious(ctx context.Context, e Engine) builtImage {
	var previous builtImage
	text, err := os.ReadFile(b.builder.cacheFile())
	if err != nil || json.Unmarshal(text, &previous) != nil {
		return builtImage{}
	}

	config, err := e.ConfigFor(ctx, previous.ID, b.builder.platform)
	if err != nil || b.digest(config) != previous.Digest {
		return builtImage{}
	}

	return previous
}

// remember records the image that was built. It forgets it if the mounts have become copies, which hide nothing, or if
// the base image has steps of its own.
func (b mountedBuild) remember() {
	c := b.builder
	hasCopies := slices.ContainsFunc(b.users, func(user *component) bool { return user.replacedMounts != nil })
	if hasCopies || c.baseHasTriggers {
		c.forgetImage()
		return
	}

	if c.previous.ID == c.imageConfig.ID {
		return
	}

	text, _ := json.Marshal(builtImage{b.digest(c.imageConfig), c.imageConfig.ID, c.buildNotes}) // strings marshal
	err := os.MkdirAll(filepath.Dir(c.cacheFile()), 0o700)
	if err == nil {
		err = atomicfile.Write(c.cacheFile(), text, 0o600)
	}

	if err != nil { // the image is fine, and the next build tries again
		c.Progress(i18n.FromError(err))
	}
}

// forgetImage makes the next Run ask the builder for the image of the component.
func (c *component) forgetImage() {
	_ = os.Remove(c.cacheFile()) // it is usually missing
}

// digest returns a digest of the settings of the build, and of the files that matter to a container of an image. Like a
// builder, it compares files by their size, mode and time.
func (b mountedBuild) digest(config docker.ImageConfig) string {
	var routes []*route.Route
	for _, user := range b.users {
		routes = append(routes, b.routeOf(user, config))
	}

	writable := b.builder.writableFolders()

	sum := sha256.New()
	fmt.Fprintln(sum, b.settings)

	for _, f := range b.files {
		file := filepath.Join(b.builder.build.Context, f.name)
		mayBeWritten := slices.ContainsFunc(writable, func(dir string) bool { return isWithin(dir, file) })
		if mayBeWritten && f.isOutput() {
			continue
		}

		for n, user := range b.users {
			if user.dependsOnCopy(routes[n], f) {
				fmt.Fprintf(sum, "%q %d %d %d\n", f.name, f.info.Size(), f.info.Mode(), f.info.ModTime().UnixNano())
				break
			}
		}
	}

	return fmt.Sprintf("%x", sum.Sum(nil))
}

// routeOf returns the route that a component has if it runs an image with the given configuration.
func (b mountedBuild) routeOf(user *component, config docker.ImageConfig) *route.Route {
	builder := *b.builder
	builder.imageConfig = config
	program := *user
	program.imageConfig = config

	r := &route.Route{}
	builder.addBuildToRoute(r)
	program.addProgramToRoute(r)

	return r
}

// writableFolders returns the paths of this host that a container can write to.
func (p *project) writableFolders() (list []string) {
	for _, c := range p.sortedComponents() {
		for _, v := range c.bindMounts {
			if _, unseen := c.replacedMounts[v.Target]; !v.ReadOnly && !unseen {
				list = append(list, realPath(v.Source))
			}
		}
	}

	return list
}

// isOutput reports whether a file looks like something that a program has written while it ran.
func (f contextFile) isOutput() bool {
	isSource := f.tracked || (route.IsCode(f.name) && !f.ignored)
	return !isSource && outputFilePattern.MatchString(f.name)
}

// isData reports whether a file is a database, or an upload that git does not track.
func (f contextFile) isData() bool {
	isUpload := !f.tracked && !route.IsCode(f.name) && dataParentPattern.MatchString("/"+f.name)
	return isUpload || databaseFilePattern.MatchString(f.name)
}

// dependsOnCopy reports whether a change of a file of the build context requires a new container for the component.
// That is so if the container sees the copy in the image, if the build derives something from the file, or if the file
// is source that the program only reads when it starts.
func (c *component) dependsOnCopy(r *route.Route, f contextFile) bool {
	if r.Flow == nil {
		return true
	}

	fate := r.Flow.Of(f.name)
	if slices.ContainsFunc(fate.Places, func(p dockerfile.ImageFile) bool { return !c.hides(p.Path) }) {
		return true
	}

	isHidden := len(fate.Places) > 0
	if isHidden && (f.isData() || strings.HasPrefix(f.name, ".git/")) {
		return false
	}
	if fate.Read || len(fate.Compiled) > 0 {
		return true
	}

	isSource := f.tracked || (route.IsCode(f.name) && !f.ignored) || path.Base(f.name) == dotenvFile

	return isHidden && isSource && !composeFilePattern.MatchString(f.name) && r.NeedsRestart(f.name)
}

// hides reports whether the innermost mount above a path of the container is a path of this host.
func (c *component) hides(file string) bool {
	innermost := ""
	for _, target := range c.mountTargets {
		if isWithin(target, file) && len(target) > len(innermost) {
			innermost = target
		}
	}

	return slices.ContainsFunc(c.bindMounts, func(v image.Volume) bool { return v.Target == innermost })
}
