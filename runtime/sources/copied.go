package sources

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/packages"
)

// buildScripts lists the scripts that deploy.sh of the package app runs.
var buildScripts = []string{"build", "roboconf-build"}

// Copied is the source of a component that runs its files as they are, so that a lab can copy individual files.
type Copied struct {
	Component string
	Query     gitfiles.Query
	// Planned lists the absolute paths of the files whose change needs a plan.
	Planned []string
	// OfModel reports whether a name in the source belongs to the model, and so reaches no machine.
	OfModel func(name string) bool
}

// CopiedOf returns the git sources of the application in a folder. It returns nil if any of them needs a release for
// each change. That is the case if a script builds it, or if a process without an instance, such as a scheduled one,
// would keep older files.
func CopiedOf(app string) (list []Copied) {
	fsys := os.DirFS(app)
	if !load.MayHaveGitSources(fsys) {
		return nil
	}

	loaded := load.Dir(fsys, load.Options{}, nil)
	used := map[string]bool{}
	for _, i := range model.Walk(loaded.App.Instances) {
		used[i.Component] = true
	}

	for _, name := range slices.Sorted(maps.Keys(loaded.Overlays)) {
		o := loaded.Overlays[name]
		component := loaded.App.Graph.Component(name)
		if !o.Git || component == nil {
			continue
		}

		_, runs := packages.ProcessOf(component)
		if !used[name] && (!runs || component.Extends.Name == "") {
			continue
		}

		s := newSource(app, loaded, o.Source)
		if !used[name] || s.isBuiltFor(name) {
			return nil
		}

		ofModel := s.modelFileFilter()
		c := Copied{name, s.gitQuery(), nil, func(name string) bool { return ofModel(gitfiles.File{Name: name}) }}
		for _, file := range slices.Concat(buildScripts, s.labFiles(), []string{packages.Procfile, packages.Aptfile}) {
			c.Planned = append(c.Planned, filepath.Join(s.dir, file))
		}

		list = append(list, c)
	}

	return list
}

// isBuiltFor reports whether deploying a component may build something from the source, instead of running its files as
// they are.
func (s source) isBuiltFor(component string) bool {
	from := s.loaded.PackageOf(s.loaded.RecipePath(component, "scripts/deploy.sh"))
	return from == nil || from.Name != "app" || slices.ContainsFunc(buildScripts, func(name string) bool {
		info, err := os.Stat(filepath.Join(s.dir, name))
		return err == nil && !info.IsDir()
	})
}
