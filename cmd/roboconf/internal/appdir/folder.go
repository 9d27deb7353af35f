// Package appdir finds the application that a command refers to.
package appdir

import (
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/gitfiles"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/deployment"
)

// Current returns the folder of the application that a command uses by default. This is the current folder, or the
// application that contains it (such as "../.." inside a recipe), or the model of the project that contains it. A
// linked git worktree is a project of its own, even if it is inside of another project.
func Current() string {
	dir, err := os.Getwd()
	if err != nil {
		return "."
	}

	for up := "."; ; up, dir = filepath.Join(up, ".."), filepath.Dir(dir) {
		if model := workspace.ModelOf(up); hasDescriptor(model) || isMavenProject(model) {
			return model
		}

		if dir == filepath.Dir(dir) || gitfiles.IsLinkedWorktree(dir) || (up == "." && HasGraphFile(".")) {
			return "."
		}
	}
}

// HasGraphFile reports whether a folder has a file graph/*.graph, as a reusable recipe does. A folder named graph is
// not enough, because a project may have one for its own code.
func HasGraphFile(dir string) bool {
	found, err := filepath.Glob(filepath.Join(dir, "graph", "*.graph"))
	return err == nil && len(found) > 0
}

// ModelOf takes an argument that names an application, and replaces the root folder of a project by the folder of its
// model. Other references are returned unchanged.
func ModelOf(reference string) string {
	dir, environment := deployment.SplitReference(reference)
	if model := workspace.ModelOf(dir); model != dir {
		return deployment.In(model, environment)
	}
	return reference
}

// OrCurrent returns the model folders of the applications that the user has named, or the current application if args
// is empty.
func OrCurrent(args []string) []string {
	if len(args) == 0 {
		return []string{Current()}
	}

	dirs := make([]string, len(args))
	for i, arg := range args {
		dirs[i] = ModelOf(arg)
	}

	return dirs
}

// Of returns the model folder of the first application that the user has named, or the current application if args is
// empty.
func Of(args []string) string { return OrCurrent(args)[0] }

// Named returns the application that the user has named as the first argument, or "" if there is none.
func Named(args []string) string {
	if len(args) == 0 {
		return ""
	}
	return args[0]
}

// IsApplication reports whether a folder, or the model of the project in it, has a graph or descriptor folder.
func IsApplication(dir string) bool {
	dir = workspace.ModelOf(dir)
	return CheckFolder(filepath.Join(dir, "graph")) == nil || CheckFolder(filepath.Join(dir, "descriptor")) == nil
}

// IsRegular reports whether a path leads to a regular file.
func IsRegular(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}

// CheckFolder returns an error if dir cannot be the folder of an application.
func CheckFolder(dir string) error {
	info, err := os.Stat(dir)
	if err != nil {
		return i18n.Errorf("open %s: %w", dir, cli.Cause(err))
	}

	if !info.IsDir() {
		advice := i18n.Text("use the folder that contains descriptor/ and graph/")
		if ext := filepath.Ext(dir); ext == ".yaml" || ext == ".yml" {
			advice = i18n.Textf("if it is a Compose file, create the model of its project: roboconf init --from %s",
				shellword.File(dir))
		}
		return i18n.Errorf("open %s: it is a file; %s", dir, advice)
	}

	return nil
}

// HasProcfile reports whether a folder or its subfolder src has a Procfile.
func HasProcfile(dir string) bool {
	return IsRegular(filepath.Join(dir, "Procfile")) || IsRegular(filepath.Join(dir, "src", "Procfile"))
}

// SameFolder reports whether two paths lead to the same folder, also through links.
func SameFolder(a, b string) bool {
	x, errA := os.Stat(a)
	y, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(x, y)
}
