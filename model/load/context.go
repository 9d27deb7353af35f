package load

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/packages"
)

// contextOf returns the context of a build that leaves out the files of the model; "" for any other.
// It is "." for a context such as packages/web, whose files only Owns tells from those of the model.
func contextOf(value func(key string) string) string {
	dir := sourceOf(value(image.KeyBuild))
	files := value(image.KeyBuildFiles)
	builder := value(image.KeyBuildBuilder)
	leavesOut := files == image.FilesGit || files == image.FilesProject ||
		builder == image.BuilderRailpack || builder == image.BuilderPack
	switch top, _, _ := strings.Cut(dir, "/"); {
	case !leavesOut || top == graphDir:
		return ""
	case OutsideSource(top):
		return "."
	}

	return dir
}

// projects returns the folders whose files are no part of the model: GitSources, and the contexts of builds.
func (r *Result) projects() []string {
	list := r.GitSources()
	for _, s := range r.Images { // any order: callers only search the list
		if dir := contextOf(func(key string) string { return s.Values[key] }); dir != "" {
			list = append(list, dir)
		}
	}
	return list
}

// SharesFolder reports whether files in the folder of the model may be those of a project, see Stored.
func (r *Result) SharesFolder() bool { return len(r.projects()) > 0 }

// OwnPaths returns the files of which Owns is true. A folder stands for its files if it has no others. fsys is the
// folder of the model.
func (r *Result) OwnPaths(fsys fs.FS) []string {
	paths, _ := r.ownPaths(fsys, ".")
	return paths
}

func (r *Result) ownPaths(fsys fs.FS, dir string) (paths []string, whole bool) {
	entries, err := fs.ReadDir(fsys, dir)
	whole = err == nil
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		var inner []string
		own := r.Owns(name)
		if e.IsDir() && !own && dir != packages.Dir && (dir != "." || slices.Contains(modelFolders, name)) {
			inner, own = r.ownPaths(fsys, name)
		}
		if own {
			inner = []string{name}
		}

		paths = append(paths, inner...)
		whole = whole && own
	}

	return paths, whole
}
