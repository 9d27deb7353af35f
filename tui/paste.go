package tui

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/tui/overlay"
)

const (
	// pasteGap is the longest pause between two keys of one paste into a file. It is shorter than the repeat of a held
	// key.
	pasteGap = 25 * time.Millisecond
	// burstGap is the same where letters are commands. It is shorter, because each of them waits for that long.
	burstGap = 3 * time.Millisecond
	// burstKeys is the least number of different keys in a paste there. A slow connection joins two, or repeated ones.
	burstKeys = 3
)

// keyUse is what a letter does at the moment.
type keyUse uint8

const (
	harmless keyUse = iota // it fills a field, or does what can be undone
	inserts                // it inserts text into a file
	commits                // it answers a question, or changes the disk or a deployment
)

// pasteDetector recognises a paste in a terminal without bracketed paste, which sends it as keys. In a file, those
// would be indented and completed like typed text, so a line end that follows a key without a pause is held back. In
// questions and deployments they would be commands, so each letter is. If more text follows as fast, it is a paste.
type pasteDetector struct {
	idle  time.Duration     // how long the loop has waited since the last key
	held  []tea.KeyPressMsg // the key that was held back, and what followed it
	use   keyUse            // of the first held key
	burst []string          // different texts of the held keys, up to burstKeys
	keys  int               // number of keys so far
}

// pastePause reports that the gap has passed after the key with this number.
type pastePause int

// pasteIgnored reports that text was pasted where letters are commands.
type pasteIgnored struct{}

// step returns the messages that the model gets for a message, and after which time a pastePause with the number in
// keys is needed, if any. idle is how long the loop waited for the message.
func (d *pasteDetector) step(msg tea.Msg, idle time.Duration, use keyUse) (out []tea.Msg, wait time.Duration) {
	d.idle += idle

	switch msg := msg.(type) {
	case pastePause:
		if int(msg) == d.keys {
			return d.flush(), 0
		}
		return nil, 0
	case tea.KeyPressMsg:
		return d.key(msg, use)
	case tea.PasteMsg, tea.MouseMsg:
		return append(d.flush(), msg), 0
	}

	return []tea.Msg{msg}, 0
}

func (d *pasteDetector) key(msg tea.KeyPressMsg, use keyUse) (out []tea.Msg, wait time.Duration) {
	idle := d.idle
	text := pastedText(msg)
	d.idle = 0
	d.keys++

	if text == "" {
		return append(d.flush(), msg), 0
	}

	if d.held == nil {
		d.use = use
		d.burst = d.burst[:0]
	}

	if len(d.burst) < burstKeys && !slices.Contains(d.burst, text) {
		d.burst = append(d.burst, text)
	}

	switch {
	case d.use == commits && len(d.burst) < burstKeys:
		wait = burstGap
	case d.use == commits, d.held != nil,
		use == inserts && d.keys > 1 && idle < pasteGap && (text == "\r" || text == "\n"):
		wait = pasteGap
	default:
		return []tea.Msg{msg}, 0
	}

	d.held = append(d.held, msg)
	return nil, wait
}

// flush returns the held keys, or the paste that they are.
func (d *pasteDetector) flush() (out []tea.Msg) {
	var text strings.Builder
	for _, key := range d.held {
		text.WriteString(pastedText(key))
		out = append(out, key)
	}

	d.held = nil

	switch {
	case d.use == commits && out != nil && len(d.burst) == burstKeys:
		return []tea.Msg{pasteIgnored{}}
	case d.use == inserts && strings.Trim(text.String(), "\r\n") != "":
		return []tea.Msg{tea.PasteMsg{Content: text.String()}}
	}

	return out
}

// splitEscape returns Esc and the next key for a key with Alt, because a terminal sends the same bytes for both
// (ultraviolet, Decode in decoder.go). Only the editor's keys for words use Alt.
func splitEscape(msg tea.Msg) []tea.Msg {
	key, ok := msg.(tea.KeyPressMsg)
	if !ok || key.Mod&tea.ModAlt == 0 || key.Text != "" ||
		slices.Contains([]rune{tea.KeyLeft, tea.KeyRight, tea.KeyBackspace, tea.KeyDelete}, key.Code) {
		return []tea.Msg{msg}
	}

	key.Mod &^= tea.ModAlt
	switch {
	case !unicode.IsPrint(key.Code):
	case key.Mod == 0:
		key.Text = string(key.Code)
	case key.Mod == tea.ModShift:
		key.Text = string(cmp.Or(key.ShiftedCode, unicode.ToUpper(key.Code)))
	}

	return []tea.Msg{tea.KeyPressMsg{Code: tea.KeyEscape}, key}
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

// keyUse returns what a letter would do.
func (m *Model) keyUse() keyUse {
	switch _, asks := m.top().(*overlay.Dialog); {
	case asks:
		return commits
	case m.top() != nil, m.apps.welcome != nil:
		return harmless
	case m.layout.focus == "editor" && m.editor.Inserting():
		return inserts
	case m.layout.focus == "promote", m.layout.focus == "files", m.runs.lab != nil && !types(m.panes[m.layout.focus]):
		return commits
	}

	return harmless
}
