package edit

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/merge"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/model/textfile"
)

// ImageApps returns the source folder of each program that AddApp has added as an image to the model in dir, keyed by
// the name of the program. It does not load the model.
func ImageApps(dir string) (map[string]string, error) {
	fsys := os.DirFS(dir)
	files, _ := fs.Glob(fsys, GeneratedFile("*")) // the pattern is valid

	folders := map[string]string{}
	for _, file := range files {
		app := path.Base(path.Dir(file))
		g, err := readGenerated(fsys, app)
		if err != nil {
			return nil, err
		}
		folders[app] = filepath.Join(dir, filepath.FromSlash(g.Source))
	}

	return folders, nil
}

// AppFolders returns the source folders of all programs that AddApp has added to the model in dir, in either form. It
// does not load the model.
func AppFolders(dir string) ([]string, error) {
	images, err := ImageApps(dir)
	if err != nil {
		return nil, err
	}

	folders := slices.Collect(maps.Values(images))
	fsys := os.DirFS(dir)
	recipes, _ := fs.Glob(fsys, recipeOf("*")) // the pattern is valid

	for _, recipe := range recipes {
		text, _, _ := textfile.Read(fsys, recipe) // the checker reports a recipe that cannot be read
		if source := properties.Parse(text).Value(load.KeySource); source != "" {
			folders = append(folders, filepath.Join(dir, filepath.FromSlash(source)))
		}
	}

	slices.Sort(folders)
	return folders, nil
}

// RefreshApp updates the Dockerfile, the recipes and the processes of an image from the files of its program. Unlike
// AddApp, it does not restore what the user has removed. It reports whether the program has changed, and returns the
// user's edits that conflict with the change.
func (d *Draft) RefreshApp(ctx context.Context, app string) (changed bool, conflicts []i18n.Text, err error) {
	if d.formOf(app) != ImageForm {
		return false, nil, nil
	}

	last, err := readGenerated(d.files, app)
	if err != nil {
		return false, nil, err
	}

	notes := slices.Clone(d.notes)
	p, err := d.readProgram(ctx, App{Name: app})
	if err != nil {
		return false, nil, i18n.Errorf("read the files of %s: %w", app, err)
	}

	d.notes = notes // those of the program were shown when it was added
	p.generated.Bound = d.serviceVariableLines(app, p.generated)
	last.Bound = d.serviceVariableLines(app, last)
	if len(merge.Changed(d.generatedTexts(app, last), d.generatedTexts(app, p.generated))) == 0 {
		return false, nil, nil
	}

	p.processes = slices.DeleteFunc(p.processes, func(line process) bool {
		_, known := last.Recipes[line.name]
		return known && d.graph().Component(p.component(line.name)) == nil
	})

	d.conflicts = nil
	err = d.syncProcesses(ctx, p)
	return true, d.conflicts, err
}

// syncProcesses removes the processes that a program no longer has, adds its new ones, and writes their recipes.
func (d *Draft) syncProcesses(ctx context.Context, p *program) error {
	if err := d.removeStaleProcesses(p); err != nil {
		return err
	}

	added, err := d.declareApp(p)
	if err != nil {
		return err
	}

	if err := d.instantiateApp(p, added); err != nil {
		return err
	}

	if slices.Contains(added, webProcess) {
		if err := d.addBalancer(ctx, ""); err != nil {
			return err
		}
	}

	if slices.Contains(added, releaseProcess) {
		return d.instantiateRelease(p)
	}

	return nil
}

// ProgramFiles returns the files in the folder of a program that describe it, whether or not they exist: its Procfile,
// its Dockerfile, and its manifest.
func ProgramFiles(dir string) (files []string) {
	names := []string{procfile, "Aptfile", "Dockerfile", compose.FindDockerfile(dir), FindManifest(os.DirFS(dir), false)}
	for _, name := range names {
		if name != "" {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files
}
