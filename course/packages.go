package course

import (
	"context"
	"path"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/model/packages"
)

// vendorPackage copies a built-in package and its requirements into a project, as roboconf add does.
func vendorPackage(into Project, name string) error {
	p, err := catalogue.Fetch(context.Background(), catalogue.Ref{Kind: catalogue.FromProgram, Location: name}, "")
	if err != nil {
		return err
	}

	lockFile := modelPath(into, packages.LockFile)
	lock, err := packages.ParseLock(into[lockFile])
	if _, there := lock.Find(name); there || err != nil {
		return err
	}

	into[lockFile] = lock.With(p.Locked()).String()
	for file, f := range p.InstalledFiles() { // any order: each has its own name
		into[path.Join(modelPath(into, packages.Dir), name, file)] = string(f.Data)
	}

	for _, need := range p.Requires {
		if err := vendorPackage(into, need.Name); err != nil {
			return err
		}
	}

	return nil
}
