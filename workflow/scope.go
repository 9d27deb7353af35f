package workflow

import (
	"context"
	"path/filepath"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/runtime/sources"
)

// modelScope selects the files whose change always needs a plan for the lab. It leaves out the sources of recipes while
// the live reload session follows them.
type modelScope struct {
	*sources.Scope
	dir         string
	isModelOnly bool  // the folder contains only the model, and Scope is empty
	session     Saves // may be nil
}

// scope returns the files in dir that are watched. The second result is always true.
func (w *Watcher) scope(ctx context.Context, dir string) (modelScope, bool) {
	scope, ok := sources.ScopeWithoutImages(ctx, dir)
	if !ok {
		scope = &sources.Scope{}
	}
	return modelScope{Scope: scope, dir: dir, isModelOnly: !ok, session: w.saves}, true
}

// InSource reports whether a path is a source of recipes that the session does not already follow.
func (s modelScope) InSource(path string, created bool) bool {
	return (s.session == nil || !s.session.FollowsSources()) && s.Scope.InSource(path, created)
}

// InModel reports whether a path belongs to the model. The files of environments and of load tests do not, because they
// do not affect the lab.
func (s modelScope) InModel(path string, folder bool) bool {
	name, _ := filepath.Rel(s.dir, path) // both are absolute
	name = filepath.ToSlash(name)
	isOutsideLab := config.IsOutsideLab(name) || config.IsOutsideLab(name+"/") // a file, or its folder
	return !isOutsideLab && (s.isModelOnly || s.Scope.InModel(path, folder))
}
