package lsp

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/editor/langquery"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// loadStandalone reads a file that is not part of an application (DSL-71). Findings that depend on other files are left
// out. Instances without a graph are only parsed.
func loadStandalone(path, text string, lang diag.Language) *unit {
	dir := filepath.Dir(path)

	file := filepath.Base(path)
	fsys := overlay{os.DirFS(dir), file, text}
	result := load.Dir(emptyFS{}, load.Options{}, nil)
	var problems []diag.Problem
	switch filepath.Ext(file) {
	case ".graph":
		result = load.Graph(fsys, file, load.Options{})
		problems = result.Problems

	case ".instances":
		entry, found := findGraphFile(dir)
		if found {
			result = load.Graph(fsys, entry, load.Options{})
		}

		result = load.Instances(fsys, file, result.App.Graph, load.Options{})
		problems = result.Problems
		if !found {
			problems = slices.DeleteFunc(slices.Clone(problems), func(p diag.Problem) bool {
				return p.Category() != diag.Parsing && p.Category() != diag.ParsingModel
			})
		}
	}

	return &unit{
		dir:      dir,
		file:     file,
		snapshot: langquery.Snapshot{Result: result, Problems: problems, FS: fsys, Language: lang},
	}
}

// findGraphFile returns the graph for a file of instances: main.graph, or the only graph file of the folder.
func findGraphFile(dir string) (string, bool) {
	graphs, err := filepath.Glob(filepath.Join(dir, "*.graph"))
	if err != nil || len(graphs) == 0 {
		return "", false
	}

	main := filepath.Join(dir, "main.graph")
	if slices.Contains(graphs, main) {
		return "main.graph", true
	}

	return filepath.Base(graphs[0]), len(graphs) == 1
}

// emptyFS is an empty file system.
type emptyFS struct{}

// Open returns an error for every name.
func (emptyFS) Open(name string) (fs.File, error) {
	return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
}

// overlay is a folder in which the text of one file is replaced.
type overlay struct {
	fs.FS
	name, text string
}

// ReadFile returns the replacement text for the overlaid file, and reads any other file from the folder.
func (o overlay) ReadFile(name string) ([]byte, error) {
	if name == o.name {
		return []byte(o.text), nil
	}
	return fs.ReadFile(o.FS, name)
}

// Open opens the replacement text for the overlaid file, and any other file in the folder.
func (o overlay) Open(name string) (fs.File, error) {
	if name != o.name {
		return o.FS.Open(name)
	}
	return &memoryFile{strings.NewReader(o.text), memoryFileInfo{name, int64(len(o.text))}}, nil
}

// Stat describes the replacement text for the overlaid file, and any other file in the folder.
func (o overlay) Stat(name string) (fs.FileInfo, error) {
	if name != o.name {
		return fs.Stat(o.FS, name)
	}
	return memoryFileInfo{name, int64(len(o.text))}, nil
}
