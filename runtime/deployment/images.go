package deployment

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// ProjectOf returns the project folder, to which the paths of images are relative. source is the absolute folder of a
// model.
func ProjectOf(source string) string {
	if filepath.Base(source) == image.ModelFolder {
		return filepath.Dir(source)
	}
	return source
}

// LockPath returns the file that describes the last build of an application for an environment. root is the result of
// Root.
func LockPath(root, source, environment string) string {
	if real, err := absoluteDir(source); err == nil {
		source = real
	}
	sum := sha256.Sum256([]byte(In(source, environment)))
	return filepath.Join(filepath.Dir(root), "builds", fmt.Sprintf("%x.json", sum[:12]))
}

// readLock returns the last build of the files in a folder. Releases and uploads contain their own lock file.
func readLock(root, dir, environment string) (l template.Lock, err error) {
	file := LockPath(root, dir, environment)
	if !platform.IsFile(file) {
		file = filepath.Join(dir, template.LockFile)
	}

	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	} else if err == nil {
		err = json.Unmarshal(text, &l)
	}

	if l.Format > template.LockFormat {
		err = errNewer
	}

	if err != nil {
		return l, i18n.Errorf("read %s: %w", file, err)
	}

	return l, nil
}

// ReadBuilt is like ReadTemplate, but adds the images of the last build. root is the result of Root.
func ReadBuilt(root, dir, environment string) (*template.Template, error) {
	l, err := readLock(root, dir, environment)
	if err != nil {
		return nil, err
	}

	t, err := ReadTemplate(dir, environment)
	if err != nil {
		return nil, err
	}

	return t.WithImages(l), nil
}

// runsImages reports whether the machines of the deployment run the images of their components.
func (h Handle) runsImages() bool { return h.Platform().Containers && h.Recipes == Run }

// completeTemplate returns the template of the files in dir with the changes of the environment applied, and with the
// images that were built for that environment.
func (h Handle) completeTemplate(t *template.Template, dir string) (*template.Template, error) {
	t, err := applyEnvironment(t, dir, h.Environment)
	if err == nil && h.Platform().Containers {
		t, err = withExtensionPackages(t)
	}
	if err != nil {
		return t, err
	}

	if target.HasProxy(h.Target) && h.runsImages() {
		return h.completeForProxy(t, dir)
	}

	if t, err = h.withImages(t, dir); err != nil {
		return nil, err
	}

	return h.withPageChecks(t, dir)
}

// withImages returns the template with the images of the last build of the files in dir. It fails if a needed image was
// not built from these files.
func (h Handle) withImages(t *template.Template, dir string) (*template.Template, error) {
	if (len(t.Images) == 0 || !h.runsImages()) && (!t.HasEnvFiles() || h.Recipes != Run) {
		return h.withRebuilt(t, dir)
	}

	l, err := readLock(filepath.Dir(h.Dir), dir, h.Environment)
	if err != nil {
		return nil, err
	}

	if unbuilt := t.Unbuilt(l); len(unbuilt) > 0 && h.runsImages() {
		return nil, api.ErrRefused.Errorf("the image of %s is not built from these files; roboconf up, roboconf "+
			"deploy and the workbench build it before they make a plan",
			api.Few(unbuilt)).With(api.ArgUnbuilt, api.Few(unbuilt))
	}

	return t.WithImages(l), nil
}

// reviewImages adds notes and blockers to c for the images and container keys that the platform cannot support.
func (p *planner) reviewImages(c *Plan) {
	t := c.files
	for _, name := range t.UnusedVariables {
		c.Notes = append(c.Notes, planline.Warningf("%s: no process gets env.%s, because no component is built or has "+
			"a source folder; write env.@COMPONENT.%s", config.VariablesFile(p.Environment), name, name))
	}

	if p.Recipes != Run {
		return
	}

	c.Notes = append(c.Notes, envFileNotes(t.Lock, p.Environment)...)

	if !p.Platform().Containers {
		for _, component := range t.UsedImages() {
			s := t.Images[component]
			key := image.KeyImage
			if s.Values[image.KeyBuild] != "" {
				key = image.KeyBuild
			}

			c.Blockers = append(c.Blockers,
				i18n.Textf("%s:%d: the key %s of %s needs containers, and these machines are none; "+
					"use the lab with a container engine, Swarm or Kubernetes, or an environment with one-server = true",
					s.File, s.Lines[key], key, component))
		}
	}

	ignored := map[string]bool{}
	unseen := map[string]bool{}
	live := map[string]bool{}
	replacer := p.capabilities.Replacer
	for m := range platform.Machines(t.App) {
		properties, _ := platform.Described(t.App.Graph, m, t.Targets)
		for key, value := range properties {
			if p.Platform().Remote && !p.Platform().Containers && value != "" && platform.OnlyForContainers(key) {
				ignored[key] = true
			}
		}

		for key, path := range platform.HostPaths(properties) {
			if replacer != nil &&
				(!replacer.SeesFiles() || !platform.IsFile(LockPath(filepath.Dir(p.Dir), p.source, p.Environment))) {
				unseen[path] = true
			} else if replacer != nil && p.Environment != "" && withoutProjectMounts(properties, p.source)[key] == "" {
				live[path] = true
			}
		}
	}

	if len(live) > 0 && len(t.Images) > 0 {
		c.Notes = append(c.Notes, planline.Warningf("%s mounts %s live: saving a file changes it without a "+
			"deployment, a rollback does not restore it, and the lab shares it; for a copy in each release, write "+
			"mounts = copy in %s",
			p.Environment, api.Few(slices.Sorted(maps.Keys(live))), config.Path(config.Environments, p.Environment)))
	}

	if len(ignored) > 0 {
		c.Notes = append(c.Notes, planline.Notef("warning: these machines are not containers, and ignore %s",
			strings.Join(slices.Sorted(maps.Keys(ignored)), ", ")))
	}

	if len(unseen) > 0 && len(t.Images) > 0 {
		c.Blockers = append(c.Blockers, i18n.Textf("the key volumes mounts %s, but the engine is on another host; "+
			"copy these files into the image, or use a named volume", api.Few(slices.Sorted(maps.Keys(unseen)))))
	}
}

// envFileNotes returns notes that say what happens to the developer's files of environment variables.
func envFileNotes(l template.Lock, environment string) (notes []planline.Line) {
	for _, name := range slices.Sorted(maps.Keys(l.EnvFiles)) {
		file := l.EnvFiles[name]
		if len(file.Lacking) > 0 {
			notes = append(notes, planline.Warningf("%s lacks %s, because only the lab reads %s; "+
				"use roboconf config set, or roboconf config import %s -e %s",
				environment, strings.Join(file.Lacking, ", "), name, name, environment))
		}

		if file.ReadAt != "" {
			notes = append(notes, planline.Warningf("%s gets the values of your %s; to keep them in the lab, "+
				"begin its item with lab: at %s", environment, name, file.ReadAt))
		}

		if file.HiddenFrom != "" {
			notes = append(notes, planline.Notef("%s stays out of the image of %s, because it may have "+
				"secrets; set its values with roboconf config", name, file.HiddenFrom))
		}

		if file.CopiedBy != "" {
			notes = append(notes, planline.Warningf("the Dockerfile of %s copies %s with its secrets into the image; "+
				"list it in %s", file.CopiedBy, name, file.IgnoreFile))
		}
	}

	return notes
}

// withoutProjectMounts returns the properties of a machine without the mounts from its own project, which need no
// permission.
func withoutProjectMounts(properties map[string]string, source string) map[string]string {
	project := resolveSymlinks(ProjectOf(source))
	properties = maps.Clone(properties)
	for key, path := range platform.HostPaths(properties) {
		if inner, err := filepath.Rel(project, resolveSymlinks(path)); err == nil &&
			filepath.IsLocal(inner) && source != "" {
			delete(properties, key)
		}
	}

	for _, v := range image.Mounts(properties) {
		if v.Kind != image.Named || v.Definition.Name != "" || source == "" {
			continue
		}

		folder := v.Definition.BindPath()
		inner, err := filepath.Rel(project, resolveSymlinks(folder))
		if filepath.IsAbs(folder) && !strings.Contains(folder, "${") && err == nil && filepath.IsLocal(inner) {
			maps.DeleteFunc(properties, func(key, _ string) bool { return image.DefinedVolume(key) == v.Source })
		}
	}

	return properties
}

// resolveSymlinks resolves the symbolic links in the existing part of a path.
func resolveSymlinks(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	} else if path == filepath.Dir(path) {
		return path
	}

	// The link is dangling, and its target would be created.
	if target, err := os.Readlink(path); err == nil && filepath.IsAbs(target) {
		return target
	} else if err == nil {
		return filepath.Join(resolveSymlinks(filepath.Dir(path)), target)
	}

	return filepath.Join(resolveSymlinks(filepath.Dir(path)), filepath.Base(path))
}
