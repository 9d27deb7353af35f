package stored

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/simulator/capacity"
)

// fingerprinter computes the fingerprints of the services of one project.
type fingerprinter struct {
	Project
	modelDir, projectDir string
	variables            config.Variables
	// names are the files of the project that git sees, without the model. They are listed when first needed.
	names  []string
	listed bool
	// digests holds the digests of folders, because several services are often built from the same code.
	digests map[string][]byte
}

// addFingerprints sets the fingerprint of each service of a design. It covers the recipe, the code, the exports of the
// first replica and the variables of the lab. It leaves out what a prediction allows for: replicas, their load
// balancing and CPU limits.
func (p Project) addFingerprints(ctx context.Context, d *capacity.Design) error {
	f, err := newFingerprinter(p)
	if err != nil {
		return err
	}

	for k, s := range d.Services {
		if s.External {
			continue
		}

		h := sha256.New()
		for _, i := range model.Walk([]*model.Instance{model.Find(p.Subject.App.Instances, s.Replicas[0].Path)}) {
			if err := f.addInstance(ctx, h, i); err != nil {
				return i18n.Errorf("read the files of %s: %w", s.Name, err)
			}
		}

		d.Services[k].Fingerprint = hex.EncodeToString(h.Sum(nil)[:8])
	}

	return nil
}

func newFingerprinter(p Project) (*fingerprinter, error) {
	dir, err := filepath.Abs(p.Dir)
	if err != nil {
		return nil, err
	}

	lab, err := config.ReadLab(p.Files)
	if err != nil {
		return nil, err
	}

	f := &fingerprinter{Project: p, modelDir: dir, projectDir: dir, digests: map[string][]byte{}}
	f.variables = config.VariablesIn(lab.File)
	if filepath.Base(dir) == image.ModelFolder {
		f.projectDir = filepath.Dir(dir)
	}

	return f, nil
}

// addInstance adds the settings, the recipe and the code of an instance to a hash.
func (f *fingerprinter) addInstance(ctx context.Context, h hash.Hash, i *model.Instance) error {
	g := f.Subject.App.Graph
	component := g.Component(i.Component)

	for _, v := range g.Exports(component) {
		if _, name := model.SplitName(v.Name); name != model.LoadBalancing {
			fmt.Fprintf(h, "export %q %q\n", v.Name, v.Value.Text)
		}
	}
	for _, override := range i.Overrides {
		fmt.Fprintf(h, "override %q %q\n", override.Name, override.Value)
	}

	var owners []string
	for _, owner := range g.Supers(component) {
		owners = append(owners, owner.Name)
		f.addRecipe(h, owner.Name)
	}

	folders := f.codeOf(i.Component)
	for _, folder := range folders {
		digest, err := f.digestOf(ctx, folder)
		if err != nil {
			return err
		}

		h.Write(digest)
	}

	f.addVariables(h, owners, folders != nil)
	return nil
}

// addRecipe adds the files in the recipe folder of a component to a hash.
func (f *fingerprinter) addRecipe(h hash.Hash, component string) {
	for _, name := range f.Loaded.Resources[component] {
		if isDocument(name) {
			continue
		}

		text, _, _ := textfile.Read(f.Files, f.Loaded.RecipePath(component, name)) // roboconf check reports an error
		if name != "recipe.properties" {
			fmt.Fprintf(h, "file %q %q\n", name, strings.ReplaceAll(text, "\r\n", "\n"))
			continue
		}

		for _, e := range properties.Parse(text).Entries {
			if !capacity.IsCPULimit(e.Key) {
				fmt.Fprintf(h, "key %q %q\n", e.Key, e.Value)
			}
		}
	}
}

// addVariables adds the variables that the lab sets for some components to a hash. Variables without a component only
// go to the user's own programs.
func (f *fingerprinter) addVariables(h hash.Hash, components []string, isOwnProgram bool) {
	byKey := func(a, b config.Variable) int { return strings.Compare(a.Key(), b.Key()) }
	for _, v := range slices.SortedFunc(maps.Keys(f.variables), byKey) {
		if slices.Contains(components, v.Component) || (v.Component == "" && isOwnProgram) {
			fmt.Fprintf(h, "variable %q %q\n", v.Name, f.variables[v])
		}
	}
}

// codeOf returns the files and folders with the code of a component, relative to the project: its source folder, or its
// build context and the parts of the project that it mounts.
func (f *fingerprinter) codeOf(component string) (paths []string) {
	if overlay := f.Loaded.Overlays[component]; overlay != nil && overlay.Source != "" {
		source := filepath.Join(f.modelDir, f.Loaded.Base, filepath.FromSlash(overlay.Source))
		if relative, err := filepath.Rel(f.projectDir, source); err == nil {
			paths = append(paths, filepath.ToSlash(relative))
		}
	}

	spec := f.Loaded.Images[component]
	if spec == nil {
		return paths
	}

	if folder := spec.Values[image.KeyBuild]; folder != "" {
		paths = append(paths, path.Clean(folder), path.Join(folder, spec.Values[image.KeyDockerfile]))
	}

	for _, item := range spec.List(image.KeyVolumes) {
		if v, err := image.ParseVolume(item); err == nil && v.Kind == image.Bind && !f.hasData(component) {
			paths = append(paths, path.Clean(v.Source))
		}
	}

	return paths
}

// hasData reports whether a component is a known server, whose mounted folders hold data and no code.
func (f *fingerprinter) hasData(component string) bool {
	for _, s := range f.Subject.Services.Services {
		if s.Component == component && s.Kind != "" {
			return true
		}
	}

	return false
}

// digestOf returns a digest of the files that git sees at a path of the project. A path outside of the project has no
// files. The model only counts if the path lies inside it, as that of a generated Dockerfile does.
func (f *fingerprinter) digestOf(ctx context.Context, folder string) ([]byte, error) {
	if digest, ok := f.digests[folder]; ok {
		return digest, nil
	}

	if !f.listed {
		names, err := gitfiles.List(ctx, f.projectDir)
		if err != nil {
			return nil, err
		}

		f.names = names
		f.listed = true
	}

	h := sha256.New()
	for _, name := range f.names {
		isInside := folder == "." || name == folder || strings.HasPrefix(name, folder+"/")
		if !isInside || isDocument(name) || (folder == "." && f.isModel(name)) {
			continue
		}

		if err := ctx.Err(); err != nil {
			return nil, err
		}

		if err := f.addFile(h, name); err != nil {
			return nil, err
		}
	}

	f.digests[folder] = h.Sum(nil)
	return f.digests[folder], nil
}

// isModel reports whether a file of the project belongs to its model, or is a Compose file, from which the model is made.
func (f *fingerprinter) isModel(name string) bool {
	if strings.Contains(name, "compose") && (path.Ext(name) == ".yaml" || path.Ext(name) == ".yml") {
		return true
	}

	if f.modelDir != f.projectDir {
		return strings.HasPrefix(name, image.ModelFolder+"/")
	}

	return strings.HasPrefix(name, config.Folder+"/") || f.Loaded.Owns(name)
}

// addFile adds the name and the content of a regular file of the project to a hash.
func (f *fingerprinter) addFile(h hash.Hash, name string) error {
	full := filepath.Join(f.projectDir, filepath.FromSlash(name))
	info, err := os.Lstat(full)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && !info.Mode().IsRegular()) {
		return nil
	} else if err != nil {
		return err
	}

	file, err := os.Open(full)
	if err != nil {
		return err
	}
	defer file.Close()

	fmt.Fprintf(h, "file %q %d\n", name, info.Size())
	_, err = io.Copy(h, file)

	return err
}

// isDocument reports whether a file is only read by people or by git, so that it cannot change the speed of a program.
func isDocument(name string) bool {
	base := strings.ToUpper(path.Base(name))
	return strings.HasPrefix(base, "README") || strings.HasPrefix(base, "LICENSE") || strings.HasPrefix(base, "CHANGELOG") ||
		strings.HasPrefix(name, ".git")
}
