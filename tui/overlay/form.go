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
	Single              bool // the value is exactly one of the choices, so Left and Right step through them
	Link                bool // the row is not edited: Enter closes the form and calls FormActions.Follow
	Choices             []Choice
	// Complete returns the paths that begin with the typed text when the user presses Tab. It may be nil.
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
	// Remedy is the title of the button if the values cannot be accepted, but FormActions.Fix can change that.
	Remedy i18n.Text
}

// FormActions are the callbacks of a form. After calling Change, Retry or Fix, the form waits for the next Show.
type FormActions struct {
	Change func(id, value string)
	Retry  func()
	Fix    func()
	Accept func()
	Follow func(id string)
}

// Form has fields whose values depend on each other, and a button below them. Its owner computes the content outside of
// the event loop.
type Form struct {
	// Brief suits a form in which users change one or two values. Enter opens a value for correction instead of
	// replacement, and selects the button afterwards.
	Brief bool

	translator
	title, button, waitText i18n.Text
	callbacks               FormActions

	content       FormContent
	waiting       bool
	list          widget.List // the fields, then the button
	edit          *fieldEdit  // nil unless a value is being typed
	visitedFields []string    // the IDs of the fields that the user has answered or skipped
	keepSelection bool        // the user has chosen the selected row, so the next Show must not move away from it

	shownRows int // how many rows the last frame had room for
}

// fieldEdit is the state of a field whose value is being typed.
type fieldEdit struct {
	Field
	input   widget.Input
	choices []Choice    // the choices that match the input
	list    widget.List // the selection among the choices
	picked  bool        // the user has moved into the choices
	// choosing is true if the user has opened the list of choices.
	choosing  bool
	completed string // the input after the last completion
}

// NewForm returns a form that waits for its content.
func NewForm(title, button, waitText i18n.Text, do FormActions) *Form {
	return &Form{title: title, button: button, waitText: waitText, callbacks: do, waiting: true}
}

// StartAtTop makes the first Show select the first field instead of the button.
func (f *Form) StartAtTop() { f.keepSelection = true }

// Show replaces the content. If a field is invalid, Show selects it, and starts editing it if it is empty. Once all
// fields have become valid, it selects the next advised field or the button. It does neither if the user has just
// moved to another row.
func (f *Form) Show(c FormContent) {
	selected := f.selectedField().ID
	isFirst := len(f.content.Fields) == 0
	ready := !isFirst && !f.content.Failed
	f.content = c
	f.waiting = false
	f.list.Resize(len(c.Fields) + 1)

	keep := f.keepSelection
	f.keepSelection = false
	if keep && isFirst {
		return
	}

	switch {
	case f.edit != nil:
		selected = f.edit.ID
	case keep:
	case c.Remedy != "":
		selected = ""
	case c.Failed:
		selected = c.Wrong
	case !ready:
		selected = f.nextAdvisedField()
	}

	f.selectField(selected)

	if c.Empty && f.edit == nil && !keep {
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
	if _, clicked := msg.(tea.MouseClickMsg); f.edit != nil && !clicked {
		f.updateEdit(msg)
		return nil, false
	}

	switch msg := msg.(type) {
	case tea.MouseClickMsg:
		return nil, f.handleClick(msg.Y - 1)
	case tea.PasteMsg:
		f.startEditWith(msg)
	case tea.KeyPressMsg:
		switch key := msg.String(); {
		case key == "esc":
			return nil, true
		case key == "enter":
			return nil, f.activateSelected()
		case rowSteps[key] != 0:
			f.moveTo(f.list.At + rowSteps[key])
		case key == "left":
			f.stepChoice(-1)
		case key == "right":
			f.stepChoice(1)
		case msg.Text != "", key == "backspace", key == "delete":
			f.startEditWith(msg)
		default:
			f.list.Key(key)
		}
	}

	return nil, false
}

// rowSteps has the keys that move to the next or the previous row.
var rowSteps = map[string]int{"tab": 1, "down": 1, "shift+tab": -1, "up": -1}

// moveTo accepts the value that is being typed, and selects a row. The selection stops at the first and the last row,
// because wrapping around would let the next key replace a value.
func (f *Form) moveTo(row int) {
	if f.edit != nil {
		f.commitEdit(f.edit.input.Text)
	}

	f.list.Select(max(0, min(row, len(f.content.Fields))))
	f.keepSelection = f.waiting && len(f.content.Fields) > 0
}

// handleClick activates the row on a line of the form. It returns true if the form closes.
func (f *Form) handleClick(line int) bool {
	from, to := f.list.Fit(f.shownRows)
	row := from + line
	if line < 0 || row >= to || (f.edit != nil && row == f.list.At) {
		return false
	}

	f.moveTo(row)
	return f.activateSelected()
}

// stepChoice gives the selected field its next or previous choice, if it takes exactly one.
func (f *Form) stepChoice(by int) {
	field := f.selectedField()
	if !field.Single {
		return
	}

	at := slices.IndexFunc(field.Choices, func(c Choice) bool { return c.Value == field.Value })
	f.startEdit()
	f.edit.input.Set(field.Choices[(at+by+len(field.Choices))%len(field.Choices)].Value)
	f.moveTo(f.list.At)
}

// activateSelected handles Enter on the selected row. It starts editing a field, or presses the button. It returns true
// if the form closes.
func (f *Form) activateSelected() (closes bool) {
	switch field := f.selectedField(); {
	case field.Link:
		f.callbacks.Follow(field.ID)
		return true
	case field.ID != "":
		f.startEdit()
		if f.Brief && len(field.Choices) == 0 {
			f.edit.input.Set(f.edit.input.Text)
		}
	case f.waiting: // the user has not seen what would be accepted
	case f.content.Empty:
		f.selectField(f.content.Wrong)
		f.startEdit()
	case f.content.Remedy != "":
		f.waiting = true
		f.callbacks.Fix()
	case f.content.Failed:
		f.waiting = true
		f.callbacks.Retry()
	default:
		f.callbacks.Accept()
		return true
	}

	return false
}

// startEdit starts editing the selected field. It does nothing if the button or a link is selected.
func (f *Form) startEdit() {
	field := f.selectedField()
	if field.ID == "" || field.Link {
		return
	}

	f.edit = &fieldEdit{Field: field, choices: field.Choices, choosing: len(field.Choices) > 0}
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
		f.edit.choosing = false
		f.updateEdit(msg)
	}
}

// updateEdit applies a message to the field that is being edited. Esc cancels the edit, and Enter commits it. Tab and
// the arrows commit it and move to another row, unless Tab can complete a path or the list of choices is open. Any
// other input changes the text and filters the choices.
func (f *Form) updateEdit(msg tea.Msg) {
	e := f.edit
	key := ""
	if press, ok := msg.(tea.KeyPressMsg); ok {
		key = press.String()
	}

	isListKey := slices.Contains([]string{"up", "down", "pgup", "pgdown"}, key)

	switch before := e.input.Text; {
	case key == "esc":
		f.edit = nil

	case key == "enter":
		f.commitEdit(e.input.Text)
		if f.Brief {
			f.selectField("")
		}

	case key == "tab" && e.completeInput():

	case isListKey && e.isListOpen():
		if e.picked {
			e.list.Key(key)
		}

		e.picked = true
		e.choosing = true
		e.input.Propose(e.choices[e.list.At].Value)

	case rowSteps[key] != 0:
		f.moveTo(f.list.At + rowSteps[key])

	default:
		e.input.Update(msg)
		if e.input.Text != before {
			e.filterChoices(f.theme)
		}
	}
}

// isListOpen reports whether Up and Down pick a choice. They do if the user has opened the list, or has typed a search
// that would otherwise be taken for the value.
func (e *fieldEdit) isListOpen() bool {
	isChoice := slices.ContainsFunc(e.choices, func(c Choice) bool { return c.Value == e.input.Text })
	isSearch := !e.Closed && !isChoice && e.input.Text != ""

	return len(e.choices) > 0 && (e.choosing || isSearch)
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
	case f.content.Remedy != "":
		return f.content.Remedy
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
	} else if f.selectedField().Link {
		title = "Open"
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
