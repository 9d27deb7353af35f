package template

import (
	"context"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/sources"
)

// folderCache reads each folder only once, because the recipes of several components may share a folder.
type folderCache struct {
	fsys       fs.FS
	rules      recipe.Ignore
	known      map[string][]recipeFile
	gitSources map[string][]recipeFile // see readGitSources
}

// files returns the files below a folder, in a slice that the caller owns.
func (f folderCache) files(dir string) (list []recipeFile, err error) {
	if _, read := f.known[dir]; !read {
		f.known[dir], err = describeFolder(f.fsys, dir, f.rules)
	}
	return slices.Clone(f.known[dir]), err
}

// overlayFiles returns the files of a recipe that has several layers (MOD-58). Of several files with the same name, the
// first one wins.
func (f folderCache) overlayFiles(o *load.Overlay) ([]recipeFile, error) {
	list, err := f.fixedFiles(o)
	if err != nil {
		return nil, err
	}

	for _, dir := range o.Folders {
		files, err := f.files(dir)
		if err != nil {
			return nil, err
		}
		list = append(list, files...)
	}

	slices.SortStableFunc(list, func(x, y recipeFile) int { return strings.Compare(x.Name, y.Name) })
	return slices.CompactFunc(list, func(x, y recipeFile) bool { return x.Name == y.Name }), nil
}

// fixedFiles returns the files of an overlay that no layer can replace: its source, its settings and its installer.
func (f folderCache) fixedFiles(o *load.Overlay) (list []recipeFile, err error) {
	if o.Git {
		parts, read := f.gitSources[o.Source]
		list = slices.Clone(parts)
		if !read {
			return nil, i18n.Errorf("its source %s needs a folder on the disk", o.Source)
		}
	} else if o.Source != "" {
		if list, err = f.files(o.Source); err != nil {
			return nil, err
		}

		for i := range list {
			list[i].Name = path.Join(load.SourceFiles, list[i].Name)
		}
	}

	texts := make([]string, len(o.Settings))
	for i, name := range o.Settings {
		texts[i], _, err = textfile.Read(f.fsys, name)
		if err != nil {
			return nil, err
		}
	}

	if len(texts) > 0 {
		list = append(list, generatedFile(load.RecipeFile, []byte(load.MergeSettings(texts))))
	}

	if o.Installer == "" {
		return list, nil
	}

	installer, err := describeFile(f.fsys, o.Installer, model.InstallerFile(path.Base(o.Installer)))
	installer.Mode = "0755"
	return append(list, installer), err
}

// readGitSources returns the parts of each source folder whose files are selected by git, by folder, for the
// application in dir.
func readGitSources(dir string, loaded *load.Result) (map[string][]recipeFile, error) {
	all := map[string][]recipeFile{}
	for _, name := range loaded.GitSources() {
		parts, err := sources.Read(context.Background(), dir, loaded, name) // its size limits also bound the time
		if err != nil {
			return nil, err
		}

		all[name] = make([]recipeFile, len(parts))
		for i, p := range parts {
			file := message.File{Name: load.SourceFiles + "/" + p.Name, SHA256: p.SHA256, Size: p.Size, Mode: p.Mode}
			all[name][i] = recipeFile{File: file, path: p.StoredAt(), write: p.Write, fromGit: true}
		}
	}

	return all, nil
}
