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

// Disk is the check.Disk of the application in a folder.
type Disk struct {
	Context context.Context // limits the runs of git
	Dir     string
}

// Open opens a file. Its name may begin with "..".
func (d Disk) Open(name string) (fs.File, error) { return os.Open(d.path(name)) }

// Stat describes a file. Its name may begin with "..".
func (d Disk) Stat(name string) (fs.FileInfo, error) { return os.Stat(d.path(name)) }

// path leaves ".." to the system, because the folder may be a link.
func (d Disk) path(name string) string {
	return d.Dir + string(filepath.Separator) + filepath.FromSlash(name)
}

// Problems returns what a deployment would refuse in a source, and the ignored files that it would send.
func (d Disk) Problems(r *load.Result, dir string, git bool) []diag.Problem {
	s := open(d.Dir, r, dir)

	if git {
		_, refused := s.list(d.Context)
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

	view, err := s.query().View(d.Context)
	if err != nil {
		return found // the source does not depend on git
	}

	if ignored := slices.DeleteFunc(names, view.HasFile); len(ignored) > 0 {
		// The one with the shortest path is more often a secret than a file in node_modules.
		first := slices.MinFunc(ignored, func(a, b string) int { return strings.Count(a, "/") - strings.Count(b, "/") })
		found = append(found, diag.Problem{Code: diag.XSourceIgnored, Details: []diag.Detail{
			s.fileDetail(first), {Kind: diag.KindValue, Text: strconv.Itoa(len(ignored))},
		}})
	}

	return found
}

// walkPlain returns the regular files that a source without load.KeySourceFiles sends, their size, and the findings
// about their names. It ends above the limit of an application.
func (s source) walkPlain() (names []string, size int64, found []diag.Problem) {
	fsys := os.DirFS(s.model)
	rules, _ := recipe.ReadIgnore(fsys)                                              // check reports an invalid pattern
	_ = fs.WalkDir(fsys, s.name, func(name string, d fs.DirEntry, err error) error { // and what cannot be read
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

// maxOwnFiles returns the largest number of files that a recipe has besides those of the source.
func (s source) maxOwnFiles() (maximum int) {
	for component, o := range s.loaded.Overlays { // the result does not depend on the order
		if !o.Git && o.Source == s.name {
			maximum = max(maximum, len(s.loaded.Resources[component]))
		}
	}
	return maximum
}
