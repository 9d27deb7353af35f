package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"

	"github.com/roboconf/workbench/tui/tuitest"
)

func TestPasteWithoutBrackets(t *testing.T) {
	const fast, slow = time.Millisecond, 80 * time.Millisecond
	for _, tt := range []struct {
		keys string
		gap  time.Duration
		use  keyEffect
		want string
	}{
		{"a enter tab b enter c", fast, keyInserts, `a "\r\tb\rc"`},
		{"a enter ctrl+j b ctrl+s", fast, keyInserts, `a "\r\nb" ctrl+s`},
		{"a enter enter", fast, keyInserts, "a enter enter"},
		{"a enter up", fast, keyInserts, "a enter up"},
		{"a enter b", slow, keyInserts, "a enter b"},
		{"a enter b", fast, keyIsHarmless, "a enter b"},
		{"q u e r y", fast, keyCommits, "ignored"},
		{"y e s enter f1", fast, keyCommits, "ignored f1"},
		{"q u e r y", slow, keyCommits, "q u e r y"},
		{"j j j j enter", fast, keyCommits, "j j j j enter"},
		{"s down t down w", fast, keyCommits, "s down t down w"},
	} {
		var d pasteDetector
		var got []string
		step := func(msg tea.Msg, idle time.Duration) {
			out, _ := d.step(msg, idle, tt.use)
			for _, msg := range out {
				if paste, ok := msg.(tea.PasteMsg); ok {
					msg = fmt.Sprintf("%q", paste.Content)
				}

				if msg == (pasteIgnored{}) {
					msg = "ignored"
				}

				got = append(got, fmt.Sprint(msg))
			}
		}

		for key := range strings.FieldsSeq(tt.keys) {
			step(pastePause(d.keyCount-1), 0) // the timer of an earlier key
			step(tuitest.Press(key), tt.gap)
			if tt.gap == slow {
				step(pastePause(d.keyCount), 0)
			}
		}

		step(pastePause(d.keyCount), pasteGap)
		if got := strings.Join(got, " "); got != tt.want {
			t.Errorf("%s after %v each: got %s, want %s", tt.keys, tt.gap, got, tt.want)
		}
	}
}

func TestEscapeAndTheNextKeyInOneRead(t *testing.T) {
	for input, want := range map[string]string{
		"\x1b:":      "[esc :]",
		"\x1bA":      "[esc A]",
		"\x1bO":      "[esc O]",
		"\x1bé":      "[esc é]",
		"\x1b\r":     "[esc enter]",
		"\x1b\x13":   "[esc ctrl+s]",
		"\x1b\x1b":   "[esc esc]",
		"\x1b\x1b[B": "[esc down]",
		"\x1b[1;3D":  "[alt+left]",
		"j":          "[j]",
	} {
		_, event := new(uv.EventDecoder).Decode([]byte(input))
		if got := fmt.Sprint(splitEscape(tea.KeyPressMsg(event.(uv.KeyPressEvent)))); got != want {
			t.Errorf("%q is %s, want %s", input, got, want)
		}
	}
}
