package overlay

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"
)

var formKeys = map[string]tea.KeyPressMsg{
	"Tab": {Code: tea.KeyTab}, "Back": {Code: tea.KeyTab, Mod: tea.ModShift}, "Enter": {Code: tea.KeyEnter},
	"Up": {Code: tea.KeyUp}, "Down": {Code: tea.KeyDown}, "Left": {Code: tea.KeyLeft}, "Right": {Code: tea.KeyRight},
}

// fillForm sends keys and words to a form whose first field is required. The owner answers each change after the key
// that has caused it. fillForm returns the values that the owner got.
func fillForm(fields []Field, keys string) map[string]string {
	values := map[string]string{}
	form := NewForm("", "", "", FormActions{Change: func(id, value string) { values[id] = value }})

	answer := func() {
		c := FormContent{Fields: slices.Clone(fields)}
		for i := range c.Fields {
			c.Fields[i].Value = values[c.Fields[i].ID]
		}
		if values[fields[0].ID] == "" {
			c.Failed, c.Empty, c.Wrong = true, true, fields[0].ID
		}
		form.Show(c)
	}

	answer()
	for _, word := range strings.Fields(keys) {
		if key, ok := formKeys[word]; ok {
			form.Update(key)
		} else {
			form.Update(tea.PasteMsg{Content: word})
		}

		if form.Waiting() {
			answer()
		}
	}

	return values
}

func TestKeysMoveThroughAForm(t *testing.T) {
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, "shop", "static"), 0o777); err != nil {
		t.Fatal(err)
	}

	fields := []Field{
		{ID: "a"},
		{ID: "b", Closed: true, Single: true, Choices: []Choice{{Value: "web"}, {Value: "worker"}}},
		{ID: "c", Complete: Folders(dir)},
		{ID: "d"},
	}

	for keys, want := range map[string]map[string]string{
		"x Down Down Down 80 Down":                {"a": "x", "d": "80"},
		"x Tab Tab Tab 80 Tab":                    {"a": "x", "d": "80"},
		"x Tab wo Down y Up Back z Tab":           {"a": "z", "b": "worker", "c": "y"},
		"x Tab Tab Tab Tab Tab Down 80 Tab":       {"a": "x"},
		"x Up Up Down we Enter":                   {"a": "x", "b": "web"},
		"Down Down y Tab 80 Tab":                  {"c": "y", "d": "80"},
		"x Tab Enter Down Down Tab y Tab":         {"a": "x", "b": "worker", "c": "y"},
		"x Tab Right Right Left Left Down y Down": {"a": "x", "b": "worker", "c": "y"},
		"x Tab Tab sh Tab Tab 80 Tab":             {"a": "x", "c": "shop/", "d": "80"},
		"x Tab Tab shop Tab 80 Tab":               {"a": "x", "c": "shop", "d": "80"},
	} {
		if got := fillForm(fields, keys); !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", keys, got, want)
		}
	}
}
