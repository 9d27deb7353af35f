package screen

import (
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/colorprofile"
	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/vt"

	"github.com/roboconf/workbench/internal/cell"
)

// glass is a terminal emulator with a screen that writes to it.
type glass struct {
	t *testing.T
	*vt.Emulator
	s      *Screen
	again  chan struct{}
	frame  *cell.Grid
	cursor *tea.Cursor
}

func open(t *testing.T, w, h int) *glass {
	g := &glass{t: t, Emulator: vt.NewEmulator(w, h), again: make(chan struct{}, 1)}
	go func() { _, _ = io.Copy(io.Discard, g.Emulator) }() // discard the answers of the terminal
	g.s = New(g.Emulator, []string{"TERM=xterm-256color"}, func() { g.again <- struct{}{} })
	g.s.ObserveCapabilities(tea.ColorProfileMsg{Profile: colorprofile.TrueColor})
	return g
}

// others writes other output like Bubble Tea. If asks is set, it waits for the request to draw the frame again, and
// draws it.
func (g *glass) others(text string, asks bool) {
	g.t.Helper()

	if _, err := g.s.Write([]byte(text)); err != nil {
		g.t.Fatal(err)
	}

	if asks {
		<-g.again
		g.show()
	}
}

func (g *glass) show() {
	g.t.Helper()
	if err := g.s.Show(g.frame, g.cursor); err != nil {
		g.t.Fatal(err)
	}
}

func trimmed(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " ")
	}
	return strings.TrimRight(strings.Join(lines, "\n"), "\n")
}

func (g *glass) holds(want string) {
	g.t.Helper()
	if got := trimmed(g.String()); got != trimmed(want) {
		g.t.Fatalf("the terminal shows\n%s\nwant\n%s", got, want)
	}
}

// For any sequence of frames and other output, the terminal shows the last frame, with the cursor in its position.
func TestTheTerminalShowsTheFrame(t *testing.T) {
	words := []string{"plain", "日本語", "é", "╭──╮", "   ", "a longer text that says something", "●", "x"}

	others := []string{
		"\r\x1b[J", "\x1b[2J", "words of somebody else", "\x1b[5;5H\x1b[31mred",
		ansi.SetWindowTitle("roboconf"), "\x1b[?1002h",
	}

	chance := rand.New(rand.NewPCG(1, 0))
	g := open(t, 40, 12)
	g.others(ansi.SetModeBracketedPaste, false)
	<-g.again

	for range 400 {
		if chance.IntN(10) == 0 {
			g.Resize(20+chance.IntN(40), 5+chance.IntN(15))
		}

		w := g.Width()
		h := g.Height()
		if g.frame == nil || g.frame.Bounds() != (cell.Rect{W: w, H: h}) || chance.IntN(5) == 0 {
			g.frame = cell.New(w, h)
		}

		for range chance.IntN(8) {
			g.frame.Put(chance.IntN(w), chance.IntN(h), words[chance.IntN(len(words))], cell.Style{
				Fg: ansi.BasicColor(chance.IntN(8)),
			})
		}

		g.cursor = nil
		if chance.IntN(2) == 0 {
			g.cursor = tea.NewCursor(chance.IntN(w), chance.IntN(h))
		}

		g.show()

		if chance.IntN(4) == 0 {
			g.others(others[chance.IntN(len(others))], true)
		}

		g.holds(g.frame.Plain())
		if at := g.CursorPosition(); g.cursor != nil && (at.X != g.cursor.X || at.Y != g.cursor.Y) {
			t.Fatalf("the cursor is at %v, want %v", at, g.cursor.Position)
		}
	}
}

// Other programs can use the terminal in between. At the end it looks as before.
func TestTheTerminalIsLent(t *testing.T) {
	g := open(t, 20, 4)
	if _, err := g.Emulator.WriteString("$ roboconf"); err != nil {
		t.Fatal(err)
	}
	g.frame = cell.New(20, 4)
	g.frame.Put(0, 0, "a frame", cell.Style{})
	g.others(ansi.SetModeBracketedPaste, true)
	g.holds("a frame")

	g.others(ansi.ResetModeBracketedPaste, false)
	g.holds("$ roboconf")
	g.frame.Put(0, 1, "drawn meanwhile", cell.Style{})
	g.show()
	g.holds("$ roboconf")

	g.others(ansi.SetModeBracketedPaste, true)
	g.holds("a frame\ndrawn meanwhile")
	for range 2 {
		g.s.Leave()
		g.holds("$ roboconf")
	}
}

func TestSuspendReleasesTheTerminal(t *testing.T) {
	g := open(t, 20, 4)
	if _, err := g.Emulator.WriteString("$ roboconf"); err != nil {
		t.Fatal(err)
	}
	g.frame = cell.New(20, 4)
	g.frame.Put(0, 0, "a frame", cell.Style{})
	g.others(ansi.SetModeBracketedPaste, true)
	restored := 0
	g.s.Suspend(func() { restored++ })
	g.frame.Put(0, 1, "drawn meanwhile", cell.Style{})
	g.show()
	g.holds("$ roboconf")
	if err := g.s.Resume(nil, tea.View{}); err != nil {
		t.Fatal(err)
	}
	g.show()
	g.holds("a frame\ndrawn meanwhile")

	g.others(ansi.ResetModeBracketedPaste, false)
	if g.s.Suspend(func() { restored++ }) || restored != 1 {
		t.Errorf("the input was restored %d times, want once: not while another program has the terminal", restored)
	}
}

// Bubble Tea may set its modes after the first frame, so also after a stop that follows it at once.
func TestModesWaitForTheEndOfASuspension(t *testing.T) {
	for name, end := range map[string]func(*Screen) error{
		"resume": func(s *Screen) error { return s.Resume(nil, tea.View{}) },
		"leave": func(s *Screen) error {
			s.Leave()
			return nil
		},
	} {
		var out strings.Builder
		s := New(&out, nil, func() {})
		s.Suspend(func() {})
		if _, err := s.Write([]byte(ansi.SetModeMouseButtonEvent)); err != nil || out.Len() > 0 {
			t.Errorf("the shell gets %q, %v", out.String(), err)
		}

		if err := end(s); err != nil || out.String() != ansi.SetModeMouseButtonEvent {
			t.Errorf("%s writes %q, %v", name, out.String(), err)
		}
	}
}

// Showing the same frame again writes nothing.
func TestTheSameFrameWritesNothing(t *testing.T) {
	var out strings.Builder
	s := New(&out, nil, func() {})
	s.ObserveCapabilities(tea.ColorProfileMsg{Profile: colorprofile.ANSI})

	g := cell.New(20, 4)
	g.Put(0, 0, "a frame", cell.Style{})
	for n := range 3 {
		if err := s.Show(g, tea.NewCursor(1, 1)); err != nil {
			t.Fatal(err)
		}

		if n > 0 && out.Len() > 0 {
			t.Errorf("%q is written again", out.String())
		}

		out.Reset()
	}
}

// Frames in which a few lines change alternate with frames that scroll, between lines that stay.
func TestTypingAndScrolling(t *testing.T) {
	const w, h = 30, 16
	chance := rand.New(rand.NewPCG(2, 0))
	g := open(t, w, h)
	g.frame = cell.New(w, h)

	text := make([]string, 60)
	for i := range text {
		text[i] = strings.Repeat(string(rune('A'+i%26)), 5+i%20)
	}

	top := 20
	for range 300 {
		if chance.IntN(2) == 0 {
			top = min(max(top+chance.IntN(5)-2, 0), len(text)-h)
		} else {
			text[top+chance.IntN(h)] = strings.Repeat(string(rune('a'+chance.IntN(26))), chance.IntN(w))
		}

		shown := slices.Clone(text[top : top+h])
		shown[0] = "title"

		shown[h/2] = "border"
		g.frame.Clear()
		for y, line := range shown {
			g.frame.Put(0, y, line, cell.Style{})
		}

		g.show()
		g.holds(strings.Join(shown, "\n"))
	}
}
