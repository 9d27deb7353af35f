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

// Scope is the watch.Scope of an application with sources that git sees.
type Scope struct {
	model  string
	stored func(name string, folder bool) bool // see load.Result.Stored
	views  []view
}

type view struct {
	*gitfiles.View
	dir      string
	envFiles []string // they count although no machine gets them
}

// ScopeOf returns the present scope of the application in a folder; false if it has no source that git sees.
func ScopeOf(ctx context.Context, app string) (*Scope, bool) {
	fsys := os.DirFS(app)
	if !load.MayHaveGitSources(fsys) {
		return nil, false
	}

	loaded := load.Dir(fsys, load.Options{}, nil)
	scope := scopeOf(ctx, app, loaded)
	if len(loaded.Images) > 0 { // an editor shows the files in the context of a build
		scope.stored = func(string, bool) bool { return true }
	}

	return scope, scope.views != nil
}

// ScopeWithoutImages is ScopeOf without the files that only images get.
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

// OnlyOfImages reports whether a file in the folder of an application reaches it only by a build.
func OnlyOfImages(app string, loaded *load.Result, name string) bool {
	return len(loaded.Images) > 0 && filepath.Clean(loaded.Base) == "." && filepath.Base(app) != image.ModelFolder &&
		!loaded.Stored()(name, false)
}

func scopeOf(ctx context.Context, app string, loaded *load.Result) *Scope {
	scope := &Scope{model: trust.Folder(filepath.Join(app, loaded.Base)), stored: loaded.Stored()}
	for _, name := range loaded.GitSources() {
		s := open(app, loaded, name)
		v, err := s.query().View(ctx)
		if err != nil { // plans report it; the correction is probably at the top
			v = gitfiles.TopView()
		}
		scope.views = append(scope.views, view{v, s.dir, s.labFiles()})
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
	return slices.ContainsFunc(s.views, func(v view) bool {
		name, inside := below(v.dir, path)
		return inside && v.HasFolder(name)
	})
}

// InSource reports whether a path is a file or folder of a source, or would be one now that it was created.
func (s *Scope) InSource(path string, created bool) bool {
	return slices.ContainsFunc(s.views, func(v view) bool {
		name, inside := below(v.dir, path)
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

// InModel reports whether a path may be a file or folder of the model. Those of the project are not.
func (s *Scope) InModel(path string, folder bool) bool {
	name, inside := below(s.model, path)
	return (inside && (name == "." || s.stored(name, folder))) || (!inside && folder && s.above(path))
}

// above reports whether the model is below a folder, as in a Maven project.
func (s *Scope) above(dir string) bool {
	_, inside := below(dir, s.model)
	return inside
}
