package tree

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
)

// maxWrittenFiles limits the result of UntouchedQuery.Written, because users only see the first names.
const maxWrittenFiles = 1000

// Written returns the sorted files below the roots that have changed since q.Since, except for the files of
// model.IsDerived. It serves where no engine lists the changes of a container.
func (q UntouchedQuery) Written() (files []string, err error) {
	for _, root := range q.Roots {
		err := filepath.WalkDir(root, func(name string, entry fs.DirEntry, err error) error {
			if err != nil {
				return ignoreMissing(err)
			}

			below := strings.TrimPrefix(strings.TrimPrefix(name, root), "/")
			isSkipped := q.isMounted(name) || model.IsDerived(below)
			switch {
			case len(files) >= maxWrittenFiles:
				return fs.SkipAll
			case entry.IsDir() && (q.isMounted(name) || model.IsDerived(below+"/")):
				return fs.SkipDir
			case entry.IsDir(), isSkipped, entry.Type()&(fs.ModeSocket|fs.ModeNamedPipe) != 0:
				return nil
			}

			info, err := entry.Info()
			if err == nil && q.hasChanged(info) {
				files = append(files, name)
			}

			return ignoreMissing(err)
		})
		if err != nil {
			return nil, err
		}
	}

	slices.Sort(files)
	return slices.Compact(files), nil
}

// ignoreMissing drops the error about a file that the program has removed meanwhile, or has never made.
func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	return err
}
