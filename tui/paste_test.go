package tui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/tui/tuitest"
)

func TestPasteWithoutBrackets(t *testing.T) {
	const fast, slow = time.Millisecond, 80 * time.Millisecond
	for _, tt := range []struct {
		keys    string
		gap     time.Duration
		editing bool
		want    string
	}{
		{"a enter tab b enter c", fast, true, `a "\r\tb\rc"`},
		{"a enter ctrl+j b ctrl+s", fast, true, `a "\r\nb" ctrl+s`},
		{"a enter enter", fast, true, "a enter enter"},
		{"a enter up", fast, true, "a enter up"},
		{"a enter b", slow, true, "a enter b"},
		{"a enter b", fast, false, "a enter b"},
	} {
		var d pasteDetector
		var got []string
		step := func(msg tea.Msg, idle time.Duration) {
			out, _ := d.step(msg, idle, tt.editing)
			for _, msg := range out {
				if paste, is := msg.(tea.PasteMsg); is {
					msg = fmt.Sprintf("%q", paste.Content)
				}
				got = append(got, fmt.Sprint(msg))
			}
		}
		for key := range strings.FieldsSeq(tt.keys) {
			step(pastePause(d.keys-1), 0) // the timer of an earlier key
			step(tuitest.Press(key), tt.gap)
		}
		step(pastePause(d.keys), pasteGap)
		if got := strings.Join(got, " "); got != tt.want {
			t.Errorf("%s after %v each: got %s, want %s", tt.keys, tt.gap, got, tt.want)
		}
	}
}
