package pane

import (
	"cmp"
	"path"
	"strings"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/traceback"
)

// Project is the notice with the files that programs may be made of.
type Project struct {
	Files traceback.Index
	Model string // the folder of the workspace in the project; "" if they are the same
}

// OpenSource is the intent Open for a place that a program has named. It is refused outside of the project.
type OpenSource Open

// The action of the root that opens the place in focus in the user's editor.
const (
	EditOutside           = "text.outside"
	EditTitle   i18n.Text = "Open in your editor"
)

// EditAction returns the key of a pane for EditOutside; id is the prefix of its name.
func EditAction(id string, off i18n.Text) Action {
	return Action{ID: id + ".outside", Key: "E", Title: EditTitle, Off: off, Do: func() []Intent {
		return []Intent{Act{EditOutside}}
	}}
}

// FileOf returns the name in the project of the file of a frame that a component has printed; "" for other code.
func (p Project) FileOf(snap *workspace.Snapshot, component string, f traceback.Frame) string {
	if snap == nil {
		return ""
	}

	if spec := snap.Result.Images[component]; spec != nil { // one that is pulled may mount any folder
		return p.Files.Resolve(f, path.Clean(spec.Values[image.KeyBuild]))
	}

	if o := snap.Result.Overlays[component]; o != nil && o.Source != "" {
		return p.Files.Resolve(f, path.Join(p.Model, snap.Result.Base, o.Source))
	}

	return p.Files.Resolve(f, path.Join(p.Model, snap.Result.Base, "graph", component))
}

// Named returns the place in the user's code that a line of a component names.
func (p Project) Named(snap *workspace.Snapshot, component, text string) (at Open, found bool) {
	f, named := traceback.Find(text)
	if !named {
		return at, false
	}

	file := p.FileOf(snap, component, f)
	inner, inModel := strings.CutPrefix(file, cmp.Or(p.Model, ".")+"/")
	if p.Model != "" && !inModel {
		inner = "../" + file
	}

	return Open{File: inner, Line: f.Line}, file != ""
}

// Innermost returns the innermost frame of the user's code in the error around a line of the log, and the number of
// its line. Without such a frame, that is the given one, and the place is empty.
func (p Project) Innermost(snap *workspace.Snapshot, v *live.View, around int) (at Open, n int) {
	s, _ := v.StatusOrOriginal(v.Log.At(around).Path)
	n = around

	wanted := true
	for k, line := range v.Log.ErrorAt(around) {
		wanted = wanted || traceback.IsCause(line.Text)
		if !wanted {
			continue
		}

		if place, own := p.Named(snap, s.Component, line.Text); own {
			f, _ := traceback.Find(line.Text)
			at = place
			n = k
			wanted = f.InnermostLast()
		}
	}

	return at, n
}
