package main

import (
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/editor/workspace"
)

// currentFolder returns the application that a command means by default: the current folder, or the one that it is part
// of, such as "../.." in a recipe.
func currentFolder() string {
	dir, err := os.Getwd()
	if err != nil || isApplication(".") {
		return "."
	}
	for up := ".."; dir != filepath.Dir(dir); up = filepath.Join(up, "..") {
		if dir = filepath.Dir(dir); isRegular(filepath.Join(up, "descriptor", "application.properties")) {
			return up
		}
	}
	return "."
}

// orCurrentFolder returns the folders that a user named, or the current one.
func orCurrentFolder(args []string) []string {
	if len(args) == 0 {
		return []string{currentFolder()}
	}
	return args
}

// folderOf returns the folder that a user named, or the current one.
func folderOf(args []string) string { return orCurrentFolder(args)[0] }

// isApplication reports whether a folder has the parts of an application.
func isApplication(dir string) bool {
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
