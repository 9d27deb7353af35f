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
type texts struct {
	*shared
	watched bool // the folder is watched
}

func (tx *texts) carryOut(intent pane.Intent) bool {
	switch i := intent.(type) {
	case pane.Open:
		tx.openFile(i)
	case pane.OpenSource:
		tx.openSource(pane.Open(i))
	case pane.Edited:
		tx.refresh(tx.ws.Edit(i.File, i.Text))
	case pane.Rebased:
		tx.rebase(i)
	case pane.Revert:
		tx.refresh(tx.ws.Revert(i.File))
	case pane.Save:
		tx.save(i.File, false)
	case pane.Write:
		tx.write(i, false)
	case pane.Copy:
		tx.copy(i.Text)
	default:
		return false
	}

	return true
}

func (tx *texts) forget() { tx.watched = tx.cfg.Watch != nil }

// openFile opens a file in the editor. The text of a model file is already in memory. Other files, and files that may
// be read-only, are read in the background.
func (tx *texts) openFile(o pane.Open) {
	if f := tx.snap.Result.Files[o.File]; f != nil && utf8.ValidString(f.Text) && !strings.Contains(f.Text, "\x00") {
		tx.show(pane.Show{File: o.File, Text: f.Text, Span: spanIn(f.Text, o)})
		return
	}

	ws := tx.ws
	tx.later(func() tea.Msg {
		doc, err := ws.Read(o.File)
		info, missing := fs.Stat(ws.Snapshot().FS, o.File)
		return outcome(func() {
			if missing == nil && info.IsDir() {
				tx.explore(o.File)
				return
			}

			if err != nil {
				tx.message = problem(err)
				return
			}

			tx.show(pane.Show{File: o.File, Text: doc.Text, Span: spanIn(doc.Text, o), ReadOnly: doc.ReadOnly})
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
func (tx *texts) show(s pane.Show) {
	tx.notify(s)
	tx.focus("editor")
}

// rebase records which text on disk the unsaved text is based on. If the file has changed again since, saving still
// asks.
func (tx *texts) rebase(r pane.Rebased) {
	tx.refresh(tx.ws.Rebase(r.File, r.Base, r.Gone))
}

// save saves one file in the background, or all unsaved files if file is empty. force overwrites changes on disk.
func (tx *texts) save(file string, force bool) {
	files := []string{file}
	if file == "" {
		files = tx.unsaved()
	}

	for _, f := range files {
		tx.later(tx.saveOne(f, force, nil))
	}
}

// saveOne returns a command that saves a file together with the files changed in the same step. It calls then if this
// succeeds.
func (tx *texts) saveOne(file string, force bool, then func()) tea.Cmd {
	ws := tx.ws
	for _, f := range ws.Together(file) {
		tx.formatOnSave(f)
	}

	return func() tea.Msg {
		var written []pane.Saved
		for _, f := range ws.Together(file) {
			if doc, err := ws.Read(f); err == nil {
				written = append(written, pane.Saved{File: f, Text: doc.Text})
			}
		}

		before := ws.Form(file)
		_, err := ws.Save(file, force)
		now := ws.Form(file)
		return outcome(func() {
			tx.saved(ws, file, written, err, then)
			if err == nil && tx.ws == ws && now.Encoding != before.Encoding {
				tx.message = pane.ShowStatus{
					Text: i18n.Textf("saved %s as %s; it was %s", file, now.Encoding, before.Encoding),
				}
			}
		})
	}
}

// handleSaveResult reports the result of saving a file. After a successful save it calls then, or updates the lab if
// then is nil.
func (tx *texts) saved(ws *workspace.Workspace, file string, written []pane.Saved, err error, then func()) {
	if tx.ws != ws {
		return
	}

	var at *fs.PathError
	switch {
	case errors.Is(err, workspace.ErrChanged) && errors.As(err, &at):
		tx.askOverwrite(at.Path) // the path may be another of the files that are saved together

	case err != nil:
		tx.message = problem(err)

	default:
		tx.message = pane.ShowStatus{Text: i18n.Textf("saved %s", file)}
		if n := len(written) - 1; n > 0 {
			others := i18n.Plural(n, "%d file", "%d files")
			tx.message.Text = i18n.Textf("saved %s, with %s changed together", file, others)
		}

		tx.refresh(tx.ws.Snapshot())

		for _, s := range written {
			tx.notify(s)
		}

		if then != nil {
			then()
			return
		}

		if len(written) > 1 || tx.needsPlan(file) {
			tx.applySaved()
		}
	}
}

// askOverwrite asks what to do about a file that another program has changed since it was read.
func (tx *texts) askOverwrite(file string) {
	tx.push(overlay.NewChoice(pane.Choose{
		Title: "Changed on disk",
		Lines: []i18n.Text{i18n.Textf("%s was changed by another program. Your text does not hold that change.", file)},
		Options: []pane.Action{
			act("changed.look", "l", "Look at what changed first", "", func() {
				tx.later(tx.compareWithDisk(tx.ws, file))
			}),
			act("changed.overwrite", "o", "Overwrite it with your text", "", func() { tx.save(file, true) }),
		},
	}))
}

// rescan returns a command that reads the folder again.
func (tx *texts) rescan(ws *workspace.Workspace) tea.Cmd {
	return func() tea.Msg {
		_, changes, err := ws.Rescan()
		return outcome(func() { tx.rescanned(ws, changes, err) })
	}
}

// compareWithDisk returns a command that rescans the folder and compares the unsaved text of a file with its text on
// disk, unless the two could be merged.
func (tx *texts) compareWithDisk(ws *workspace.Workspace, file string) tea.Cmd {
	return func() tea.Msg {
		_, changes, err := ws.Rescan()
		doc, unread := ws.Read(file)
		return outcome(func() {
			tx.rescanned(ws, changes, err)

			if tx.ws != ws || err != nil || unread != nil {
				return
			}

			tx.show(pane.Show{File: file, Text: doc.Text})

			for _, a := range tx.editor.Actions() {
				if a.ID == "editor.compare" && a.Off == "" {
					tx.doAll(a.Do())
				}
			}
		})
	}
}

// handleRescan passes the result of rescanning a folder to the panes, and updates the lab if a change needs a plan.
func (tx *texts) rescanned(ws *workspace.Workspace, changes []workspace.Change, err error) {
	if tx.ws != ws {
		return
	}

	if err != nil {
		tx.message = problem(err)
		return
	}

	tx.refresh(ws.Snapshot())

	if len(changes) > 0 {
		tx.notify(pane.Disk{Changes: changes})
	}

	counts := func(c workspace.Change) bool { return !config.IsEnvironmental(c.File) && tx.needsPlan(c.File) }
	if slices.ContainsFunc(changes, counts) {
		tx.applySaved()
	}
}

// needsPlan reports whether a change to a file reaches the lab only through a plan, rather than automatically.
func (tx *texts) needsPlan(file string) bool {
	if workspace.IsAbove(file) { // it is treated like a save in another editor
		return false
	}

	if r := tx.snap.Result; tx.followsSources() && path.Clean(r.Base) == "." && !r.Stored()(file, false) {
		return false
	}

	return !sources.OnlyOfImages(tx.ws.Dir(), tx.snap.Result, file)
}

// handleDiskChange rescans the folder, and waits for the next change.
func (tx *texts) diskChanged(d Disk) {
	if d.Workspace != tx.ws {
		return
	}

	tx.later(tx.rescan(tx.ws))

	if d.Source && !tx.followsSources() { // the workspace contains neither hidden files nor files outside its folder
		tx.applySaved()
	}
	if tx.cfg.Watch != nil {
		tx.later(tx.cfg.Watch(tx.ws))
	}
}

// formatOnSave formats a file before it is saved, if the settings say so. It can be undone separately.
func (tx *texts) formatOnSave(file string) {
	language := assist.Of(file)
	if tx.cfg.Preferences["format"] != "saved" || language == nil {
		return
	}

	if text, ok := tx.text(file); ok {
		if laid := language.Format(text); laid != text {
			tx.doAll(tx.editor.Update(pane.Replace{File: file, Text: laid}))
		}
	}
}

// savedAll saves everything, then calls then.
func (tx *texts) savedAll(then func()) {
	if files := tx.unsaved(); len(files) > 0 {
		tx.later(tx.saveOne(files[0], false, func() { tx.savedAll(then) }))
		return
	}
	then()
}

// copyToClipboard copies a text to the clipboard of the terminal, which gives no confirmation, and to the clipboard of
// this host.
func (tx *texts) copy(text string) {
	if tx.clip != nil {
		tx.clip(text)
		tx.message = pane.ShowStatus{Text: "copied"}
		return
	}

	tx.later(tea.SetClipboard(text))

	tx.message = pane.ShowStatus{Text: "sent to the clipboard of the terminal"}
	put := tx.cfg.Copy
	tx.later(func() tea.Msg {
		if put(text) != nil {
			return nil
		}
		return outcome(func() { tx.message = pane.ShowStatus{Text: "copied"} })
	})
}

// replaceAll applies the replacement of n hits as one step that can be undone.
func (s *search) replace(c source.Change, n int) {
	s.m.edits.change(i18n.Plural(n, "%d place replaced", "%d places replaced"), c)
}

// explore selects a folder, or a file that the editor cannot show, in the explorer.
func (tx *texts) explore(path string) {
	if tx.layout.lens == Design && sizeOf(tx.layout.w, tx.layout.h) > narrow {
		tx.layout.explorer = true
	}
	tx.panes["files"].Update(pane.Reveal{Path: path})
	tx.focus("files")
}
