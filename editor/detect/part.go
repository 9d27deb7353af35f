package detect

import "path"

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
	// Excluded lists the folders of other parts below Dir, relative to it. The build does not get their code.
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
