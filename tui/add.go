package tui

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/editor/text"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sanitize"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/textfile"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/tui/overlay"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/pane/topology"
)

// addActions returns the actions that add software. Their titles contain the words that users search for.
func (ap *appController) addActions() []pane.Action {
	const title = "Add a component: your application from its Procfile, a database, a cache, a package"
	return []pane.Action{
		newAction(pane.AddComponent, "", title, ap.runs.jobs.whyBusy(), ap.addComponent),
		newIntentAction("app.add-service", "", "New component or service: a command, an image, a folder",
			"", topology.AddService{}),
	}
}

// showAddHint tells the user how to add software if the application has none.
func (ap *appController) showAddHint() {
	switch r := ap.snap.Result; {
	case pane.HasSoftware(r.App) || ap.message.Text != "":
		// No hint is needed, or it would replace another message.
	case len(sourceFolders(ap.snap)) > 0:
		ap.message = pane.ShowStatus{Text: "^K C adds your application, from its Procfile"}
	case r.HasGraph && len(r.App.Graph.Components()) > 0:
		ap.message = pane.ShowStatus{Text: "there is no software yet; ^K C adds a component"}
	}
}

// addComponent lets the user choose a package. The change is computed from the saved files, so it first asks to save.
func (ap *appController) addComponent() {
	r := ap.snap.Result
	create := ap.cfg.CreateEmpty
	switch {
	case len(ap.unsavedFiles()) > 0:
		ap.whenSaved("Save these files, then add a component?", ap.addComponent)

	case len(r.Files) == 0 && create != nil:
		dir := ap.ws.Dir()
		ap.dispatch(pane.Confirm{
			Title: "Create an application in this folder?",
			Yes:   true,
			Lines: []i18n.Text{"It gets the folders descriptor, graph and instances.", "Your files stay as they are."},
			Then: func() []pane.Intent {
				ap.writeFiles("creating the application", func(context.Context) error { return create(dir) }, func() {
					ap.recordCommand("created the application", "new", "--empty", dir)
					ap.runs.edits.showWithoutFocus(ap.snap.Result.FirstLine(ap.firstFile()))
					ap.listPackages()
				})
				return nil
			},
		})

	case r.Broken || r.Unsettled: // other findings may be what the component solves, such as an import without provider
		ap.message = pane.ShowStatus{
			Text:    "cannot add a component: correct the mistakes in the files first",
			Problem: true,
		}
		ap.runs.focusPane("problems")

	default:
		ap.listPackages()
	}
}

// writeFiles calls write in the background, rescans the folder, and calls then if both have succeeded.
func (ap *appController) writeFiles(what i18n.Text, write func(context.Context) error, then func()) {
	ap.runs.changeFiles(what, func(ctx context.Context) (setup.Changes, error) {
		return setup.Changes{}, write(ctx)
	}, then)
}

// listPackages reads the packages of the application in the background, and offers them to the user together with the
// built-in packages.
func (ap *appController) listPackages() {
	ws := ap.ws
	ap.queueCmd(func() tea.Msg {
		var forms []*addForm
		d, err := edit.Open(ws.Dir())
		if err == nil {
			forms = addForms(d, ws.Snapshot())
		}

		return callbackMsg(func() {
			switch {
			case ap.ws != ws:
				// The user has opened another application in the meantime.
			case err != nil:
				ap.runs.showFailure("adding a component", err)
			default:
				ap.offerForms("Add a component", forms)
			}
		})
	})
}

// offerForms lets the user choose one of the forms, and opens it.
func (ap *appController) offerForms(title i18n.Text, forms []*addForm) {
	var items []overlay.Item
	for _, f := range forms {
		items = append(items, overlay.Item{
			Title:    f.title,
			Detail:   f.detail.MapRaw(oneLine),
			Keywords: f.keywords,
			Do: func() []pane.Intent {
				f.open(ap)
				return nil
			},
		})
	}

	ap.pushOverlay(overlay.NewSearchList(title, items))
}

// addForm asks the user for the options of a package or service, and recomputes the change after each answer.
type addForm struct {
	name                    string
	title, detail, keywords i18n.Text // its entry in the list of forms
	// heading is the title of the open form. If it is empty, it is derived from the name.
	heading i18n.Text
	// fields contains the fields with their initial values.
	fields []overlay.Field
	// derived has, by field ID, the values that result from the change. A field without an answer shows its derived
	// value. Only the IDs that are present are kept up to date.
	derived map[string]string
	// editsService is true if the form changes an existing service. An empty answer then clears a setting.
	editsService bool
	// intro is shown while the form changes nothing.
	intro []i18n.Text
	// links has the intents of the fields that are links, by field ID.
	links map[string]pane.Intent
	// skipPreview makes the button write the change without showing the files first.
	skipPreview bool
	// buildEdit returns the edit that the answers describe, and the arguments of the equivalent "roboconf add" command.
	buildEdit func(answers map[string]string) (do func(context.Context, *edit.Draft) error, args []string, err error)

	apps    *appController
	form    *overlay.Form
	answers map[string]string
	// generation counts the computations, because only the result of the last one is shown.
	generation int
	// invalidField is the ID of the field whose change made the computation fail.
	invalidField string
	change       *edit.Change
	args         []string
	// refusal is the last error if it has a fix. acceptedFixes are the refusals whose fix the user has chosen.
	refusal       *edit.FixableError
	acceptedFixes []*edit.FixableError
}

// missingAnswerError reports a required field that has no value.
type missingAnswerError struct {
	field string
	text  i18n.Text
}

func (m missingAnswerError) Error() string    { return m.text.String() }
func (m missingAnswerError) Words() i18n.Text { return m.text }

// open shows the form and computes the change for its initial values.
func (f *addForm) open(ap *appController) {
	f.apps = ap
	f.answers = map[string]string{}
	for _, field := range f.fields {
		f.answers[field.ID] = field.Value
	}

	f.show()
	f.computeChange("")
}

// show opens the form, which then waits for its content.
func (f *addForm) show() {
	ap := f.apps
	title := cmp.Or(f.heading, i18n.Textf("Add %s", f.name))

	button := i18n.Text("Show the change")
	accept := f.showPreview
	if f.skipPreview {
		button = "Add"
		accept = f.writeChange
	}
	if f.editsService {
		button = "Save"
	}

	f.form = overlay.NewForm(title, button, "Computing the change...", overlay.FormActions{
		Retry:  func() { f.computeChange(f.invalidField) },
		Accept: accept,
		Change: f.setAnswer,
		Follow: func(id string) { ap.dispatch(f.links[id]) },
		Fix: func() {
			f.acceptedFixes = append(f.acceptedFixes, f.refusal)
			f.computeChange(f.invalidField)
		},
	})

	f.form.Brief = f.skipPreview
	ap.pushOverlay(f.form)

	if f.skipPreview {
		ap.serviceForm = f.form
	}
}

// setAnswer records the value of a field, and computes the change again.
func (f *addForm) setAnswer(id, value string) {
	f.answers[id] = value
	f.acceptedFixes = nil

	switch {
	case id == sourceField && value != "":
		f.answers[id] = f.apps.expandPath(value)
	case id == kindField: // the kind and the port follow from each other
		delete(f.answers, portField)
	case id == portField:
		delete(f.answers, kindField)
	}

	f.computeChange(id)
}

// computeChange computes the change in the background. changedField is the ID of the field that the user has edited, or
// "" for the initial values.
func (f *addForm) computeChange(changedField string) {
	f.generation++
	generation := f.generation
	dir := f.apps.ws.Dir()
	lang := f.apps.cfg.Language

	apply, args, err := f.buildEdit(maps.Clone(f.answers))
	if _, missing := errors.AsType[missingAnswerError](err); missing && changedField == "" {
		// Show the fields immediately, so that they are there for the next key.
		f.form.Show(f.formContent(err))
		return
	}

	for _, fix := range f.acceptedFixes {
		apply = fix.Resolve(apply)
	}

	f.apps.queueCmd(func() tea.Msg {
		var change *edit.Change
		var settings []edit.Setting
		if err == nil {
			change, err = draftChange(dir, lang, func(ctx context.Context, d *edit.Draft) error {
				if err := apply(ctx, d); err != nil {
					return err
				}

				settings = d.SubjectSettings()
				return nil
			})
		}

		return callbackMsg(func() {
			if generation != f.generation {
				return
			}

			f.change = change
			f.args = args
			f.refusal, _ = errors.AsType[*edit.FixableError](err)

			for _, s := range settings {
				if _, ok := f.derived[string(s.Key)]; ok {
					f.derived[string(s.Key)] = s.Value
				}
			}

			if err == nil {
				f.invalidField = ""
			} else {
				f.invalidField = cmp.Or(f.invalidField, changedField)
			}

			f.form.Show(f.formContent(err))

			if err != nil || len(change.Cautions) > 0 {
				f.apps.typedAhead = nil
			}
		})
	})
}

// draftChange applies an edit to a draft of the application in dir and returns the resulting change. It writes nothing.
func draftChange(dir string, lang diag.Language, apply func(context.Context, *edit.Draft) error) (*edit.Change, error) {
	d, err := edit.Open(dir)
	if err == nil {
		err = apply(context.Background(), d)
	}

	if err != nil {
		return nil, err
	}

	c, err := d.Finish()
	if err == nil {
		c.Translate(lang)
	}

	return c, err
}

// formContent returns the fields with the current answers, followed by the notes of the change or by err.
func (f *addForm) formContent(err error) overlay.FormContent {
	c := overlay.FormContent{Failed: err != nil, Wrong: f.invalidField}
	for _, field := range f.fields {
		if answer, ok := f.answers[field.ID]; answer != "" || (ok && f.editsService) {
			field.Value = answer
		} else if !field.Link {
			field.Value = f.derived[field.ID]
		}

		c.Fields = append(c.Fields, describeKind(field))
	}

	if f.refusal != nil {
		c.Remedy = f.refusal.Remedy.MapRaw(oneLine)
	}

	if m, ok := errors.AsType[missingAnswerError](err); ok {
		c.Wrong = m.field
		c.Empty = true
	}

	if err != nil {
		c.Lines = []i18n.Text{i18n.FromError(err).MapRaw(sanitize.Plain)}
		return c
	}

	if len(f.change.Files) == 0 {
		c.Lines = slices.Clone(f.intro)
	}

	for _, caution := range f.change.Cautions {
		c.Lines = append(c.Lines, i18n.Textf("! %s", caution.MapRaw(oneLine)))
	}

	for _, note := range f.change.Notes {
		c.Lines = append(c.Lines, note.MapRaw(oneLine))
	}

	return c
}

// showPreview shows the change. Enter writes the whole change, whichever file is selected.
func (f *addForm) showPreview() {
	if len(f.change.Files) == 0 {
		f.apps.message = pane.ShowStatus{Text: "nothing to change: the application has that already"}
		return
	}

	preview := pane.Preview{
		Title:   "Write these changes?",
		Accept:  "Write the files",
		Sights:  previewItems(f.change),
		Options: []pane.Action{newAction("add.back", "b", "Back", "", func() { f.apps.pushOverlay(f.form) })},
	}

	for i := range preview.Sights {
		preview.Sights[i].Take = func() []pane.Intent {
			f.writeChange()
			return nil
		}
	}

	f.apps.dispatch(preview)
}

// previewItems returns the items of the preview of a change: its summary, its files, and the folders that are copied as
// a whole.
func previewItems(c *edit.Change) []pane.PreviewItem {
	summary := pane.PreviewItem{Title: "Summary"}
	for _, caution := range c.Cautions {
		summary.Cautions = append(summary.Cautions, caution.MapRaw(oneLine))
	}

	for _, note := range c.Notes {
		summary.Notes = append(summary.Notes, note.MapRaw(oneLine))
	}

	var files, folders []pane.PreviewItem
	for _, file := range c.Files {
		if folder := c.Folder(file); folder != "" {
			if len(folders) == 0 || folders[len(folders)-1].Title != i18n.Raw(folder+"/") {
				folders = append(folders, pane.PreviewItem{Title: i18n.Raw(folder + "/")})
			}
			s := &folders[len(folders)-1]
			s.Notes = append(s.Notes, i18n.Raw(oneLine(file.Name)))
			s.Detail = i18n.Plural(len(s.Notes), "%d file", "%d files")
			continue
		}

		before, _ := textfile.Decode(file.Old)
		after, _ := textfile.Decode(file.New)
		rows := text.Compare(before, after, 2)
		added, removed := text.Tally(rows)
		files = append(files, pane.PreviewItem{
			Title:  i18n.Raw(file.Name),
			Detail: i18n.Textf("+%d -%d", added, removed),
			Rows:   func() []text.Row { return rows },
		})
	}

	return slices.Concat([]pane.PreviewItem{summary}, files, folders)
}

// writeChange writes the change as one step that can be undone.
func (f *addForm) writeChange() {
	ap := f.apps
	c := f.change
	if off := ap.whyCannotWrite(); off != "" {
		ap.message = pane.ShowStatus{Text: off, Problem: true}
		ap.pushOverlay(f.form)
		return
	}

	c.Title = cmp.Or(c.Title, i18n.Textf("added %s", f.name))
	ap.writeChange(c, func() {
		if f.args == nil { // there is no equivalent command
			return
		}

		ap.recordCommand(c.Title, slices.Concat([]string{"add"}, f.args, []string{"-C", ap.ws.Dir()})...)

		if ap.runs.run == nil {
			ap.message.Text = i18n.Textf("%s; F5 runs the application, ^K u undoes it", c.Title)
		}
	})
}

// applyWrittenFiles updates the run after files were written, unless live reload has already started to do so.
func (ap *appController) applyWrittenFiles() {
	if !ap.runs.isLiveReloadOn() {
		ap.applyModelToRun()
	}
}
