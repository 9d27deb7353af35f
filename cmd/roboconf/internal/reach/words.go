package reach

import (
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

// argumentKind tells whether the first argument of a command names an application.
type argumentKind int

const (
	argumentIsOther argumentKind = iota
	argumentIsApplication
	// argumentIsAmbiguous means that the argument is the name of a deployment of another project, and also the name of
	// an instance or an environment of the current project.
	argumentIsAmbiguous
)

// classifyArgument determines whether an argument names an application, either as its folder or as the name of a
// deployment.
func (h *Host) classifyArgument(arg string) argumentKind {
	name, _ := deployment.SplitReference(arg)
	if appdir.IsApplication(name) || appdir.IsApplication(name+"/src/main/model") {
		return argumentIsApplication
	}

	scope, _ := h.CurrentScope() // the command reports damaged deployments
	hasName := func(f deployment.Record) bool { return f.Name == name || f.Domain == name }

	switch {
	case slices.ContainsFunc(scope.Own, hasName):
		return argumentIsApplication
	case !slices.ContainsFunc(scope.Others, hasName):
		return argumentIsOther
	case scope.inApplication() && isPartOf(scope.Project.Dir, arg):
		return argumentIsAmbiguous
	}

	return argumentIsApplication
}

// isPartOf reports whether a word is an environment, an instance or a component of the application in a folder.
func isPartOf(dir, word string) bool {
	return slices.Contains(environment.List(dir), word) || isInModel(dir, word)
}

// isInModel reports whether a word is an instance or a component of the application in a folder.
func isInModel(dir, word string) bool {
	app := load.Dir(os.DirFS(dir), load.Options{}, nil).App
	for _, i := range model.Walk(app.Instances) {
		if i.Name == word || strings.EqualFold(i.Component, word) {
			return true
		}
	}

	return false
}

// IsService reports whether an argument that should name an application names a service of the current one instead.
func (h *Host) IsService(arg string) bool {
	name, _ := deployment.SplitReference(arg)
	dir := appdir.Current()

	return appdir.IsApplication(dir) && h.classifyArgument(name) == argumentIsOther && isPartOf(dir, name) &&
		!strings.EqualFold(name, deployment.DisplayName(dir))
}

// IsOnlyEnvironment reports whether a word names an environment of the current application, and neither one of its
// services nor an application.
func (h *Host) IsOnlyEnvironment(word string) bool {
	dir := appdir.Current()
	return slices.Contains(environment.List(dir), word) && h.classifyArgument(word) == argumentIsOther &&
		!isInModel(dir, word)
}
