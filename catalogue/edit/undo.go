package edit

import "slices"

// Reversed returns the change that undoes c. Writing it fails if one of the files has been edited since c was written.
func (c *Change) Reversed() *Change {
	back := &Change{dir: c.dir, packageDirs: c.packageDirs}
	for _, f := range c.Files {
		back.Files = append(back.Files, File{Name: f.Name, Old: f.New, New: f.Old, Mode: f.oldMode, oldMode: f.Mode})
	}
	return back
}

// Folder returns the folder of the package that contains f if the change adds or removes that whole package, and ""
// otherwise.
func (c *Change) Folder(f File) string {
	if at := slices.IndexFunc(c.packageDirs, f.isInDir); at >= 0 {
		return c.packageDirs[at]
	}
	return ""
}
