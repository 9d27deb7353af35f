// Package gitfiles lists the files of a project as git sees them: tracked files, and untracked ones that are not
// ignored. A file .rbcignore adds files and takes files away.
package gitfiles

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// IgnoreFile has patterns in the syntax of .gitignore. They count after those of git, and also for tracked files.
const IgnoreFile = ".rbcignore"

// File is a regular file or a symbolic link.
type File struct {
	Name string      // relative, with slashes
	Info fs.FileInfo // of a link, not of its target
}

// List returns the names of [Files].
func List(ctx context.Context, dir string) ([]string, error) {
	files, err := Files(ctx, dir)
	names := make([]string, len(files))
	for i, f := range files {
		names[i] = f.Name
	}
	return names, err
}

// Files returns the files and links below dir, sorted by name, with those of submodules and nested repositories.
// Without git, or in a folder that a repository ignores, the files .gitignore are still read. without names files and
// folders, relative to dir, that are left out. The error for too many or too large files is a [*LimitError].
func Files(ctx context.Context, dir string, without ...string) ([]File, error) {
	dir, err := filepath.Abs(dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return nil, err
	}
	own, err := readOwn(dir)
	if err != nil {
		return nil, err
	}
	for _, name := range without {
		own = append(own, literal(name))
	}
	l := &lister{ctx: ctx, dir: dir, own: own}
	if err := l.list("."); err != nil {
		return nil, err
	}
	slices.SortFunc(l.files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	files := slices.CompactFunc(l.files, func(a, b File) bool { return a.Name == b.Name })
	if err := checkLimits(dir, files); err != nil {
		return nil, err
	}
	return files, nil
}

// lister collects the files below dir. Its methods take names relative to dir.
type lister struct {
	ctx   context.Context
	dir   string
	own   patterns // of IgnoreFile
	files []File
}

func (l *lister) path(name string) string { return filepath.Join(l.dir, filepath.FromSlash(name)) }

// list adds the files of the top folder or of a nested repository.
func (l *lister) list(folder string) error {
	names, known, err := askGit(l.ctx, l.path(folder))
	if err != nil {
		return err
	}
	if !known {
		return l.walk(folder, nil, state{all: true})
	}
	if folder != "." {
		for i := range names {
			names[i] = folder + "/" + names[i]
		}
	}
	if err := l.add(slices.DeleteFunc(names, l.excluder())); err != nil {
		return err
	}
	if folder == "." && slices.ContainsFunc(l.own, func(p pattern) bool { return p.keeps }) {
		return l.walk(folder, nil, state{})
	}
	return nil
}

// excluder returns a function that reports whether a name from git is left out. That is so if IgnoreFile says it, or
// if a link has replaced one of its folders.
func (l *lister) excluder() func(name string) bool {
	type folderState struct {
		rule int // the last pattern that matches it or a folder above it
		gone bool
	}
	folders := map[string]folderState{".": {rule: -1}}
	var lookup func(name string) folderState
	lookup = func(name string) folderState {
		s, ok := folders[name]
		if !ok {
			s = lookup(path.Dir(name))
			info, err := os.Lstat(l.path(name))
			s = folderState{max(s.rule, l.own.last(name, true)), s.gone || err == nil && !info.IsDir()}
			folders[name] = s
		}
		return s
	}
	return func(name string) bool {
		name, isFolder := strings.CutSuffix(name, "/")
		s := lookup(path.Dir(name))
		return s.gone || l.own.excludes(max(s.rule, l.own.last(name, isFolder)))
	}
}

// add adds those of the names from git that exist. A folder among them is a submodule or a nested repository.
func (l *lister) add(names []string) error {
	infos, errs := make([]fs.FileInfo, len(names)), make([]error, len(names))
	var group sync.WaitGroup
	for first, step := 0, runtime.GOMAXPROCS(0); first < step; first++ {
		group.Go(func() {
			for i := first * len(names) / step; i < (first+1)*len(names)/step; i++ {
				infos[i], errs[i] = os.Lstat(l.path(names[i]))
			}
		})
	}
	group.Wait()
	l.files = slices.Grow(l.files, len(names))
	for i, name := range names {
		name = strings.TrimSuffix(name, "/")
		switch err := errs[i]; {
		case isGone(err):
		case err != nil:
			return err
		case isFileOrLink(infos[i].Mode()):
			l.files = append(l.files, File{name, infos[i]})
		case infos[i].IsDir() && hasRepository(l.path(name)):
			if err := l.list(name); err != nil {
				return err
			}
		}
	}
	return nil
}

func isGone(err error) bool { return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) }

func isFileOrLink(mode fs.FileMode) bool { return mode.IsRegular() || mode&fs.ModeSymlink != 0 }

// state is what a walk knows about a folder.
type state struct {
	all     bool // files that .gitignore does not match are added; otherwise only those that IgnoreFile keeps
	ignored bool // .gitignore matches the folder or one above it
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
	inherited := l.own.lastAbove(folder)
	for _, e := range entries {
		name := path.Join(folder, e.Name())
		rule := max(inherited, l.own.last(name, e.IsDir()))
		inner := state{s.all, s.ignored || ignore.excludes(ignore.last(name, e.IsDir()))}
		kept := rule >= 0 && l.own[rule].keeps
		wanted := kept || rule < 0 && !inner.ignored
		switch {
		case isVersionControl(e):
		case e.IsDir() && wanted && !kept && s.all && hasRepository(l.path(name)):
			err = l.list(name)
		case e.IsDir() && (wanted || l.own[rule+1:].keepBelow(name)):
			err = l.walk(name, ignore, inner)
		case isFileOrLink(e.Type()) && (kept || wanted && s.all):
			var info fs.FileInfo
			if info, err = e.Info(); err == nil {
				l.files = append(l.files, File{name, info})
			}
		}
		if err != nil && !isGone(err) {
			return err
		}
	}
	return nil
}

func isVersionControl(e fs.DirEntry) bool {
	return e.Name() == ".git" || e.IsDir() && slices.Contains([]string{".hg", ".svn", ".bzr", "_darcs"}, e.Name())
}
