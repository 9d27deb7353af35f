package tui

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/assist"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/runtime/sources"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
)

// fileController opens and saves files, and notices when they change on disk.
type fileController struct {
	*shared
	watched bool // the folder is watched
}

// handleIntent executes an intent that opens, edits, rebases, reverts, saves or writes a file, or that copies text to
// the clipboard. It returns false for any other intent.
func (fc *fileController) handleIntent(intent pane.Intent) bool {
	switch i := intent.(type) {
	case pane.Open:
		fc.openFile(i)
	case pane.OpenSource:
		fc.openSource(pane.Open(i))
	case pane.Edited:
		fc.setSnapshot(fc.ws.Edit(i.File, i.Text))
	case pane.Rebased:
		fc.rebase(i)
	case pane.Revert:
		fc.setSnapshot(fc.ws.Revert(i.File))
	case pane.Save:
		fc.save(i.File, false)
	case pane.Write:
		fc.writeDocument(i, false)
	case pane.Copy:
		fc.copyToClipboard(i.Text)
	default:
		return false
	}

	return true
}

func (fc *fileController) reset() { fc.watched = fc.cfg.Watch != nil }

// openFile opens a file in the editor. The text of a model file is already in memory. Other files, and files that may
// be read-only, are read in the background.
func (fc *fileController) openFile(o pane.Open) {
	if f := fc.snap.Result.Files[o.File]; f != nil && utf8.ValidString(f.Text) && !strings.Contains(f.Text, "\x00") {
		fc.showInEditor(pane.Show{File: o.File, Text: f.Text, Span: spanIn(f.Text, o)})
		return
	}

	ws := fc.ws
	fc.queueCmd(func() tea.Msg {
		doc, err := ws.Read(o.File)
		info, statErr := fs.Stat(ws.Snapshot().FS, o.File)
		return callbackMsg(func() {
			if statErr == nil && info.IsDir() {
				fc.revealInExplorer(o.File)
				return
			}

			if err != nil {
				fc.message = errorStatus(err)
				return
			}

			fc.showInEditor(pane.Show{File: o.File, Text: doc.Text, Span: spanIn(doc.Text, o), ReadOnly: doc.ReadOnly})
		})
	})
}

// spanIn returns the place in a text that o asks for.
func spanIn(text string, o pane.Open) source.Span {
	if o.Line == 0 {
		return o.Span
	}

	at := source.NewLines(text).Offset(source.Position{Line: o.Line, Column: 1})
	if at == 0 { // a zero span would leave the cursor where it is
		return source.Span{End: min(1, len(text))}
	}

	return source.Span{Start: at, End: at}
}

// showInEditor shows a file in the editor and moves the focus there.
func (fc *fileController) showInEditor(s pane.Show) {
	fc.notifyPanes(s)
	fc.focusPane("editor")
}

// rebase records which text on disk the unsaved text is based on. If the file has changed again since, saving still
// asks.
func (fc *fileController) rebase(r pane.Rebased) {
	fc.setSnapshot(fc.ws.Rebase(r.File, r.Base, r.Gone))
}

// save saves one file in the background, or all unsaved files if file is empty. force overwrites changes on disk.
func (fc *fileController) save(file string, force bool) {
	files := []string{file}
	if file == "" {
		files = fc.unsavedFiles()
	}

	for _, f := range files {
		fc.queueCmd(fc.saveFileCmd(f, force, nil))
	}
}

// saveFileCmd returns a command that saves a file together with the files changed in the same step. It calls then if
// this succeeds.
func (fc *fileController) saveFileCmd(file string, force bool, then func()) tea.Cmd {
	ws := fc.ws
	for _, f := range ws.Together(file) {
		fc.formatOnSave(f)
	}

	return func() tea.Msg {
		var written []pane.Saved
		for _, f := range ws.Together(file) {
			if doc, err := ws.Read(f); err == nil {
				written = append(written, pane.Saved{File: f, Text: doc.Text})
			}
		}

		oldForm := ws.Form(file)
		_, err := ws.Save(file, force)
		newForm := ws.Form(file)
		return callbackMsg(func() {
			fc.handleSaveResult(ws, file, written, err, then)
			if err == nil && fc.ws == ws && newForm.Encoding != oldForm.Encoding {
				fc.message = pane.ShowStatus{
					Text: i18n.Textf("saved %s as %s; it was %s", file, newForm.Encoding, oldForm.Encoding),
				}
			}
		})
	}
}

// handleSaveResult reports the result of saving a file. After a successful save it calls then, or updates the lab if
// then is nil.
func (fc *fileController) handleSaveResult(
	ws *workspace.Workspace, file string, written []pane.Saved, err error, then func(),
) {
	if fc.ws != ws {
		return
	}

	var pathErr *fs.PathError
	switch {
	case errors.Is(err, workspace.ErrChanged) && errors.As(err, &pathErr):
		fc.askOverwrite(pathErr.Path) // the path may be another of the files that are saved together

	case err != nil:
		fc.message = errorStatus(err)

	default:
		fc.message = pane.ShowStatus{Text: i18n.Textf("saved %s", file)}
		if n := len(written) - 1; n > 0 {
			others := i18n.Plural(n, "%d file", "%d files")
			fc.message.Text = i18n.Textf("saved %s, with %s changed together", file, others)
		}

		fc.setSnapshot(fc.ws.Snapshot())

		for _, s := range written {
			fc.notifyPanes(s)
		}

		if then != nil {
			then()
			return
		}

		if len(written) > 1 || fc.needsPlan(file) {
			fc.applySavedFiles()
		}
	}
}

// askOverwrite asks what to do about a file that another program has changed since it was read.
func (fc *fileController) askOverwrite(file string) {
	fc.pushOverlay(overlay.NewChoice(pane.Choose{
		Title: "Changed on disk",
		Lines: []i18n.Text{i18n.Textf("%s was changed by another program. Your text does not hold that change.", file)},
		Options: []pane.Action{
			newAction("changed.look", "l", "Look at what changed first", "", func() {
				fc.queueCmd(fc.compareWithDisk(fc.ws, file))
			}),
			newAction("changed.overwrite", "o", "Overwrite it with your text", "", func() { fc.save(file, true) }),
		},
	}))
}

// rescanCmd returns a command that reads the folder again.
func (fc *fileController) rescanCmd(ws *workspace.Workspace) tea.Cmd {
	return func() tea.Msg {
		_, changes, err := ws.Rescan()
		return callbackMsg(func() { fc.handleRescan(ws, changes, err) })
	}
}

// compareWithDisk returns a command that rescans the folder and compares the unsaved text of a file with its text on
// disk, unless the two could be merged.
func (fc *fileController) compareWithDisk(ws *workspace.Workspace, file string) tea.Cmd {
	return func() tea.Msg {
		_, changes, err := ws.Rescan()
		doc, readErr := ws.Read(file)
		return callbackMsg(func() {
			fc.handleRescan(ws, changes, err)

			if fc.ws != ws || err != nil || readErr != nil {
				return
			}

			fc.showInEditor(pane.Show{File: file, Text: doc.Text})

			for _, a := range fc.editor.Actions() {
				if a.ID == "editor.compare" && a.Off == "" {
					fc.dispatchAll(a.Do())
				}
			}
		})
	}
}

// handleRescan passes the result of rescanning a folder to the panes, and updates the lab if a change needs a plan.
func (fc *fileController) handleRescan(ws *workspace.Workspace, changes []workspace.Change, err error) {
	if fc.ws != ws {
		return
	}

	if err != nil {
		fc.message = errorStatus(err)
		return
	}

	fc.setSnapshot(ws.Snapshot())

	if len(changes) > 0 {
		fc.notifyPanes(pane.Disk{Changes: changes})
	}

	affectsLab := func(c workspace.Change) bool { return !config.IsOutsideLab(c.File) && fc.needsPlan(c.File) }
	if slices.ContainsFunc(changes, affectsLab) {
		fc.applySavedFiles()
	}
}

// needsPlan reports whether a change to a file reaches the lab only through a plan, rather than automatically.
func (fc *fileController) needsPlan(file string) bool {
	if workspace.IsAbove(file) { // it is treated like a save in another editor
		return false
	}

	if r := fc.snap.Result; fc.labFollowsSources() && path.Clean(r.Base) == "." && !r.Stored()(file, false) {
		return false
	}

	return !sources.OnlyOfImages(fc.ws.Dir(), fc.snap.Result, file)
}

// handleDiskChange rescans the folder, and waits for the next change.
func (fc *fileController) handleDiskChange(d Disk) {
	if d.Workspace != fc.ws {
		return
	}

	fc.queueCmd(fc.rescanCmd(fc.ws))

	if d.Source && !fc.labFollowsSources() { // the workspace contains neither hidden files nor files outside its folder
		fc.applySavedFiles()
	}
	if fc.cfg.Watch != nil {
		fc.queueCmd(fc.cfg.Watch(fc.ws))
	}
}

// formatOnSave formats a file before it is saved, if the settings say so. It can be undone separately.
func (fc *fileController) formatOnSave(file string) {
	language := assist.Of(file)
	if fc.cfg.Preferences["format"] != "saved" || language == nil {
		return
	}

	if text, ok := fc.modelText(file); ok {
		if formatted := language.Format(text); formatted != text {
			fc.dispatchAll(fc.editor.Update(pane.Replace{File: file, Text: formatted}))
		}
	}
}

// saveAllThen saves everything, then calls then.
func (fc *fileController) saveAllThen(then func()) {
	if files := fc.unsavedFiles(); len(files) > 0 {
		fc.queueCmd(fc.saveFileCmd(files[0], false, func() { fc.saveAllThen(then) }))
		return
	}
	then()
}

// copyToClipboard copies a text to the clipboard of the terminal, which gives no confirmation, and to the clipboard of
// this host.
func (fc *fileController) copyToClipboard(text string) {
	if fc.clipboard != nil {
		fc.clipboard(text)
		fc.message = pane.ShowStatus{Text: "copied"}
		return
	}

	fc.queueCmd(tea.SetClipboard(text))

	fc.message = pane.ShowStatus{Text: "sent to the clipboard of the terminal"}
	copyToHost := fc.cfg.Copy
	fc.queueCmd(func() tea.Msg {
		if copyToHost(text) != nil {
			return nil
		}
		return callbackMsg(func() { fc.message = pane.ShowStatus{Text: "copied"} })
	})
}

// replaceAll applies the replacement of n hits as one step that can be undone.
func (s *searchDialog) replaceAll(c source.Change, n int) {
	s.lang.edits.applyChange(i18n.Plural(n, "%d place replaced", "%d places replaced"), c)
}

// revealInExplorer selects a folder, or a file that the editor cannot show, in the explorer.
func (fc *fileController) revealInExplorer(path string) {
	if fc.layout.lens == Design && sizeClassOf(fc.layout.width, fc.layout.height) > narrowScreen {
		fc.layout.explorerOpen = true
	}
	fc.panes["files"].Update(pane.Reveal{Path: path})
	fc.focusPane("files")
}
