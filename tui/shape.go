package tui

import (
	"github.com/roboconf/workbench/editor/refactor"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
)

// copyInstance adds a copy of an instance to the files and to the run.
func (ed *editController) copyInstance(c pane.CopyInstance) {
	edits, err := refactor.Copy(ed.snap.Result, c.Path, c.Name)
	path := model.Parent(c.Path) + "/" + c.Name
	ed.applyModelEdits(i18n.Textf("added %s to the text", path), pane.Selected{Instance: path}, edits, err)
}

// deleteInstance removes an instance from the files and, after confirmation, from the run.
func (ed *editController) deleteInstance(d pane.DeleteInstance) {
	edits, err := refactor.Delete(ed.snap.Result, d.Path)
	title := i18n.Textf("removed %s from the text", d.Path)
	ed.applyModelEdits(title, pane.Selected{Instance: model.Parent(d.Path)}, edits, err)
}

// addInstance adds an instance to the files and to the run.
func (ed *editController) addInstance(a pane.AddInstance) {
	c, err := refactor.Instantiate(ed.snap.Result, a.Parent, a.Component, a.Name)
	for _, f := range c.Files { // a new file is created when the text is saved
		c.Edits = append(c.Edits, source.Edit{Place: source.Place{File: f.Name}, With: f.Text})
	}

	path := a.Parent + "/" + a.Name
	ed.applyModelEdits(i18n.Textf("added %s to the text", path), pane.Selected{Instance: path}, c.Edits, err)
}

// addToList adds an import or a child to a component.
func (ed *editController) addToList(e pane.AddListEntry) {
	edits, err := refactor.Enlist(ed.snap.Result, e.Component, e.List, e.Entry)
	title := i18n.Textf("%s is among the %s of %s now", e.Entry, e.List, e.Component)
	ed.applyModelEdits(title, pane.Selected{}, edits, err)
	if err == nil {
		ed.showWithoutFocus(edits[0].Place)
	}
}

// applyModelEdits applies edits as one step that can be undone, selects the result, and updates the run. err is the
// error from computing the edits; if it is not nil, it is shown instead.
func (ed *editController) applyModelEdits(title i18n.Text, selection pane.Selected, edits []source.Edit, err error) {
	if err == nil {
		err = checkEditable(ed.ws, edits)
	}

	var step *undoStep
	if err == nil {
		step, err = ed.applyInMemory(title, source.Change{Edits: edits})
	}

	if err != nil {
		ed.message = errorStatus(err)
		return
	}

	step.changesModel = true

	if selection != (pane.Selected{}) {
		ed.setSelection(selection)
		ed.showWithoutFocus(ed.declarationOf(selection))
	}

	ed.message = pane.ShowStatus{Text: i18n.Textf("%s; ^K u undoes it", title)}
	ed.applyModelToRun()
}
