package gitfiles

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// walkState is what a walk knows about the current folder.
type walkState struct {
	// addAll means that every file that .gitignore does not match is added. Otherwise only the files that IgnoreFile
	// keeps are added.
	addAll bool
	// ignored is set if .gitignore matches the folder or one of its parents.
	ignored bool
}

// inheritedPatterns returns the patterns from .gitignore files above l.dir that apply to its entries. Patterns that
// ignore a whole folder on the way down do not count, because the user has chosen that folder.
func (l *lister) inheritedPatterns() (patterns, error) {
	top := findRepository(l.dir)
	if top == "" && filepath.IsAbs(l.also) {
		top = l.also
	}

	for ; top != ""; top = filepath.Dir(top) {
		if subPath, err := filepath.Rel(top, l.dir); err != nil || subPath == "." {
			break
		} else if filepath.IsLocal(subPath) {
			return readGitignores(top, filepath.ToSlash(subPath))
		}
	}

	return nil, nil
}

// readGitignores reads the .gitignore files from dir down along the relative path subPath. It returns the patterns that
// apply inside the last folder.
func readGitignores(dir, subPath string) (list patterns, err error) {
	for name := range strings.SplitSeq(subPath, "/") {
		more, err := readGitignore(dir, ".")
		if err != nil {
			return nil, err
		}

		list = append(list, more...)
		dir = filepath.Join(dir, name)

		ignored := list.excludes(list.lastMatch(name, true))
		list = list.relativeTo(name)
		if ignored || list.excludes(list.lastMatch("*", false)) { // as dist/* does
			list = nil
		}
	}

	return list, nil
}

// walk adds the files below a folder without running git. ignore contains the patterns of the .gitignore files above
// the folder.
func (l *lister) walk(folder string, ignore patterns, s walkState) error {
	if err := l.ctx.Err(); err != nil {
		return err
	}

	if len(l.files) > 2*MaxFiles {
		// Stop early, because the folder may be a whole disk.
		return checkLimits(l.dir, l.files)
	}

	entries, err := os.ReadDir(l.absolutePath(folder))
	if isNotExist(err) && folder != "." {
		return nil
	}
	if err != nil {
		return err
	}

	if !s.ignored {
		more, err := readGitignore(l.absolutePath(folder), folder)
		if err != nil {
			return err
		}
		ignore = append(slices.Clip(ignore), more...)
	}

	if l.visited != nil {
		l.visited[folder] = ignore
	}

	inherited := l.overrides.lastMatchWithParents(folder)
	for _, e := range entries {
		name := path.Join(folder, e.Name())

		rule := max(inherited, l.overrides.lastMatch(name, e.IsDir()))
		inner := walkState{s.addAll, s.ignored || isStray(name) || ignore.excludes(ignore.lastMatch(name, e.IsDir()))}
		kept := rule >= 0 && l.overrides[rule].negated
		wanted := kept || (rule < 0 && !inner.ignored)
		switch {
		case isVersionControl(e):
		case e.IsDir() && wanted && !kept && s.addAll && hasRepository(l.absolutePath(name)):
			err = l.listRepository(name)
		case e.IsDir() && (wanted || l.overrides[rule+1:].mayKeepBelow(name)):
			err = l.walk(name, ignore, inner)
		case isFileOrLink(e.Type()) && (kept || (wanted && s.addAll)):
			var info fs.FileInfo
			if info, err = e.Info(); err == nil {
				l.files = append(l.files, File{Name: name, Info: info})
			}
		}

		if err != nil && !isNotExist(err) {
			return err
		}
	}

	return nil
}

func isVersionControl(e fs.DirEntry) bool {
	return e.Name() == ".git" || (e.IsDir() && slices.Contains([]string{".hg", ".svn", ".bzr", "_darcs"}, e.Name()))
}
