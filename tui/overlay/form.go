package overlay

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
	"github.com/roboconf/workbench/tui/widget"
)

// Field is a row of a form.
type Field struct {
	ID, Value           string
	Label, Hint, Detail i18n.Text
	Secret              bool // what is typed is not shown
	Advised             bool // the field may stay empty, but the selection stops there on its way to the button
	Closed              bool // only the choices are valid, so typing the start of a choice is enough
	Choices             []Choice
	// Complete returns the values that begin with the typed text when the user presses Tab. If Complete is nil, Tab
	// accepts the text.
	Complete func(typed string) []string
}

// Choice is a value that a field offers. Other values can be typed.
type Choice struct {
	Value  string
	Detail i18n.Text
}

// FormContent is what a form shows.
type FormContent struct {
	Fields []Field
	Lines  []i18n.Text // what the values mean, or why they are wrong
	Failed bool        // the values cannot be accepted
	Wrong  string      // the ID of the field to correct; "" if that is not known
	Empty  bool        // the field to correct is only missing its value
	Button i18n.Text   // replaces the title of the button unless it is ""
}

// FormActions are the callbacks of a form. After calling Change or Retry, the form waits for the next Show.
type FormActions struct {
	Change func(id, value string)
	Retry  func()
	Accept func()
}

// Form has fields whose values depend on each other, and a button below them. Its owner computes the content outside of
// the event loop.
type Form struct {
	translator
	title, button, waitText i18n.Text
	callbacks               FormActions

	content       FormContent
	waiting       bool
	list          widget.List // the fields, then the button
	edit          *fieldEdit  // nil unless a value is being typed
	visitedFields []string    // the IDs of the fields that the user has answered or skipped

	shownRows int // how many rows the last frame had room for
}

// fieldEdit is the state of a field whose value is being typed.
type fieldEdit struct {
	Field
	input   widget.Input
	choices []Choice    // the choices that match the input
	list    widget.List // the selection among the choices
	picked  bool        // the user has moved into the choices
}

// NewForm returns a form that waits for its content.
func NewForm(title, button, waitText i18n.Text, do FormActions) *Form {
	return &Form{title: title, button: button, waitText: waitText, callbacks: do, waiting: true}
}

// Show replaces the content. If a field is invalid, Show selects it, and starts editing it if it is empty. Once all
// fields have become valid, it selects the next advised field or the button.
func (f *Form) Show(c FormContent) {
	selected := f.selectedField().ID
	ready := len(f.content.Fields) > 0 && !f.content.Failed
	f.content = c
	f.waiting = false
	f.list.Resize(len(c.Fields) + 1)

	switch {
	case f.edit != nil:
		selected = f.edit.ID
	case c.Failed:
		selected = c.Wrong
	case !ready:
		selected = f.nextAdvisedField()
	}

	f.selectField(selected)

	if c.Empty && f.edit == nil {
		f.startEdit()
	}
}

// selectField selects a field, or the button if there is no such field.
func (f *Form) selectField(id string) {
	at := slices.IndexFunc(f.content.Fields, func(field Field) bool { return field.ID == id })
	if at < 0 {
		at = len(f.content.Fields)
		f.edit = nil
	}
	f.list.Select(at)
}

// nextAdvisedField returns the ID of the first advised field that waits for the user, or "" if there is none.
func (f *Form) nextAdvisedField() string {
	for _, field := range f.content.Fields {
		if field.Advised && field.Value == "" && !slices.Contains(f.visitedFields, field.ID) {
			return field.ID
		}
	}
	return ""
}

// Waiting reports whether the content is outdated until the next Show.
func (f *Form) Waiting() bool { return f.waiting }

// selectedField returns the selected field; the zero value for the button.
func (f *Form) selectedField() Field {
	if f.list.At < len(f.content.Fields) {
		return f.content.Fields[f.list.At]
	}
	return Field{}
}

// Update handles keys, pasted text and clicks. Its second result is true if the form closes.
func (f *Form) Update(msg tea.Msg) ([]pane.Intent, bool) {
	if f.edit != nil {
		f.updateEdit(msg)
		return nil, false
	}

	switch msg := msg.(type) {
	case tea.MouseClickMsg:
		if _, fields := f.list.Fit(f.shownRows); msg.Y-1 < fields-f.list.Top && f.list.Click(msg.Y-1) {
			return nil, f.activateSelected()
		}
	case tea.PasteMsg:
		f.startEditWith(msg)
	case tea.KeyPressMsg:
		switch key := msg.String(); {
		case key == "esc":
			return nil, true
		case key == "enter":
			return nil, f.activateSelected()
		case key == "tab", key == "down":
			f.list.Select((f.list.At + 1) % max(f.list.Len, 1))
		case key == "shift+tab", key == "up":
			f.list.Select((f.list.At + f.list.Len - 1) % max(f.list.Len, 1))
		case msg.Text != "", key == "backspace", key == "delete":
			f.startEditWith(msg)
		default:
			f.list.Key(key)
		}
	}

	return nil, false
}

// activateSelected handles Enter on the selected row. It starts editing a field, or presses the button. It returns true
// if it has accepted the form.
func (f *Form) activateSelected() (accepted bool) {
	switch {
	case f.selectedField().ID != "":
		f.startEdit()
	case f.waiting: // the user has not seen what would be accepted
	case f.content.Empty:
		f.selectField(f.content.Wrong)
		f.startEdit()
	case f.content.Failed:
		f.waiting = true
		f.callbacks.Retry()
	default:
		f.callbacks.Accept()
		return true
	}

	return false
}

// startEdit starts editing the selected field. It does nothing if the button is selected.
func (f *Form) startEdit() {
	field := f.selectedField()
	if field.ID == "" {
		return
	}

	f.edit = &fieldEdit{Field: field, choices: field.Choices}
	if !field.Secret {
		f.edit.input.Propose(field.Value)
	}

	f.edit.list.Resize(len(field.Choices))

	if at := slices.IndexFunc(field.Choices, func(c Choice) bool { return c.Value == field.Value }); at >= 0 {
		f.edit.list.Select(at)
		f.edit.picked = true
	}
}

// startEditWith starts editing the selected field and passes it msg as the first input.
func (f *Form) startEditWith(msg tea.Msg) {
	f.startEdit()
	if f.edit != nil {
		f.updateEdit(msg)
	}
}

// updateEdit applies a message to the field that is being edited. Esc cancels the edit, Enter commits it, Tab completes
// or commits it, and the keys that move up and down pick a choice. Any other input changes the text and filters the
// choices.
func (f *Form) updateEdit(msg tea.Msg) {
	e := f.edit
	key := ""
	if press, ok := msg.(tea.KeyPressMsg); ok {
		key = press.String()
	}

	switch before := e.input.Text; key {
	case "esc":
		f.edit = nil

	case "enter", "tab":
		if key == "tab" && e.Complete != nil {
			e.completeInput()
			return
		}
		f.commitEdit(e.input.Text)

	case "up", "down", "pgup", "pgdown":
		if len(e.choices) == 0 {
			return
		}

		if e.picked {
			e.list.Key(key)
		}

		e.picked = true
		e.input.Propose(e.choices[e.list.At].Value)

	default:
		e.input.Update(msg)
		if e.input.Text != before {
			e.filterChoices(f.theme)
		}
	}
}

// filterChoices keeps the choices whose value or detail contains the input, and resets the selection.
func (e *fieldEdit) filterChoices(t *theme.Theme) {
	e.choices = slices.DeleteFunc(slices.Clone(e.Choices), func(c Choice) bool {
		return !strings.Contains(NormalizeForSearch(c.Value+" "+t.Translate(c.Detail)),
			NormalizeForSearch(e.input.Text))
	})
	e.list = widget.List{Len: len(e.choices)}
	e.picked = false
}

// commitEdit finishes editing a field and reports a changed value to the owner. An invalid value is retried even if it
// has not changed.
func (f *Form) commitEdit(value string) {
	field := f.edit.Field
	at := f.list.At
	value = f.edit.expandAbbreviations(value)
	f.edit = nil

	same := value == field.Value || (field.Secret && value == "")
	switch {
	case !same:
		if !field.Secret {
			f.content.Fields = slices.Clone(f.content.Fields)
			f.content.Fields[at].Value = value
			f.content.Fields[at].Detail = ""
		}
		f.waiting = true
		f.callbacks.Change(field.ID, value)
	case f.content.Failed && !f.content.Empty:
		f.waiting = true
		f.callbacks.Retry()
	}

	if field.Advised {
		for _, above := range f.content.Fields[:min(at+1, len(f.content.Fields))] {
			f.visitedFields = append(f.visitedFields, above.ID)
		}
		f.selectField(f.nextAdvisedField())
	}
}

// buttonTitle returns the title of the last row.
func (f *Form) buttonTitle() i18n.Text {
	switch {
	case f.waiting:
		return f.waitText
	case f.content.Failed && !f.content.Empty:
		return "Try again"
	}
	return cmp.Or(f.content.Button, f.button)
}

// Actions returns the keys of the form.
func (f *Form) Actions() []pane.Action {
	title := f.buttonTitle()
	if f.edit != nil {
		title = "OK"
	} else if f.selectedField().ID != "" {
		title = "Change the value"
	}

	return []pane.Action{
		{ID: "form.enter", Key: "enter", Title: title, Do: noIntents},
		{ID: "form.close", Key: "esc", Title: "Cancel", Do: noIntents},
	}
}

// plainText lists the rows by number, or the choices of the field that is being edited.
func (f *Form) plainText() PlainText {
	h := PlainText{Lines: append([]i18n.Text{f.title}, f.content.Lines...), Field: true}

	if e := f.edit; e != nil {
		h.Lines = append(h.Lines, i18n.Textf("%s  %s", e.Label, e.Hint))
		if e.Secret {
			h.Lines = append(h.Lines, "What you type here is visible.")
		}

		for _, c := range e.Choices {
			h.Lines = append(h.Lines, i18n.Join("  ", i18n.Raw(c.Value), c.Detail))
		}

		return h
	}

	for _, field := range f.content.Fields {
		h.Options = append(h.Options, pane.Action{
			Title: i18n.Textf("%s  %s", field.Label, field.Value),
			Off:   field.Detail,
		})
	}

	h.Options = append(h.Options, pane.Action{Title: f.buttonTitle()})
	return h
}

// handleLine sets the value of the field that is being edited, or activates the row with the typed number. An empty
// line cancels the edit or closes the form.
func (f *Form) handleLine(line string) ([]pane.Intent, bool) {
	n, _ := strconv.Atoi(line)
	switch {
	case line == "" && f.edit == nil:
		return nil, true
	case line == "":
		f.edit = nil
	case f.edit != nil:
		f.commitEdit(line)
	case n >= 1 && n <= f.list.Len:
		f.list.Select(n - 1)
		return nil, f.activateSelected()
	}

	return nil, false
}
