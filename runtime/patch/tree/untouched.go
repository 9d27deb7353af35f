package tree

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model"
)

// UntouchedFlag makes the agent answer the UntouchedQuery that follows it as JSON. It prints true or false.
const UntouchedFlag = "--check-untouched"

// UntouchedQuery asks whether the program of a container has certainly written no data. The engine can list such files
// exactly, but it compares the whole image for that, which takes about a second.
type UntouchedQuery struct {
	Roots  []string  `json:"roots"`  // the folders and files to look at
	Mounts []string  `json:"mounts"` // the mount points, which are left out
	Since  time.Time `json:"since"`  // when the container was created
}

// clockLag is how far the times of files may lag behind the clock, because the kernel updates them at each tick.
const clockLag = 20 * time.Millisecond

// Untouched reports whether nothing below the roots has changed since q.Since, except for the files of model.IsDerived.
// It returns false in case of doubt.
func (q UntouchedQuery) Untouched() bool {
	if time.Now().Before(q.Since) { // the clock has been set back
		return false
	}

	for _, root := range q.Roots {
		info, err := os.Lstat(root)
		switch {
		case os.IsNotExist(err), q.isMounted(root):
			// Nothing can be lost there.
		case err != nil, !info.IsDir() && q.hasChanged(info):
			return false
		case info.IsDir() && !q.isFolderUntouched(root, "", false):
			return false
		}
	}

	return true
}

// isFolderUntouched is like Untouched for a folder below a root. A folder that has changed itself counts as data,
// unless one of its entries explains the change, as a new __pycache__ does.
func (q UntouchedQuery) isFolderUntouched(root, folder string, changed bool) bool {
	entries, err := os.ReadDir(path.Join(root, folder))
	if err != nil {
		return false
	}

	explained := false
	for _, e := range entries {
		name := path.Join(folder, e.Name())
		if q.isMounted(path.Join(root, name)) {
			explained = true
			continue
		}

		info, err := e.Info()
		if err != nil {
			return false
		}

		entryChanged := q.hasChanged(info)
		explained = explained || entryChanged

		switch {
		case !e.IsDir() && entryChanged && !model.IsDerived(name):
			return false
		case e.IsDir() && !model.IsDerived(name+"/") && !q.isFolderUntouched(root, name, entryChanged):
			return false
		}
	}

	return explained || !changed
}

// isMounted reports whether a path is a mount point or is below one.
func (q UntouchedQuery) isMounted(name string) bool {
	return slices.ContainsFunc(q.Mounts, func(mount string) bool { return strings.HasPrefix(name+"/", mount+"/") })
}

// hasChanged reports whether a file may have been created or changed since q.Since.
func (q UntouchedQuery) hasChanged(info fs.FileInfo) bool {
	changed := changeTime(info)
	if changed.Nanosecond() == 0 { // the file system only stores seconds
		changed = changed.Add(time.Second)
	}

	return !changed.Before(q.Since.Add(-clockLag))
}
