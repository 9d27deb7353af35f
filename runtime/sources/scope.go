package sources

import (
	"context"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/model/load"
)

// Scope implements watch.Scope for an application with git sources. It says which files and folders to watch.
type Scope struct {
	modelDir string
	stored   func(name string, folder bool) bool // see load.Result.Stored
	views    []sourceView
}

// sourceView is git's view of one source folder.
type sourceView struct {
	*gitfiles.View
	dir string
	// envFiles lists the env files of the lab. They are watched although no machine gets them.
	envFiles []string
}

// ScopeOf returns the current scope of the application in a folder. It returns false if the application has no git
// source.
func ScopeOf(ctx context.Context, app string) (*Scope, bool) {
	fsys := os.DirFS(app)
	if !load.MayHaveGitSources(fsys) {
		return nil, false
	}

	loaded := load.Dir(fsys, load.Options{}, nil)
	scope := scopeOf(ctx, app, loaded)
	// Watch every file, because an editor shows the files in the context of a build.
	if len(loaded.Images) > 0 {
		scope.stored = func(string, bool) bool { return true }
	}

	return scope, scope.views != nil
}

// ScopeWithoutImages is like ScopeOf, but leaves out the files that only images get.
func ScopeWithoutImages(ctx context.Context, app string) (*Scope, bool) {
	if filepath.Base(app) == image.ModelFolder {
		return ScopeOf(ctx, app)
	}

	fsys := os.DirFS(app)
	if !load.MayShareFolder(fsys) {
		return nil, false
	}

	return scopeOf(ctx, app, load.Dir(fsys, load.Options{}, nil)), true
}

// OnlyOfImages reports whether a file in the folder of an application affects the application only through an image
// build.
func OnlyOfImages(app string, loaded *load.Result, name string) bool {
	return len(loaded.Images) > 0 && filepath.Clean(loaded.Base) == "." && filepath.Base(app) != image.ModelFolder &&
		!loaded.Stored()(name, false)
}

func scopeOf(ctx context.Context, app string, loaded *load.Result) *Scope {
	scope := &Scope{modelDir: trust.Folder(filepath.Join(app, loaded.Base)), stored: loaded.Stored()}
	for _, name := range loaded.GitSources() {
		s := newSource(app, loaded, name)
		v, err := s.gitQuery().View(ctx)
		// Plans report the error. Watch the top folder, where the user will probably correct it.
		if err != nil {
			v = gitfiles.TopView()
		}
		scope.views = append(scope.views, sourceView{v, s.dir, s.labFiles()})
	}

	return scope
}

// Folders returns the folders of the sources.
func (s *Scope) Folders() (list []string) {
	for _, v := range s.views {
		for _, name := range v.Folders {
			list = append(list, filepath.Join(v.dir, name))
		}
	}
	return list
}

// HasFolder reports whether a path is among Folders.
func (s *Scope) HasFolder(path string) bool {
	return slices.ContainsFunc(s.views, func(v sourceView) bool {
		name, inside := relativePath(v.dir, path)
		return inside && v.HasFolder(name)
	})
}

// InSource reports whether a path is a file or folder of a source, or would be one now that it was created.
func (s *Scope) InSource(path string, created bool) bool {
	return slices.ContainsFunc(s.views, func(v sourceView) bool {
		name, inside := relativePath(v.dir, path)
		switch base := filepath.Base(path); {
		case !inside:
			return false
		case v.HasFile(name), v.HasFolder(name), base == ".gitignore", base == gitfiles.IgnoreFile,
			slices.Contains(v.envFiles, name):
			return true
		case !created:
			return false
		}

		info, err := os.Lstat(path)
		return err == nil && v.Admits(name, info.IsDir())
	})
}

// InModel reports whether a path may be a file or folder of the model, as opposed to the rest of the project.
func (s *Scope) InModel(path string, folder bool) bool {
	name, inside := relativePath(s.modelDir, path)
	return (inside && (name == "." || s.stored(name, folder))) || (!inside && folder && s.containsModel(path))
}

// containsModel reports whether the model is inside a folder, as it is in a Maven project.
func (s *Scope) containsModel(dir string) bool {
	_, inside := relativePath(dir, s.modelDir)
	return inside
}
