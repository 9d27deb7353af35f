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
	// pasteGap is the longest pause between two keys of one paste into a file. It is shorter than the repeat interval
	// of a key that is held down.
	pasteGap = 25 * time.Millisecond
	// burstGap is the longest pause between two keys of one paste where letters are commands. It is shorter than
	// pasteGap, because every such command is delayed by it.
	burstGap = 3 * time.Millisecond
	// burstKeys is the minimum number of different keys that count as a paste where letters are commands. A slow
	// connection can deliver two keys, or a repeated key, at once.
	burstKeys = 3
)

// keyEffect is what typing a letter does at the moment.
type keyEffect uint8

const (
	keyIsHarmless keyEffect = iota // the letter fills a field, or does something that can be undone
	keyInserts                     // the letter inserts text into a file
	keyCommits                     // the letter answers a question, or changes the disk or a deployment
)

// pasteDetector recognises a paste in a terminal without bracketed paste, which sends the text as single keys.
//
// In a file, these keys would be indented and completed like typed text, so the detector holds back a line ending that
// follows a key without a pause. In dialogs and deployments they would be commands, so it holds back every letter. If
// more text follows just as fast, it is a paste.
type pasteDetector struct {
	idle     time.Duration     // how long the event loop has waited since the last key
	held     []tea.KeyPressMsg // the key that was held back, and the keys that followed it
	effect   keyEffect         // the effect of the first held key
	burst    []string          // the distinct texts of the held keys, up to burstKeys
	keyCount int               // the number of keys so far
}

// pastePause reports that the pause after a key is over. Its value is the keyCount of the detector after that key.
type pastePause int

// pasteIgnored reports that text was pasted where letters are commands.
type pasteIgnored struct{}

// step processes one message, and returns the messages that the model should get now. If wait is not zero, the caller
// must send a pastePause with the current keyCount after that time. idle is how long the event loop has waited for the
// message.
func (d *pasteDetector) step(msg tea.Msg, idle time.Duration, effect keyEffect) (out []tea.Msg, wait time.Duration) {
	d.idle += idle

	switch msg := msg.(type) {
	case pastePause:
		if int(msg) == d.keyCount {
			return d.flush(), 0
		}
		return nil, 0
	case tea.KeyPressMsg:
		return d.handleKey(msg, effect)
	case tea.PasteMsg, tea.MouseMsg:
		return append(d.flush(), msg), 0
	}

	return []tea.Msg{msg}, 0
}

// handleKey is the part of step that decides whether a key is passed on or held back.
func (d *pasteDetector) handleKey(msg tea.KeyPressMsg, effect keyEffect) (out []tea.Msg, wait time.Duration) {
	idle := d.idle
	text := pastedText(msg)
	d.idle = 0
	d.keyCount++

	if text == "" {
		return append(d.flush(), msg), 0
	}

	if d.held == nil {
		d.effect = effect
		d.burst = d.burst[:0]
	}

	if len(d.burst) < burstKeys && !slices.Contains(d.burst, text) {
		d.burst = append(d.burst, text)
	}

	isLineEnd := text == "\r" || text == "\n"
	followsWithoutPause := d.keyCount > 1 && idle < pasteGap

	switch {
	case d.effect == keyCommits && len(d.burst) < burstKeys:
		wait = burstGap
	case d.effect == keyCommits, d.held != nil, effect == keyInserts && followsWithoutPause && isLineEnd:
		wait = pasteGap
	default:
		return []tea.Msg{msg}, 0
	}

	d.held = append(d.held, msg)
	return nil, wait
}

// flush releases the held keys. If they are a paste, it returns a single message for the paste instead.
func (d *pasteDetector) flush() (out []tea.Msg) {
	var text strings.Builder
	for _, key := range d.held {
		text.WriteString(pastedText(key))
		out = append(out, key)
	}

	d.held = nil

	switch {
	case d.effect == keyCommits && out != nil && len(d.burst) == burstKeys:
		return []tea.Msg{pasteIgnored{}}
	case d.effect == keyInserts && strings.Trim(text.String(), "\r\n") != "":
		return []tea.Msg{tea.PasteMsg{Content: text.String()}}
	}

	return out
}

// splitEscape turns a key with Alt into Esc followed by that key, because a terminal sends the same bytes for both
// (ultraviolet, Decode in decoder.go). The exceptions are the editor's keys for words, which are the only keys that use
// Alt.
func splitEscape(msg tea.Msg) []tea.Msg {
	key, ok := msg.(tea.KeyPressMsg)
	hasAlt := ok && key.Mod&tea.ModAlt != 0 && key.Text == ""
	isWordKey := slices.Contains([]rune{tea.KeyLeft, tea.KeyRight, tea.KeyBackspace, tea.KeyDelete}, key.Code)
	if !hasAlt || isWordKey {
		return []tea.Msg{msg}
	}

	key.Mod &^= tea.ModAlt
	switch {
	case !unicode.IsPrint(key.Code):
		// The key has no text.
	case key.Mod == 0:
		key.Text = string(key.Code)
	case key.Mod == tea.ModShift:
		key.Text = string(cmp.Or(key.ShiftedCode, unicode.ToUpper(key.Code)))
	}

	return []tea.Msg{tea.KeyPressMsg{Code: tea.KeyEscape}, key}
}

// pastedText returns the characters that a terminal reports as this key, or "" if the key cannot be part of a text.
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

// currentKeyEffect returns what typing a letter would do now.
func (m *Model) currentKeyEffect() keyEffect {
	switch _, asks := m.topOverlay().(*overlay.Dialog); {
	case asks:
		return keyCommits
	case m.topOverlay() != nil, m.apps.welcome != nil:
		return keyIsHarmless
	case m.layout.focus == "editor" && m.editor.Inserting():
		return keyInserts
	case m.layout.focus == "promote", m.layout.focus == "files",
		m.runs.lab != nil && !acceptsText(m.panes[m.layout.focus]):
		return keyCommits
	}

	return keyIsHarmless
}
