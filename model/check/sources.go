package check

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
	"github.com/roboconf/workbench/model/source"
)

// Disk gives access to source folders, which the file system of the application may not reach.
type Disk interface {
	// StatFS is the folder of the application, but names may begin with "..".
	fs.StatFS
	// Problems returns the findings about the files of a source folder. The findings have no place. git is the value of
	// load.Overlay.Git.
	Problems(r *load.Result, dir string, git bool) []diag.Problem
}

// sourceFS returns the file system that contains a source folder, or nil if the folder cannot be reached.
func (s *checker) sourceFS(dir string) fs.FS {
	if fs.ValidPath(path.Join(s.result.Base, dir)) {
		return s.fsys
	}
	return s.options.Disk
}

// checkSourceFolders checks the source folders of recipes. The findings are on the line that names the folder.
func checkSourceFolders(s *checker) (found []diag.Problem) {
	if s.fsys == nil || len(s.result.Overlays) == 0 {
		return nil
	}

	type key struct {
		dir string
		git bool
	}

	done := map[key]bool{}
	for _, c := range s.graph.Components() {
		if o := s.result.Overlays[c.Name]; o != nil && o.Source != "" && !done[key{o.Source, o.Git}] {
			done[key{o.Source, o.Git}] = true
			found = append(found, s.placeOnSourceLine(o, s.sourceProblems(o))...)
		}
	}

	return found
}

// sourceProblems returns the findings about the source folder of an overlay, without a place.
func (s *checker) sourceProblems(o *load.Overlay) (found []diag.Problem) {
	files := s.sourceFS(o.Source)
	if _, err := fs.Stat(s.fsys, path.Join(s.result.Base, load.StoredSources)); files == nil || (o.Git && err == nil) {
		return nil
	}

	if info, err := fs.Stat(files, path.Join(s.result.Base, o.Source)); err != nil || !info.IsDir() {
		return []diag.Problem{{Code: diag.XSourceFolder, Details: []diag.Detail{detail(diag.KindDirectory, o.Source)}}}
	}

	if o.Source == "." && !o.Git {
		found = s.checkDroppedFiles()
	}
	if s.options.Disk != nil {
		found = append(found, s.options.Disk.Problems(s.result, o.Source, o.Git)...)
	}

	return found
}

// checkDroppedFiles reports the project files that the source "." leaves out because they are in the folders of the
// model.
func (s *checker) checkDroppedFiles() []diag.Problem {
	fsys, _ := load.Model(s.fsys)       // The loader has already read the folder.
	rules, _ := recipe.ReadIgnore(fsys) // checkDeployable reports the error.
	skipped := func(name string) bool {
		for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
			if rules.Skips(dir, true) {
				return true
			}
		}
		return rules.Skips(name, false)
	}

	var names []string
	for _, name := range s.result.All {
		name = strings.TrimPrefix(name, s.result.Base+"/")
		top, _, _ := strings.Cut(name, "/")
		written := top == recipe.Output && s.result.WritesOutput()
		if load.OutsideSource(top) && !written && !s.result.Owns(name) && !skipped(name) {
			names = append(names, name)
		}
	}

	if names == nil {
		return nil
	}

	return []diag.Problem{{Code: diag.XSourceDropped, Details: []diag.Detail{
		detail(diag.KindFile, slices.Min(names)), detail(diag.KindValue, strconv.Itoa(len(names))),
	}}}
}

// placeOnSourceLine places findings on the line that names a source folder, and adds a fix to the findings that using
// git would solve.
func (s *checker) placeOnSourceLine(o *load.Overlay, found []diag.Problem) []diag.Problem {
	if len(found) == 0 {
		return nil
	}

	for _, name := range o.Settings {
		f := getRecipeChecker(s).memo.readFile(s.fsys, path.Join(s.result.Base, name))
		e, there := f.parsedProperties().Find(load.KeySource)
		if !there {
			continue
		}

		line := load.KeySourceFiles + " = " + load.GitFiles
		end := e.ValueSpan.End

		lineEnd := "\n"
		if strings.Contains(f.text, "\r\n") {
			lineEnd = "\r\n"
		}

		add := source.Edit{Place: f.place(source.Span{Start: end, End: end}), With: lineEnd + line}
		for i := range found {
			p := &found[i]
			p.Place, p.Range = f.place(e.ValueSpan), f.rangeOf(e.ValueSpan)
			if !o.Git && p.Code != diag.XSourceFolder &&
				p.Code != diag.XRecipeFileName && s.result.Editable(f.name) == nil {
				p.Fixes = []diag.Fix{{Title: diag.Say("Send the files that git sees"), Edits: []source.Edit{add}}}
			}
		}

		return found
	}

	return nil
}
