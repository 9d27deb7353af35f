package pane

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// ShowCause is an intent: open the recipe of a failed instance where it failed.
type ShowCause struct{ Path string }

// CauseTitle is the title of the actions that return ShowCause.
const CauseTitle i18n.Text = "Open the recipe where it failed"

// RecipeFailed reports whether the present state of an instance is a failure of its recipe or service.
func RecipeFailed(s manager.Status) bool {
	return !s.Machine && s.Failure != nil && explain.Failing(s) && !s.Unknown && s.Unreachable == nil
}

// Recipe lists the files of the recipe of a component.
type Recipe struct {
	snap  *workspace.Snapshot
	files []string          // their names in the recipe
	paths map[string]string // their paths in the project
	// settings are the paths of the files that recipe.properties is merged from.
	settings []string
}

// RecipeOf returns the recipe of a component. Of files with one name, that of the source folder counts, then that of
// the first folder (PL-10, MOD-58).
func RecipeOf(snap *workspace.Snapshot, component string) Recipe {
	if snap == nil || snap.Result.App.Graph.Component(component) == nil {
		return Recipe{}
	}

	r := Recipe{snap: snap, paths: map[string]string{}}
	loaded := snap.Result
	if o := loaded.Overlays[component]; o != nil && o.Source != "" {
		r.addFolder(o.Source, load.SourceFiles)
	}

	for _, dir := range loaded.RecipeFolders(loaded.App.Graph.Component(component)) {
		r.addFolder(dir, "")
	}

	return r
}

// addFolder adds the files of a folder of the model, below a folder of the recipe.
func (r *Recipe) addFolder(dir, below string) {
	prefix := strings.TrimPrefix(path.Join(r.snap.Result.Base, dir)+"/", "./")
	first, _ := slices.BinarySearch(r.snap.All, prefix)
	for _, name := range r.snap.All[first:] {
		file, inside := strings.CutPrefix(name, prefix)
		if !inside {
			break
		}

		if top, _, _ := strings.Cut(file, "/"); dir == "." && load.OutsideSource(top) {
			continue
		}

		file = path.Join(below, file)
		if file == load.RecipeFile {
			r.settings = append(r.settings, name)
		}

		if r.paths[file] == "" {
			r.files = append(r.files, file)
			r.paths[file] = name
		}
	}
}

// Cause returns the place of a failure: the one that its output names, else the script of the operation, else the line
// of recipe.properties that defines the service.
func (r Recipe) Cause(f *lifecycle.Failure) (at Open, found bool) {
	if slices.Contains(r.files, f.Cause.File) {
		return Open{File: r.paths[f.Cause.File], Line: f.Cause.Line}, true
	}

	at, found = r.Named(f.Cause.Output)
	if found {
		return at, true
	}

	for _, file := range r.files {
		if dir, name := path.Split(file); dir == "scripts/" && strings.TrimSuffix(name, path.Ext(name)) == f.Operation {
			return Open{File: r.paths[file]}, true
		}
	}

	keys := []string{"run"}
	switch f.Operation {
	case lifecycle.Unready:
		keys = []string{"ready", "run"}
	case lifecycle.Update.String():
		keys = []string{"reload", "run"}
	case lifecycle.Initialize.String(), lifecycle.Deploy.String():
		keys = []string{"packages", "user"}
	}

	return r.setting(keys)
}

// setting returns the place of the first of some keys that recipe.properties has.
func (r Recipe) setting(keys []string) (Open, bool) {
	for _, key := range keys {
		for _, file := range r.settings {
			text, _ := fs.ReadFile(r.snap.FS, file) // without it, there is no line
			for i, line := range strings.Split(string(text), "\n") {
				words := strings.Fields(strings.NewReplacer("=", " ", ":", " ").Replace(line))
				if len(words) > 0 && words[0] == key {
					return Open{File: file, Line: i + 1}, true
				}
			}
		}
	}

	file := cmp.Or(r.paths[model.RunScript], r.paths[load.RecipeFile])
	return Open{File: file}, file != ""
}

// fileAndLine matches the places in messages: "a.sh: line 7" (bash), "a.sh: 7" (dash), `"a.py", line 7` (Python),
// "a.js:7" (most others).
var fileAndLine = regexp.MustCompile(`([^\s"'(:]+)(?:: line |: |", line |:)(\d+)`)

// Named returns the first place in the recipe that a line of output names. A rendered template has no line, because
// loops move the lines.
func (r Recipe) Named(output string) (Open, bool) {
	for _, m := range fileAndLine.FindAllStringSubmatch(output, -1) {
		named := path.Clean("/" + m[1])
		best := ""
		for _, file := range r.files {
			_, inner, _ := strings.Cut(file, "/") // services run in files/, and templates are rendered elsewhere
			if strings.HasSuffix(named, "/"+file) || named == "/"+inner ||
				(strings.HasPrefix(file, "templates/") && strings.HasSuffix(named, "/"+inner)) {
				best = file
			}
		}

		if best == "" {
			continue
		}

		line, _ := strconv.Atoi(m[2]) // 0 if it is too large
		if strings.HasPrefix(best, "templates/") && !strings.HasSuffix(named, "/"+best) {
			line = 0
		}

		return Open{File: r.paths[best], Line: line}, true
	}

	return Open{}, false
}
