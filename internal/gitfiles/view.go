package gitfiles

import (
	"context"
	"path"
	"slices"
	"strings"
)

// View is what a watcher needs to know about a folder. Its names are relative, with slashes.
type View struct {
	// Files is the result of [Query.Files].
	Files []File
	// Folders lists the folders that contain files or may get some, sorted. It includes ".".
	Folders []string

	overrides patterns
	// gitignores maps each folder to the patterns of its .gitignore and of the .gitignore files above it.
	gitignores map[string]patterns
}

// View lists the files, and the folders that are not ignored.
func (q Query) View(ctx context.Context) (*View, error) {
	l, err := q.run(ctx)
	if err != nil {
		return nil, err
	}

	v := &View{Files: l.files, overrides: l.overrides, gitignores: map[string]patterns{}}
	l.files = nil
	l.visited = v.gitignores

	if err := l.walk(".", nil, walkState{}); err != nil {
		return nil, err
	}

	// Tracked files may be in ignored folders.
	for _, f := range v.Files {
		for dir := path.Dir(f.Name); !v.HasFolder(dir); dir = path.Dir(dir) {
			v.gitignores[dir] = patterns{{parts: []string{"*"}}}
		}
	}

	for dir := range v.gitignores { // sorted below
		v.Folders = append(v.Folders, dir)
	}

	slices.Sort(v.Folders)
	return v, nil
}

// TopView returns a view without files, in which every new entry of the top folder is admitted.
func TopView() *View { return &View{Folders: []string{"."}, gitignores: map[string]patterns{".": nil}} }

// HasFile reports whether a name is among Files.
func (v *View) HasFile(name string) bool {
	compare := func(f File, name string) int { return strings.Compare(f.Name, name) }
	_, found := slices.BinarySearchFunc(v.Files, name, compare)
	return found
}

// HasFolder reports whether a name is among Folders.
func (v *View) HasFolder(name string) bool {
	_, found := v.gitignores[name]
	return found
}

// Admits reports whether a new file or folder would be listed. It does not know the patterns that git has outside of
// the folder, so a result of true may be wrong.
func (v *View) Admits(name string, isFolder bool) bool {
	dir := path.Dir(name)
	ignore, known := v.gitignores[dir]
	if rule := max(v.overrides.lastMatchWithParents(dir), v.overrides.lastMatch(name, isFolder)); known && rule >= 0 {
		return v.overrides[rule].negated || (isFolder && v.overrides[rule+1:].mayKeepBelow(name))
	}

	if !known || path.Base(name) == ".git" || isStray(name) {
		return false
	}

	return !ignore.excludes(ignore.lastMatch(name, isFolder)) || (isFolder && v.overrides.mayKeepBelow(name))
}

// Ignored returns a function that reports whether git ignores a file below dir. Neither the file nor its parent folders
// have to exist.
func Ignored(ctx context.Context, dir string) (func(name string) bool, error) {
	v, err := Query{Dir: dir}.View(ctx)
	if err != nil {
		return nil, err
	}

	_, known, err := listWithGit(ctx, dir)
	return func(name string) bool {
		for at, c := range name {
			if above := name[:at]; c == '/' && !v.HasFolder(above) && v.Admits(above, true) {
				v.gitignores[above] = v.gitignores[path.Dir(above)]
			}
		}
		return !v.HasFile(name) &&
			(!v.Admits(name, false) || (known && gitCommand(ctx, dir, "check-ignore", "-q", "./"+name).Run() == nil))
	}, err
}
