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

// ShowCause is an intent that opens the recipe of a failed instance at the place where it failed.
type ShowCause struct{ Path string }

// CauseTitle is the title of the actions that return ShowCause.
const CauseTitle i18n.Text = "Open the recipe where it failed"

// RecipeFailed reports whether the current state of an instance is a failure of its recipe or its service.
func RecipeFailed(s manager.Status) bool {
	isObserved := !s.Unknown && s.Unreachable == nil
	hasFailed := !s.Machine && s.Failure != nil && explain.IsFailing(s)

	return hasFailed && isObserved
}

// Recipe lists the files of the recipe of a component.
type Recipe struct {
	snap  *workspace.Snapshot
	files []string          // file names, relative to the recipe
	paths map[string]string // the path in the project for each file name
	// settings are the paths of the files that recipe.properties is merged from.
	settings []string
}

// RecipeOf returns the recipe of a component. If several files have the same name, the file in the source folder takes
// precedence, followed by the file in the first recipe folder (PL-10, MOD-58).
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

// addFolder adds the files in dir, a folder of the model. Their names in the recipe get the prefix recipeDir.
func (r *Recipe) addFolder(dir, recipeDir string) {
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

		file = path.Join(recipeDir, file)
		if file == load.RecipeFile {
			r.settings = append(r.settings, name)
		}

		if r.paths[file] == "" {
			r.files = append(r.files, file)
			r.paths[file] = name
		}
	}
}

// Cause returns the place in the recipe that caused a failure. It prefers the place that the output of the failure
// names, then the script of the failed operation, and finally the line of recipe.properties that defines the service.
func (r Recipe) Cause(f *lifecycle.Failure) (place Open, found bool) {
	if slices.Contains(r.files, f.Cause.File) {
		return Open{File: r.paths[f.Cause.File], Line: f.Cause.Line}, true
	}

	place, found = r.FindPlace(f.Cause.Output)
	if found {
		return place, true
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

	return r.findSetting(keys)
}

// findSetting returns the place of the first of the keys that recipe.properties defines. If it defines none of them,
// the result is the run script or recipe.properties itself, without a line.
func (r Recipe) findSetting(keys []string) (Open, bool) {
	for _, key := range keys {
		for _, file := range r.settings {
			text, _ := fs.ReadFile(r.snap.FS, file) // an unreadable file has no matching line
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

// FindPlace returns the first place in the recipe that a line of output names. For a rendered template the result has
// no line number, because loops in the template shift the lines.
func (r Recipe) FindPlace(output string) (Open, bool) {
	for _, m := range fileAndLine.FindAllStringSubmatch(output, -1) {
		named := path.Clean("/" + m[1])
		best := ""
		for _, file := range r.files {
			_, inner, _ := strings.Cut(file, "/") // services run in files/, and templates are rendered elsewhere
			isTemplate := strings.HasPrefix(file, "templates/")
			isRendered := isTemplate && strings.HasSuffix(named, "/"+inner)
			if strings.HasSuffix(named, "/"+file) || named == "/"+inner || isRendered {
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
