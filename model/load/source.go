package load

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/packages"
	"github.com/roboconf/workbench/model/properties"
)

// SourceFiles is the folder of a recipe that gets the files of KeySource.
const SourceFiles = "files"

// StoredSources is the folder in which a copy of an application has the sources that git sees.
const StoredSources = ".rbcsource"

// These are names at the top of an application. Package recipe defines the last two as well, but is not imported
// because it needs a parser of shell scripts.
const (
	settingsDir = ".roboconf"
	outputDir   = "output"
	ignoreFile  = ".rbcignore"
)

// OutsideSource reports whether a name at the top of an application is one that models use. Without KeySourceFiles, a
// source folder "." leaves these out.
func OutsideSource(name string) bool {
	return slices.Contains(modelFolders, name) || name == packages.LockFile || name == outputDir ||
		name == settingsDir || name == StoredSources
}

// sourceOf returns the folder that a value of KeySource names, or "" if it is no relative path.
func sourceOf(value string) string {
	dir := path.Clean(strings.ReplaceAll(value, `\`, "/"))
	if value == "" || path.IsAbs(dir) || (len(dir) > 1 && dir[1] == ':') {
		return ""
	}
	return dir
}

// sourceIn returns the source folder of a recipe, and whether it consists of the files that git sees. That is always
// the case for a folder outside the application.
func sourceIn(v *properties.Values) (dir string, git bool) {
	dir = sourceOf(v.Valid(KeySource))
	return dir, dir != "" && (v.Valid(KeySourceFiles) == GitFiles || !fs.ValidPath(dir))
}

// Sources returns the source folders of all recipes, sorted.
func (r *Result) Sources() []string { return r.sources(func(*Overlay) bool { return true }) }

// GitSources returns the source folders that have the files that git sees, sorted.
func (r *Result) GitSources() []string { return r.sources(func(o *Overlay) bool { return o.Git }) }

// PlainSources returns the source folders that have all their files, sorted.
func (r *Result) PlainSources() []string { return r.sources(func(o *Overlay) bool { return !o.Git }) }

// sources returns the source folders of the overlays that wanted accepts, sorted and without duplicates.
func (r *Result) sources(wanted func(*Overlay) bool) (list []string) {
	for _, o := range r.Overlays { // sorted below
		if o.Source != "" && wanted(o) {
			list = append(list, o.Source)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// Owns reports whether a file, relative to Base, belongs to the model. In a folder that the model shares with a
// project, all other files belong to the project, even if they are in graph/ or packages/.
func (r *Result) Owns(name string) bool {
	top, rest, _ := strings.Cut(name, "/")
	ext := strings.ToLower(path.Ext(name))
	full := path.Join(r.Base, name)
	switch top {
	case settingsDir, StoredSources, packages.LockFile:
		return true
	case descriptorDir: // the images are icons
		return !strings.Contains(rest, "/") &&
			slices.Contains([]string{".properties", ".rollout", ".png", ".jpg", ".jpeg", ".gif", ".svg"}, ext)
	case graphDir:
		dir, _, inside := strings.Cut(rest, "/")
		return ext == graphLanguage.ext || slices.Contains(r.Reached, full) ||
			(inside && (r.App.Graph.Component(dir) != nil || r.App.Graph.Facet(dir) != nil))
	case instancesDir:
		return ext == instancesLanguage.ext || slices.Contains(r.Reached, full)
	case probesDir:
		return strings.HasSuffix(strings.TrimSuffix(name, ".properties"), ".measures")
	case packages.Dir:
		return r.PackageOf(full) != nil
	case installersDir:
		return r.usesInstaller(strings.TrimSuffix(name, ".properties"))
	}

	return slices.ContainsFunc(scriptLanguages, func(l scriptLanguage) bool { return l.dir == top && l.ext == ext })
}

func (r *Result) usesInstaller(file string) bool {
	for _, o := range r.Overlays { // the result does not depend on the order
		if o.Installer == file {
			return true
		}
	}
	return false
}

// WritesOutput reports whether the model has commands, which may write files to the folder output.
func (r *Result) WritesOutput() bool {
	return slices.ContainsFunc(r.App.Scripts, func(s model.Script) bool {
		return strings.HasPrefix(s.Name, commandsDir+"/")
	})
}

// Stored returns a function that reports whether a copy of the application has a file, or something in a folder. Names
// are relative to Base. With a source that git sees, a copy has only the model, because other files may be private.
func (r *Result) Stored() func(name string, folder bool) bool {
	git := r.projectDirs()
	plain := r.PlainSources()
	return func(name string, folder bool) bool {
		top, rest, _ := strings.Cut(name, "/")
		inPlain := func(dir string) bool {
			return (dir == "." && !OutsideSource(top)) || model.Within(name, dir) || model.Within(dir, name)
		}
		switch {
		case top == StoredSources: // it is copied by its index
			return false
		case len(git) == 0, name == ignoreFile, name == pomFile, slices.ContainsFunc(plain, inPlain):
			return true
		case !OutsideSource(top) || top == outputDir:
			return false
		case folder:
			return top != packages.Dir || rest == "" || r.Owns(name)
		}

		return r.Owns(name)
	}
}

// projectFileFilter returns a function that reports whether a file is in a source folder that git sees, and so does not
// belong to the model.
func (l *loader) projectFileFilter() func(name string) bool {
	git := l.projectDirs()
	return func(name string) bool {
		name = l.relativeToBase(name)
		return slices.ContainsFunc(git, func(dir string) bool {
			return (dir == "." && !l.Owns(name)) || model.Within(name, dir)
		})
	}
}

// excludeProjectFiles keeps the files of a project, such as commands/import.py, from being read as files of the model.
func (l *loader) excludeProjectFiles() {
	if ofProject := l.projectFileFilter(); slices.ContainsFunc(l.Scripts, ofProject) {
		l.Scripts = slices.DeleteFunc(slices.Clone(l.Scripts), ofProject) // other results share the listing
	}
}

// projectFolderFilter returns a function that reports whether the listing can skip a folder, because the folder is in a
// source that git sees. Such a folder may have a hundred thousand files. It returns nil if there is no such source.
func (f folder) projectFolderFilter() func(name string) bool {
	entries, _ := fs.ReadDir(f.fsys, path.Clean(f.path("."))) // the loader reports folders that it cannot read
	other := func(e fs.DirEntry) bool { return e.IsDir() && !OutsideSource(e.Name()) && e.Name()[0] != '.' }
	if !slices.ContainsFunc(entries, other) {
		return nil
	}

	git, contexts := f.gitSources()
	git = append(git, contexts...)
	if git == nil {
		return nil
	}

	return func(name string) bool {
		inner := strings.TrimPrefix(name, f.base+"/")
		if top, _, _ := strings.Cut(inner, "/"); !slices.Contains(modelFolders, top) {
			return slices.Contains(git, ".") || slices.Contains(git, inner)
		}
		return path.Dir(inner) == packages.Dir && !f.exists(path.Join(name, packages.ManifestFile))
	}
}

// gitSources is like Result.GitSources, but works before the graph is known, by reading the settings in all folders of
// graph/. It also returns the build contexts that buildContextOf finds.
func (f folder) gitSources() (list, contexts []string) {
	entries, _ := fs.ReadDir(f.fsys, f.path(graphDir)) // the loader reports what it cannot read
	for _, e := range entries {
		text, _ := f.read(f.path(graphDir, e.Name(), RecipeFile))
		if !strings.Contains(text, KeySource) && !strings.Contains(text, image.KeyBuild+".") {
			continue
		}

		v := readRecipeSettings(RecipeFile, properties.Parse(text))
		if dir, git := sourceIn(v); git {
			list = append(list, dir)
		} else if dir := buildContextOf(v.Valid); dir != "" {
			contexts = append(contexts, dir)
		}
	}

	return list, contexts
}

// MayHaveGitSources reports, without loading an application, whether one of its recipes names a source that git sees.
func MayHaveGitSources(fsys fs.FS) bool {
	list, _ := openFolder(fsys).gitSources()
	return list != nil
}

// MayShareFolder reports, without loading an application, whether Result.SharesFolder may be true for it.
func MayShareFolder(fsys fs.FS) bool {
	list, contexts := openFolder(fsys).gitSources()
	return list != nil || contexts != nil
}

// BaseOf returns Result.Base for a file system.
func BaseOf(fsys fs.FS) string { return openFolder(fsys).base }
