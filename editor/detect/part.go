package detect

import (
	"path"
	"slices"
	"strings"
)

// Role is what a part does in its application.
type Role int

// The roles, in the order in which the parts of a repository are listed.
const (
	// Server answers the requests of front ends, or serves its own pages.
	Server Role = iota
	// Background serves no HTTP.
	Background
	// FrontEnd serves pages, either static or rendered by a JavaScript framework.
	FrontEnd
)

// Role returns the role of the program.
func (d *Description) Role() Role {
	switch {
	case d.Worker:
		return Background
	case d.HasPages:
		return FrontEnd
	}
	return Server
}

// Part locates a program in a repository that has several, or that has its only program in a subfolder. The zero value
// stands for a program that is the whole project. Paths are relative to the repository.
type Part struct {
	// Name is the name of the part's main service. It is "" for a program at the root.
	Name string
	// Dir is the context of the build, to which the paths of the part's Project and Description are relative.
	Dir string
	// Folder contains the part's own code. It is below Dir for a member of a workspace, and equal to Dir otherwise.
	Folder string
	// Excluded lists the folders below Dir that have the code of other parts, relative to it. The build does not get them.
	Excluded []string
}

// Path returns the path in the repository of a file of the part's Project.
func (p Part) Path(name string) string { return path.Join(p.Dir, name) }

// Locate returns the place in the repository of a place in the part's Project.
func (p Part) Locate(at Place) Place {
	if at.File != "" {
		at.File = p.Path(at.File)
	}
	return at
}

// ServiceName returns the name of the service that runs one of the part's processes.
func (p Part) ServiceName(process string) string {
	switch {
	case p.Name == "":
		return process
	case process == WebProcess:
		return p.Name
	}
	return p.Name + "-" + process
}

// VolumeName returns the name that a volume of the part has in the application. Parts that are built from the same
// folder share their volumes.
func (p Part) VolumeName(name string) string {
	if path.Clean(p.Dir) == "." {
		return name
	}
	return plainName(p.Dir) + "-" + name
}

// ProvidePagesFolder gives a server the folder in which it expects the built pages of a front end, with an empty
// index.html. Many servers do not compile or start without it. Users get the real pages from the front end's service.
func (d *Description) ProvidePagesFolder(dir string) {
	dir = path.Join(AppDir, dir)
	comment := Comment("The program expects the built front end here, but another service serves those pages.")
	create := Run(Line("mkdir -p %s", dir+"/assets"), Line("touch %s", dir+"/index.html"))

	for n, stage := range d.Stages {
		startsFromImage := stage.Fallback != nil
		if strings.HasPrefix(dir, AppDir+"/") {
			d.Stages[n].Steps = insertAfter(stage.Steps, Copy(".", "."), Steps(comment, create))
		} else if startsFromImage { // only root can create the folder
			d.Stages[n].Steps = slices.Insert(stage.Steps, 0, comment, create)
		}
	}
}

// insertAfter returns the steps with added after each occurrence of the one-line step anchor.
func insertAfter(steps []Step, anchor, added Step) []Step {
	var result Step
	for _, line := range Steps(steps...).lines {
		result.lines = append(result.lines, line)
		if line == anchor.lines[0] {
			result.lines = append(result.lines, added.lines...)
		}
	}

	return []Step{result}
}
