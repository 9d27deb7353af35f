package load

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/packages"
)

// buildContextOf returns the context folder of a build that leaves out the files of the model, or "" for any other
// build. It returns "." for a context such as packages/web, whose files only Owns can distinguish from the files of the
// model.
func buildContextOf(value func(key string) string) string {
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

// projectDirs returns the folders whose files are not part of the model: GitSources, and the contexts of builds.
func (r *Result) projectDirs() []string {
	list := r.GitSources()
	for _, s := range r.Images { // The order does not matter, because callers only search the list.
		if dir := buildContextOf(func(key string) string { return s.Values[key] }); dir != "" {
			list = append(list, dir)
		}
	}
	return list
}

// SharesFolder reports whether files in the folder of the model may belong to a project instead. See Stored.
func (r *Result) SharesFolder() bool { return len(r.projectDirs()) > 0 }

// OwnPaths returns the files for which Owns is true. A folder that has only such files is returned in place of its
// files. fsys is the folder of the model.
func (r *Result) OwnPaths(fsys fs.FS) []string {
	paths, _ := r.ownPaths(fsys, ".")
	return paths
}

// ownPaths implements OwnPaths for one folder. whole reports whether the model owns everything in that folder.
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
