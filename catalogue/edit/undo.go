package edit

import "slices"

// Reversed returns the change that undoes this one. Its Write fails if one of the files was edited in between.
func (c *Change) Reversed() *Change {
	back := &Change{dir: c.dir, whole: c.whole}
	for _, f := range c.Files {
		back.Files = append(back.Files, File{Name: f.Name, Old: f.New, New: f.Old, Mode: f.oldMode, oldMode: f.Mode})
	}
	return back
}

// Folder returns the package that comes or goes as a whole with a file; "" if there is none.
func (c *Change) Folder(f File) string {
	if at := slices.IndexFunc(c.whole, f.in); at >= 0 {
		return c.whole[at]
	}
	return ""
}
