package build

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/build/snapshot"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// emptyFolder is the name of an empty folder in the build context of a mountLayer. It is copied to the target of each
// new volume, because a volume gets the owner of the folder that the image has at its target.
const emptyFolder = ".roboconf-empty"

// mountLayer describes the layer that an image gets in place of its bind mounts.
type mountLayer struct {
	// files contains the files to copy, by their names in the work tree.
	files map[string]gitfiles.File
	// copies lists pairs of a source and a target, outer folders first.
	copies [][2]string
	// removedPaths lists what to delete from the image first: paths that a mount would hide, and the databases of the
	// lab.
	removedPaths []string
	// keptTargets lists the copied folders in which written files outlive the container.
	keptTargets []string
}

// replaceMounts copies the mounted files of the project into the images, if Request.CopiesMounts is set or the engine
// cannot mount them.
func (p *project) replaceMounts(ctx context.Context, e Engine) error {
	mounting := slices.DeleteFunc(p.sortedComponents(), func(c *component) bool { return c.projectMounts() == nil })
	if len(mounting) == 0 || (p.SeesFiles == nil && !p.CopiesMounts) {
		return nil
	}

	if !p.CopiesMounts {
		// Check a file rather than a folder, because docker run -v leaves empty folders on an engine that does not see
		// the project.
		first := mounting[0]
		sees, err := p.SeesFiles(ctx, filepath.Join(p.Source, first.spec.File), first.imageConfig.ID)
		if sees || err != nil {
			return err
		}
	}

	files, err := gitfiles.Query{Dir: p.workTree, Also: p.Source}.Files(ctx)
	if err != nil {
		return err
	}

	for _, c := range mounting {
		layer := c.planLayer(ctx, files)

		if err := p.err(); err != nil {
			return err
		}

		if err := c.addLayer(ctx, e, layer); err != nil {
			return i18n.Errorf("%s: copy the mounted files into the image: %w", c.keyPosition(image.KeyVolumes), err)
		}
	}

	return nil
}

// projectMounts returns the mounts of paths in the work tree, sorted by target.
func (c *component) projectMounts() (list []image.Volume) {
	for _, folder := range slices.Sorted(slices.Values(c.mountTargets)) {
		v, err := image.ParseVolume(c.containerProperties[model.DockerMountPrefix+folder])
		v.Source = realPath(v.Source)
		if err == nil && v.Kind == image.Bind && isWithin(c.workTree, v.Source) {
			list = append(list, v)
		}
	}

	return list
}

// filesAt returns the files to copy for a mount of source. It leaves out the model, the cache, and untracked files
// with secrets, such as .env.
func (p *project) filesAt(source string, all []gitfiles.File) []gitfiles.File {
	return slices.DeleteFunc(slices.Clone(all), func(f gitfiles.File) bool {
		file := filepath.Join(p.workTree, f.Name)
		if !isWithin(source, file) {
			return true
		}

		isPrivate := !f.Tracked && (path.Base(f.Name) == dotenvFile || holdsSecrets(file))
		return isPrivate || isWithin(p.Cache, file) ||
			(p.Source != p.Project && isWithin(p.Source, file) && !isWithin(p.Source, source))
	})
}

// hasContent reports whether a file is more than a placeholder that keeps its folder in git.
func hasContent(f gitfiles.File) bool {
	return !slices.Contains([]string{".gitkeep", ".keep", ".gitignore"}, path.Base(f.Name))
}

// planLayer replaces each mount of a project path with a copy or a volume, and returns the layer that the image needs
// for that. It updates the container properties, and adds notes for the plan.
func (c *component) planLayer(ctx context.Context, all []gitfiles.File) mountLayer {
	layer := mountLayer{files: map[string]gitfiles.File{}}
	c.replacedMounts = map[string]bool{}
	for _, v := range c.projectMounts() {
		name, _ := filepath.Rel(c.workTree, v.Source) // The source is inside the work tree.
		key := model.DockerMountPrefix + v.Target

		files := c.filesAt(v.Source, all)
		ownData := c.CopiesMounts && !v.ReadOnly
		if ownData {
			files = slices.DeleteFunc(files, isLabDatabase)
		}

		info, err := os.Stat(v.Source)
		switch isFile := err == nil && !info.IsDir(); {
		case isFile && len(files) == 0 && c.CopiesMounts:
			c.addProblem(image.KeyVolumes, "a release gets no copy of %s, because git lacks it; "+
				"mount a folder for data, or pass the file with a key file.PATH", c.displayPath(v.Source))

		case isFile && len(files) == 0:
			c.addProblem(image.KeyVolumes, "the engine does not see %s, and it is not copied because git lacks it; "+
				"share the project with the engine, or pass the file with a key file.PATH", c.displayPath(v.Source))

		case !isFile && (!slices.ContainsFunc(files, hasContent) || (c.CopiesMounts && c.isLabData(v.Source, files))):
			c.replacedMounts[v.Target] = false
			volume := "project-" + slug(name)
			_, rest, _ := strings.Cut(c.containerProperties[key], ":")
			c.containerProperties[key] = volume + ":" + rest
			c.namedVolumeTargets = append(c.namedVolumeTargets, v.Target)
			layer.copies = append(layer.copies, [2]string{emptyFolder, v.Target})
			c.notes = append(c.notes, c.volumeNote(v, volume))

		default:
			delete(c.containerProperties, key)
			c.replacedMounts[v.Target] = true
			layer.copies = append(layer.copies, [2]string{filepath.ToSlash(name), v.Target})

			for _, f := range files {
				layer.files[f.Name] = f
			}

			// Files that a build installs at the target stay, because the project's own dependencies are not copied.
			if !isFile && !c.built &&
				!slices.ContainsFunc(c.anonymousVolumes, func(f string) bool { return isWithin(v.Target, f) }) {
				layer.removedPaths = append(layer.removedPaths, v.Target)
			}

			if ownData {
				c.keepWrittenFiles(&layer, v)
				layer.removedPaths = append(layer.removedPaths, c.builtInDatabases(ctx, v, all)...)
			}

			c.notes = append(c.notes, c.copyNote(v))

			if ownData {
				c.addUploadVolumes(&layer, v, files)
			}
		}
	}

	return layer
}

// volumeNote returns the note for the plan that says that a volume replaces a mount.
func (c *component) volumeNote(v image.Volume, volume string) string {
	source := c.displayPath(v.Source)
	if c.CopiesMounts {
		return fmt.Sprintf("git lacks %s: the volume %s replaces it, and starts empty", source, volume)
	}
	return fmt.Sprintf("the engine does not see %s, which git lacks: the volume %s replaces it", source, volume)
}

// copyNote returns the note for the plan that says how a copy behaves differently from the mount that it replaces.
func (c *component) copyNote(v image.Volume) string {
	source := c.displayPath(v.Source)
	for _, folder := range slices.Concat(c.namedVolumeTargets, c.anonymousVolumes, c.imageConfig.Volumes) {
		if isWithin(folder, v.Target) && c.CopiesMounts {
			return template.WarningMark + fmt.Sprintf(
				"%s gets a copy of %s, and the volume at %s keeps its first version", c.name, source, folder)
		} else if isWithin(folder, v.Target) {
			return template.WarningMark + fmt.Sprintf(
				"the engine does not see %s: %s gets a copy, and the volume at %s keeps its first version",
				source, c.name, folder)
		}
	}

	if c.LosesWrites && !v.ReadOnly {
		return template.WarningMark + fmt.Sprintf("%s gets a copy of %s, and what it writes to %s ends with its "+
			"container; give data a volume", c.name, source, v.Target)
	}

	if c.CopiesMounts {
		return fmt.Sprintf("%s gets a copy of %s as of this release", c.name, source)
	}
	if v.ReadOnly {
		return fmt.Sprintf("the engine does not see %s: %s gets a copy of the files that git sees", source, c.name)
	}

	return template.WarningMark + fmt.Sprintf("the engine does not see %s: %s gets a copy of the files that git sees; "+
		"what it writes there is not shared, and ends with its container", source, c.name)
}

// renderDockerfile returns a Dockerfile that adds the layer to the image from, which runs as user. It escapes the
// paths, because COPY expands variables and quotes even in JSON form, and treats its source as a pattern ("COPY" in the
// Dockerfile reference).
func (l mountLayer) renderDockerfile(from, user string) string {
	list := func(items ...string) string {
		text, _ := json.Marshal(items) // Strings always marshal.
		return string(text) + "\n"
	}

	word := strings.NewReplacer(`\`, `\\`, `$`, `\$`, `'`, `\'`, `"`, `\"`).Replace
	pattern := strings.NewReplacer("[", "[[]", "*", "[*]", "?", "[?]").Replace

	text := "FROM " + from + "\n"
	user = cmp.Or(user, "0")
	if l.removedPaths != nil {
		text += "USER 0\nRUN " + list(append([]string{"rm", "-rf", "--"}, l.removedPaths...)...) + "USER " + user + "\n"
	}

	for _, c := range l.copies {
		text += "COPY --chown=" + user + " " + list(word(pattern(c[0])), word(c[1]))
	}

	if l.keptTargets != nil {
		quoted := strings.NewReplacer(`\`, `\\`, `$`, `\$`, `"`, `\"`).Replace(strings.Join(l.keptTargets, ":"))
		text += "LABEL " + image.LabelKeepFiles + "=true " + image.LabelWritable + `="` + quoted + "\"\n"
	}

	return text
}

// addLayer builds an image with the layer on top, and makes it the image of the component. The same files give the same
// image.
func (c *component) addLayer(ctx context.Context, e Engine, l mountLayer) error {
	root := filepath.Join(c.Cache, "mounts", slug(c.name))
	s, err := snapshot.Open(ctx, root, c.workTree, func() {})
	if err != nil {
		return err
	}
	defer s.Close()

	byName := func(a, b gitfiles.File) int { return strings.Compare(a.Name, b.Name) }
	if err := s.Update(ctx, slices.SortedFunc(maps.Values(l.files), byName)); err != nil {
		return err
	}

	ownName := func(tag string) string { return strings.Replace(tag, ":", ".files:", 1) }
	j := &job{project: c.project, engine: e, label: c.name, progress: func(i18n.Text) {}}
	j.tags = func(id string) []string {
		return []string{ownName(c.tagFor(id)), ownName(tagWithID(c.privateTagPrefix(), id))}
	}

	// The platform counts too, because one image ID may stand for several platforms.
	inputs := l.renderDockerfile(c.imageConfig.ID, c.imageConfig.User) + s.Digest() + c.platform
	fingerprint := fmt.Sprintf("%x", sha256.Sum256([]byte(inputs)))
	id, err := j.reuseImage(ctx, s.Image(fingerprint))
	if id == "" && err == nil {
		c.Progress(i18n.Textf("copying the mounted files of %s into its image", c.name))
		id, err = c.buildLayer(ctx, j, l, s.Dir())
	}

	if err != nil {
		return err
	}

	c.tag = j.tags(id)[0]
	c.imageConfig.ID = id

	err = errors.Join(s.Remember(fingerprint, id), snapshot.RemoveUnused(root),
		e.KeepTags(ctx, KeptImages, ownName(c.tagPrefix()), ownName(c.privateTagPrefix())))
	if err != nil {
		// The image is fine, and the next build tries again.
		c.Progress(i18n.FromError(err))
	}

	return nil
}

// buildLayer builds the image with the layer from the files in dir. If the build fails, it tries again without removing
// any paths.
func (c *component) buildLayer(ctx context.Context, j *job, l mountLayer, dir string) (id string, err error) {
	if err := os.MkdirAll(filepath.Join(dir, emptyFolder), 0o755); err != nil {
		return "", err
	}

	defer os.Remove(filepath.Join(dir, emptyFolder))

	b := docker.Build{
		Context:  dir,
		Whole:    true,
		Platform: c.platform,
		Text:     l.renderDockerfile(c.tag, c.imageConfig.User),
	}
	b.Dockerfile = filepath.Join(dir, "Dockerfile") // only a name for b.Text

	id, err = j.engine.Build(ctx, b, j.tags, j.progress)
	// The image may have no rm command.
	if _, failed := errors.AsType[*docker.BuildError](err); failed && l.removedPaths != nil {
		l.removedPaths = nil
		return c.buildLayer(ctx, j, l, dir)
	}

	return id, err
}
