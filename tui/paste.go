package tui

import (
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"
)

// pasteGap is the longest pause between two keys of one paste. It is shorter than the repeat of a held key.
const pasteGap = 25 * time.Millisecond

// pasteDetector recognises a paste in a terminal without bracketed paste, which sends it as keys. Those would be
// indented and completed like typed text. A line end that follows a key without a pause is held back. If more text
// follows it just as fast, all of that is a paste.
type pasteDetector struct {
	idle time.Duration     // how long the loop has waited since the last key
	held []tea.KeyPressMsg // a line end, and what followed it
	keys int               // number of keys so far
}

// pastePause reports that pasteGap has passed after the key with this number.
type pastePause int

// step returns the messages that the model gets for a message, and whether a pastePause with the number in keys is
// needed. idle is how long the loop waited for the message. editing reports that keys insert text into a file.
func (d *pasteDetector) step(msg tea.Msg, idle time.Duration, editing bool) (out []tea.Msg, wait bool) {
	d.idle += idle
	switch msg := msg.(type) {
	case pastePause:
		if int(msg) == d.keys {
			return d.flush(), false
		}
		return nil, false
	case tea.KeyPressMsg:
		fast := d.keys > 0 && d.idle < pasteGap
		d.idle = 0
		d.keys++
		text := pastedText(msg)
		if editing && (d.held != nil && text != "" || fast && (text == "\r" || text == "\n")) {
			d.held = append(d.held, msg)
			return nil, true
		}
		return append(d.flush(), msg), false
	case tea.PasteMsg, tea.MouseMsg:
		return append(d.flush(), msg), false
	}
	return []tea.Msg{msg}, false
}

// flush returns the held keys: as a paste if they contain more than line ends.
func (d *pasteDetector) flush() (out []tea.Msg) {
	var text strings.Builder
	for _, key := range d.held {
		text.WriteString(pastedText(key))
		out = append(out, key)
	}
	d.held = nil
	if strings.Trim(text.String(), "\r\n") != "" {
		return []tea.Msg{tea.PasteMsg{Content: text.String()}}
	}
	return out
}

// pastedText returns the characters that a terminal reports as a key; "" if no text contains them.
func pastedText(key tea.KeyPressMsg) string {
	switch key.String() {
	case "enter":
		return "\r"
	case "ctrl+j":
		return "\n"
	case "tab":
		return "\t"
	}
	if key.Mod&^(tea.ModShift|tea.ModCapsLock|tea.ModNumLock) != 0 {
		return ""
	}
	return key.Text
}

// editing reports whether keys insert text into a file.
func (m *Model) editing() bool {
	return m.top() == nil && m.apps.welcome == nil && m.layout.focus == "editor" && m.editor.Inserting()
}
