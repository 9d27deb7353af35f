package main

import (
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/runtime/deployment"
)

// currentFolder returns the application that a command means by default: the current folder, the one that it is part
// of, such as "../.." in a recipe, or the model of the project that it is part of.
func currentFolder() string {
	dir, err := os.Getwd()
	if err != nil {
		return "."
	}
	for up := "."; ; up, dir = filepath.Join(up, ".."), filepath.Dir(dir) {
		if model := workspace.ModelOf(up); isRegular(filepath.Join(model, "descriptor", "application.properties")) {
			return model
		}
		if dir == filepath.Dir(dir) || up == "." && hasGraphFile(".") {
			return "."
		}
	}
}

// hasGraphFile reports whether a folder has a graph, as a reusable recipe does. A project may have a folder graph for
// its own code.
func hasGraphFile(dir string) bool {
	found, err := filepath.Glob(filepath.Join(dir, "graph", "*.graph"))
	return err == nil && len(found) > 0
}

// modelOf replaces the root of a project by its model, in an argument that names an application.
func modelOf(reference string) string {
	dir, environment := deployment.SplitReference(reference)
	if model := workspace.ModelOf(dir); model != dir {
		return deployment.In(model, environment)
	}
	return reference
}

// orCurrentFolder returns the folders that a user named, or the current one.
func orCurrentFolder(args []string) []string {
	if len(args) == 0 {
		return []string{currentFolder()}
	}
	dirs := make([]string, len(args))
	for i, arg := range args {
		dirs[i] = modelOf(arg)
	}
	return dirs
}

// folderOf returns the folder that a user named, or the current one.
func folderOf(args []string) string { return orCurrentFolder(args)[0] }

// isApplication reports whether a folder has the parts of an application.
func isApplication(dir string) bool {
	dir = workspace.ModelOf(dir)
	return isFolder(filepath.Join(dir, "graph")) == nil || isFolder(filepath.Join(dir, "descriptor")) == nil
}

// isOfCurrentFolder reports whether a deployment is one of the current application, in any environment.
func isOfCurrentFolder(f deployed) bool {
	source, err := os.Stat(f.Source)
	for _, dir := range []string{currentFolder(), workspace.ProjectOf(currentFolder())} {
		if current, statErr := os.Stat(dir); err == nil && statErr == nil && os.SameFile(source, current) {
			return true
		}
	}
	return false
}

func isRegular(file string) bool {
	info, err := os.Stat(file)
	return err == nil && info.Mode().IsRegular()
}
