package appdir

import (
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/gitfiles"
)

// Project is the project in which a command runs.
type Project struct {
	// Dir is the folder of its application, or the root of a project that has no model yet.
	Dir      string
	HasModel bool
}

// CurrentProject returns the project around the current folder: an application, a folder that init would accept, or a
// git worktree. It returns nil outside of any project.
func CurrentProject() *Project {
	if dir := Current(); IsApplication(dir) || isMavenProject(dir) {
		return &Project{Dir: dir, HasModel: true}
	}

	dir, found := SourcesAbove()
	if !found || IsHome(dir) {
		return nil
	}

	return &Project{Dir: dir}
}

// Owns reports whether the application in a folder belongs to the project. A project without a model owns the
// applications below it, such as the one in its folder deploy.
func (p Project) Owns(application string) bool {
	if p.HasModel {
		return SameFolder(workspace.ProjectOf(application), workspace.ProjectOf(p.Dir))
	}

	for dir := application; !SameFolder(dir, p.Dir); dir = filepath.Dir(dir) {
		if dir == filepath.Dir(dir) || gitfiles.IsLinkedWorktree(dir) {
			return false
		}
	}

	return true
}

// SourcesAbove returns the relative path of the nearest folder at or above the current one that has a Compose file or
// the manifest of a program, or that is a linked git worktree. The search does not leave the git repository.
func SourcesAbove() (up string, found bool) {
	dir, err := os.Getwd()
	if err != nil {
		return ".", false
	}

	top := gitfiles.WorkTree(dir)
	for up := "."; ; up, dir = filepath.Join(up, ".."), filepath.Dir(dir) {
		if scaffold.Find(dir) != "" || gitfiles.IsLinkedWorktree(dir) {
			return up, true
		}
		if dir == top || dir == filepath.Dir(dir) {
			return ".", false
		}
	}
}

// IsHome reports whether a folder is the home folder of the user.
func IsHome(dir string) bool {
	home, err := os.UserHomeDir()
	return err == nil && SameFolder(dir, home)
}

// isMavenProject reports whether a folder has a pom.xml and a model in src/main/model.
func isMavenProject(dir string) bool {
	return IsRegular(filepath.Join(dir, "pom.xml")) && hasDescriptor(filepath.Join(dir, "src", "main", "model"))
}

func hasDescriptor(dir string) bool {
	return IsRegular(filepath.Join(dir, "descriptor", "application.properties"))
}
