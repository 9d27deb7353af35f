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

// Project is a notice that lists the source files of the project, which tracebacks may name.
type Project struct {
	Files traceback.Index
	// Model is the folder of the workspace within the project, or "" if the workspace is the whole project.
	Model string
}

// OpenSource is like Open, but for a place that the output of a program has named. The root refuses places outside the
// project.
type OpenSource Open

// EditOutside and EditTitle are the ID and the title of the root's action that opens the focused place in the user's
// own editor.
const (
	EditOutside           = "text.outside"
	EditTitle   i18n.Text = "Open in your editor"
)

// EditAction returns the action with which a pane triggers EditOutside. id is the prefix of the action's ID.
func EditAction(id string, off i18n.Text) Action {
	return Action{ID: id + ".outside", Key: "E", Title: EditTitle, Off: off, Do: func() []Intent {
		return []Intent{Act{EditOutside}}
	}}
}

// FileOf returns the project file that a stack frame printed by a component refers to. It returns "" if the frame is
// not in the user's code.
func (p Project) FileOf(snap *workspace.Snapshot, component string, f traceback.Frame) string {
	if snap == nil {
		return ""
	}

	if spec := snap.Result.Images[component]; spec != nil { // an image that is pulled may mount any folder
		return p.Files.Resolve(f, path.Clean(spec.Values[image.KeyBuild]))
	}

	if o := snap.Result.Overlays[component]; o != nil && o.Source != "" {
		return p.Files.Resolve(f, path.Join(p.Model, snap.Result.Base, o.Source))
	}

	return p.Files.Resolve(f, path.Join(p.Model, snap.Result.Base, "graph", component))
}

// FindPlace returns the place in the user's code that a line of a component's output refers to.
func (p Project) FindPlace(snap *workspace.Snapshot, component, text string) (place Open, found bool) {
	f, hasFrame := traceback.Find(text)
	if !hasFrame {
		return place, false
	}

	file := p.FileOf(snap, component, f)
	inner, inModel := strings.CutPrefix(file, cmp.Or(p.Model, ".")+"/")
	if p.Model != "" && !inModel {
		inner = "../" + file
	}

	return Open{File: inner, Line: f.Line}, file != ""
}

// InnermostFrame looks at the traceback that contains the log line with the index around. It returns the place of the
// innermost frame in the user's code, and the index of the log line that names it. If there is no such frame, it
// returns an empty place and around.
func (p Project) InnermostFrame(snap *workspace.Snapshot, v *live.View, around int) (innermost Open, lineIndex int) {
	s, _ := v.StatusOrOriginal(v.Log.At(around).Path)
	lineIndex = around

	searching := true
	for k, line := range v.Log.ErrorAt(around) {
		searching = searching || traceback.IsCause(line.Text)
		if !searching {
			continue
		}

		if place, inUserCode := p.FindPlace(snap, s.Component, line.Text); inUserCode {
			f, _ := traceback.Find(line.Text)
			innermost = place
			lineIndex = k
			searching = f.InnermostLast()
		}
	}

	return innermost, lineIndex
}
