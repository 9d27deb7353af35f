package sources

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
)

// Disk implements check.Disk for the application in a folder.
type Disk struct {
	Context context.Context // cancels the git commands
	Dir     string
}

// Open opens a file. Its name may begin with "..".
func (d Disk) Open(name string) (fs.File, error) { return os.Open(d.hostPath(name)) }

// Stat describes a file. Its name may begin with "..".
func (d Disk) Stat(name string) (fs.FileInfo, error) { return os.Stat(d.hostPath(name)) }

// hostPath joins Dir and name without cleaning the result. The operating system must resolve "..", because Dir may be a
// symbolic link.
func (d Disk) hostPath(name string) string {
	return d.Dir + string(filepath.Separator) + filepath.FromSlash(name)
}

// Problems returns the problems for which a deployment would refuse a source, and a finding about files that it would
// send although git ignores them.
func (d Disk) Problems(r *load.Result, dir string, git bool) []diag.Problem {
	s := newSource(d.Dir, r, dir)

	if git {
		_, refused := s.listFiles(d.Context)
		return refused
	}

	names, size, found := s.walkPlain()
	if count := len(names) + s.maxOwnFiles(); count > recipe.MaxFiles || size > recipe.MaxBytes {
		found = append(found, diag.Problem{Code: diag.XTooLarge, Details: []diag.Detail{
			{Kind: diag.KindDirectory, Text: dir},
			{Kind: diag.KindExpected, Text: strconv.Itoa(recipe.MaxFiles)},
			{Kind: diag.KindValue, Text: strconv.Itoa(recipe.MaxBytes >> 20)},
		}})
	}

	view, err := s.gitQuery().View(d.Context)
	if err != nil {
		return found // This source works without git.
	}

	if ignored := slices.DeleteFunc(names, view.HasFile); len(ignored) > 0 {
		// Name the file with the shortest path, which is more likely to be a secret than a file in node_modules.
		first := slices.MinFunc(ignored, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
		found = append(found, diag.Problem{Code: diag.XSourceIgnored, Details: []diag.Detail{
			s.fileDetail(first), {Kind: diag.KindValue, Text: strconv.Itoa(len(ignored))},
		}})
	}

	return found
}

// walkPlain returns the regular files that a source without load.KeySourceFiles sends, their total size, and the
// findings about their names. It stops once it has more files than an application may have.
func (s source) walkPlain() (names []string, size int64, found []diag.Problem) {
	fsys := os.DirFS(s.modelDir)
	// Package check reports invalid patterns and unreadable files.
	rules, _ := recipe.ReadIgnore(fsys)
	_ = fs.WalkDir(fsys, s.name, func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == s.name:
			return nil
		case len(names) > recipe.MaxApplicationEntries:
			return fs.SkipAll
		case rules.Skips(name, d.IsDir()) || (s.name == "." && load.OutsideSource(name)):
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		}

		if info, err := d.Info(); err == nil && info.Mode().IsRegular() {
			name = strings.TrimPrefix(name, s.name+"/")
			names, size = append(names, name), size+info.Size()
			if !recipe.ValidName(name) && len(found) < maxRefused {
				found = append(found, diag.Problem{
					Code:    diag.XRecipeFileName,
					Details: []diag.Detail{s.fileDetail(name)},
				})
			}
		}

		return nil
	})

	return names, size, found
}

// maxOwnFiles returns the largest number of files that any recipe using this source has besides the files of the
// source.
func (s source) maxOwnFiles() (maximum int) {
	for component, o := range s.loaded.Overlays { // the result does not depend on the order
		if !o.Git && o.Source == s.name {
			maximum = max(maximum, len(s.loaded.Resources[component]))
		}
	}
	return maximum
}
