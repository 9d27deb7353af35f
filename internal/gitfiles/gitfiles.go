// Package gitfiles lists the files of a project as git sees them.
//
// These are the tracked files, and the untracked files that are not ignored and are not temporary files of an editor. A
// .rbcignore file can add and remove files.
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

	"github.com/roboconf/workbench/model/textfile"
)

// IgnoreFile is the name of a file with patterns in the syntax of .gitignore. They take precedence over the patterns of
// git, and also apply to tracked files.
const IgnoreFile = ".rbcignore"

// File is a regular file or a symbolic link.
type File struct {
	Name string      // relative, with slashes
	Info fs.FileInfo // describes a link itself, not its target
	// Tracked means that the file is in the index of git.
	Tracked bool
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

// Files returns the files and links below dir, sorted by name. It includes submodules and nested repositories. Without
// git, or in a folder that a repository ignores, it still reads the .gitignore files. without lists files and folders
// to leave out, relative to dir. If there are too many files or they are too large, the error is a [*LimitError].
func Files(ctx context.Context, dir string, without ...string) ([]File, error) {
	return Query{Dir: dir, Without: without}.Files(ctx)
}

// Query has the parameters of [Files], and the additional option Also.
type Query struct {
	Dir     string
	Without []string
	// Also is another folder whose IgnoreFile applies, or "" for none. The IgnoreFile of Dir takes precedence over it.
	// Its patterns with a slash only apply if Dir is below it. Outside of a repository, the .gitignore files apply from
	// the common parent of both folders downward.
	Also string
}

// Files is like the function [Files], with the parameters of the query.
func (q Query) Files(ctx context.Context) ([]File, error) {
	l, err := q.run(ctx)
	if err != nil {
		return nil, err
	}
	return l.files, nil
}

// run lists the files of the query, and returns the lister that holds them.
func (q Query) run(ctx context.Context) (*lister, error) {
	dir, err := filepath.Abs(q.Dir)
	if err == nil {
		dir, err = filepath.EvalSymlinks(dir)
	}

	if err != nil {
		return nil, err
	}

	l := &lister{ctx: ctx, dir: dir, also: q.Also}
	l.overrides, err = q.overridePatterns(dir)
	if err != nil {
		return nil, err
	}

	if err := l.listRepository("."); err != nil {
		return nil, err
	}

	slices.SortStableFunc(l.files, func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	l.files = slices.CompactFunc(l.files, func(a, b File) bool { return a.Name == b.Name })
	return l, checkLimits(dir, l.files)
}

// overridePatterns returns the patterns that take precedence over git's patterns. They come from the IgnoreFile of Also
// and of dir, and from Without.
func (q Query) overridePatterns(dir string) (list patterns, err error) {
	if q.Also != "" {
		if list, err = readIgnoreFile(q.Also); err != nil {
			return nil, err
		}
		// After an error, inner is not a local path.
		inner, _ := filepath.Rel(q.Also, dir)
		list = list.relativeTo(filepath.ToSlash(inner))
	}

	own, err := readIgnoreFile(dir)
	list = append(list, own...)
	for _, name := range q.Without {
		list = append(list, literalPattern(name))
	}

	return list, err
}

// lister collects the files below dir. Its methods take names relative to dir.
type lister struct {
	ctx  context.Context
	dir  string
	also string // see Query.Also
	// overrides contains the result of Query.overridePatterns.
	overrides patterns
	files     []File
	// visited records each folder that walk visits, with the .gitignore patterns for its entries. It is nil if that is
	// not needed.
	visited map[string]patterns
}

func (l *lister) absolutePath(name string) string {
	return filepath.Join(l.dir, filepath.FromSlash(name))
}

// listRepository adds the files of the top folder or of a nested repository.
func (l *lister) listRepository(folder string) error {
	found, known, err := listWithGit(l.ctx, l.absolutePath(folder))
	if err != nil {
		return err
	}

	if !known {
		var ignore patterns
		if folder == "." {
			if ignore, err = l.inheritedPatterns(); err != nil {
				return err
			}
		}
		return l.walk(folder, ignore, walkState{addAll: true})
	}

	if folder != "." {
		for i := range found {
			found[i].Name = folder + "/" + found[i].Name
		}
	}

	if err := l.addExisting(slices.DeleteFunc(found, l.excluder())); err != nil {
		return err
	}

	if folder == "." && slices.ContainsFunc(l.overrides, func(p pattern) bool { return p.negated }) {
		return l.walk(folder, nil, walkState{})
	}

	return nil
}

// excluder returns a function that reports whether a file that git lists must be left out. That is the case if
// IgnoreFile excludes it, if a link has replaced one of its folders, or if it is an untracked file of an editor.
func (l *lister) excluder() func(File) bool {
	type folderState struct {
		rule  int // the last pattern that matches the folder or a parent
		gone  bool
		stray bool
	}

	folders := map[string]folderState{".": {rule: -1}}
	var lookup func(name string) folderState
	lookup = func(name string) folderState {
		s, ok := folders[name]
		if !ok {
			s = lookup(path.Dir(name))
			info, err := os.Lstat(l.absolutePath(name))
			s = folderState{
				max(s.rule, l.overrides.lastMatch(name, true)), s.gone ||
					(err == nil && !info.IsDir()), s.stray || isStray(name),
			}
			folders[name] = s
		}

		return s
	}

	return func(f File) bool {
		name, isFolder := strings.CutSuffix(f.Name, "/")
		s := lookup(path.Dir(name))
		rule := max(s.rule, l.overrides.lastMatch(name, isFolder))
		return s.gone || l.overrides.excludes(rule) || (rule < 0 && !f.Tracked && (s.stray || isStray(name)))
	}
}

// addExisting adds the files from git that exist on disk. A folder among them is a submodule or a nested repository,
// and is listed recursively.
func (l *lister) addExisting(found []File) error {
	errs := make([]error, len(found))
	var group sync.WaitGroup
	for first, step := 0, runtime.GOMAXPROCS(0); first < step; first++ {
		group.Go(func() {
			for i := first * len(found) / step; i < (first+1)*len(found)/step; i++ {
				found[i].Name = strings.TrimSuffix(found[i].Name, "/")
				found[i].Info, errs[i] = os.Lstat(l.absolutePath(found[i].Name))
			}
		})
	}

	group.Wait()
	l.files = slices.Grow(l.files, len(found))
	for i, f := range found {
		switch err := errs[i]; {
		case isNotExist(err):
		case err != nil:
			return err
		case isFileOrLink(f.Info.Mode()):
			l.files = append(l.files, f)
		case f.Info.IsDir() && hasRepository(l.absolutePath(f.Name)):
			if err := l.listRepository(f.Name); err != nil {
				return err
			}
		}
	}

	return nil
}

// isStray reports whether a name belongs to a temporary file of an editor or of the system. The file 4913, with which
// Vim tests a folder, does not count: it disappears immediately, and could be a numbered file of the project.
func isStray(name string) bool {
	base := path.Base(name)
	return textfile.IsStray(base) && base != "4913"
}

func isNotExist(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

func isFileOrLink(mode fs.FileMode) bool { return mode.IsRegular() || mode&fs.ModeSymlink != 0 }
