package gitfiles

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// state is what a walk knows about a folder.
type state struct {
	all     bool // files that .gitignore does not match are added; otherwise only those that IgnoreFile keeps
	ignored bool // .gitignore matches the folder or one above it
}

// inherited returns the patterns that the files .gitignore above dir have for its entries. Those that ignore a whole
// folder on the way do not count, because the user has chosen that folder.
func (l *lister) inherited() (patterns, error) {
	top := repositoryOf(l.dir)
	if top == "" && filepath.IsAbs(l.also) {
		top = l.also
	}

	for ; top != ""; top = filepath.Dir(top) {
		if way, err := filepath.Rel(top, l.dir); err != nil || way == "." {
			break
		} else if filepath.IsLocal(way) {
			return readGitignores(top, filepath.ToSlash(way))
		}
	}

	return nil, nil
}

// readGitignores is inherited for the way from a folder down to another one.
func readGitignores(dir, way string) (list patterns, err error) {
	for name := range strings.SplitSeq(way, "/") {
		more, err := readGitignore(dir, ".")
		if err != nil {
			return nil, err
		}

		list = append(list, more...)
		dir = filepath.Join(dir, name)

		ignored := list.excludes(list.last(name, true))
		list = list.inside(name)
		if ignored || list.excludes(list.last("*", false)) { // as by dist/*
			list = nil
		}
	}

	return list, nil
}

// walk adds the files below a folder without git. ignore has the patterns of the files .gitignore above it.
func (l *lister) walk(folder string, ignore patterns, s state) error {
	if err := l.ctx.Err(); err != nil {
		return err
	}

	if len(l.files) > 2*MaxFiles {
		return checkLimits(l.dir, l.files) // it may be a whole disk
	}

	entries, err := os.ReadDir(l.path(folder))
	if isGone(err) && folder != "." {
		return nil
	}
	if err != nil {
		return err
	}

	if !s.ignored {
		more, err := readGitignore(l.path(folder), folder)
		if err != nil {
			return err
		}
		ignore = append(slices.Clip(ignore), more...)
	}

	if l.visited != nil {
		l.visited[folder] = ignore
	}

	inherited := l.own.lastAbove(folder)
	for _, e := range entries {
		name := path.Join(folder, e.Name())

		rule := max(inherited, l.own.last(name, e.IsDir()))
		inner := state{s.all, s.ignored || isStray(name) || ignore.excludes(ignore.last(name, e.IsDir()))}
		kept := rule >= 0 && l.own[rule].keeps
		wanted := kept || (rule < 0 && !inner.ignored)
		switch {
		case isVersionControl(e):
		case e.IsDir() && wanted && !kept && s.all && hasRepository(l.path(name)):
			err = l.list(name)
		case e.IsDir() && (wanted || l.own[rule+1:].keepBelow(name)):
			err = l.walk(name, ignore, inner)
		case isFileOrLink(e.Type()) && (kept || (wanted && s.all)):
			var info fs.FileInfo
			if info, err = e.Info(); err == nil {
				l.files = append(l.files, File{Name: name, Info: info})
			}
		}

		if err != nil && !isGone(err) {
			return err
		}
	}

	return nil
}

func isVersionControl(e fs.DirEntry) bool {
	return e.Name() == ".git" || (e.IsDir() && slices.Contains([]string{".hg", ".svn", ".bzr", "_darcs"}, e.Name()))
}
