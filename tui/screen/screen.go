// Package screen writes frames to a terminal as soon as they are drawn.
//
// Bubble Tea draws at a fixed rate, which delays keys and wakes up an idle terminal. Here it only handles the terminal
// modes, the input and the shutdown. Frames are written directly.
package screen

import (
	"bytes"
	"errors"
	"io"
	"sync"

	tea "charm.land/bubbletea/v2"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/term"

	"github.com/roboconf/workbench/internal/cell"
)

// Screen is a terminal that Bubble Tea writes to and that shows frames. Both can happen concurrently.
type Screen struct {
	out   io.Writer
	again func()

	mu    sync.Mutex
	ink   bytes.Buffer // the output of the renderer
	pen   *uv.TerminalRenderer
	last  *cell.Grid // the frame that the terminal shows
	hued  bool       // the colour profile of the terminal is known
	lent  bool       // another program, such as a shell, uses the terminal
	torn  bool       // other output was written, so the content of the terminal is unknown
	whole bool       // the terminal supports synchronized output, so it shows a frame only when it is complete
	point point

	suspended bool     // between Suspend and Resume
	held      [][]byte // what Bubble Tea wrote during the suspension
}

// cursorStyle is 0 for a hidden cursor, and otherwise the number by which terminals identify the style.
type point int

// Over returns a screen that writes to the terminal out. env is the environment of the program. requestRedraw is called
// on its own goroutine when the frame must be drawn again.
func Over(out io.Writer, env []string, again func()) *Screen {
	s := &Screen{out: out, again: again, last: cell.New(0, 0)}
	s.pen = uv.NewTerminalRenderer(&s.ink, env)
	return s
}

// Output returns the writer for Bubble Tea. It is a terminal file if the output of the screen is one.
func (s *Screen) Output() io.Writer {
	if f, ok := s.out.(term.File); ok {
		return file{f, s}
	}
	return s
}

// screenFile is a terminal file whose writes go through a Screen.
type file struct {
	term.File
	to *Screen
}

// Write passes p to the Screen.
func (f file) Write(p []byte) (int, error) { return f.to.Write(p) }

// Write forwards the output of Bubble Tea, which contains modes and queries, but no frames. Bubble Tea enables
// bracketed paste when it takes the terminal and disables it when it releases it; the alternate screen follows this.
func (s *Screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.suspended { // the shell would get these modes
		s.held = append(s.held, bytes.Clone(p))
		return len(p), nil
	}

	return s.forward(p)
}

// forwardHeld ends the suspension, and writes the output that was held back.
func (s *Screen) forwardHeld() error {
	held := s.held
	s.suspended = false
	s.held = nil

	for _, p := range held {
		if _, err := s.forward(p); err != nil {
			return err
		}
	}

	return nil
}

// forward writes the output of Bubble Tea to the terminal. It enters or leaves the alternate screen if the output
// switches bracketed paste, and requests a redraw while it owns the terminal. The caller must hold s.mu.
func (s *Screen) forward(p []byte) (int, error) {
	if bytes.Contains(p, []byte(ansi.SetModeBracketedPaste)) {
		s.lent = false
		if err := s.enter(); err != nil {
			return 0, err
		}
	}

	n, err := s.out.Write(p)

	if bytes.Contains(p, []byte(ansi.ResetModeBracketedPaste)) {
		return n, s.leave(err)
	}

	if !s.lent {
		s.torn = true
		go s.again()
	}

	return n, err
}

// enter switches to the alternate screen.
func (s *Screen) enter() error {
	if s.pen.Fullscreen() {
		return nil
	}
	s.pen.EnterAltScreen()
	return s.flush()
}

// leaveAltScreen marks the terminal as released and switches back to the normal screen. If err is not nil, it writes
// nothing and returns err.
func (s *Screen) leave(err error) error {
	s.lent = true

	if err != nil || !s.pen.Fullscreen() {
		return err
	}

	s.pen.ExitAltScreen()
	_, _ = s.pen.WriteString(ansi.SetCursorStyle(0)) // the user's default cursor; writing to a buffer cannot fail
	return s.flush()
}

func (s *Screen) flush() error {
	if err := s.pen.Flush(); err != nil {
		return err
	}
	_, err := s.ink.WriteTo(s.out)
	return err
}

// Leave restores the terminal, unless this was already done. It does nothing if the terminal was closed.
func (s *Screen) Leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.leave(s.forwardHeld())
}

// Suspend releases the terminal before the process stops, and shows no frame until Resume. restore must restore the
// input modes. If another program has the terminal, Suspend does nothing and returns false.
func (s *Screen) Suspend(restore func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.lent {
		return false
	}

	if s.pen.Fullscreen() && !s.suspended {
		// It fails if the terminal was closed. The modes of the Kitty keyboard belong to the alternate screen.
		_, _ = io.WriteString(s.out, ansi.ResetModifyOtherKeys+ansi.ResetModeBracketedPaste+ansi.ResetModeFocusEvent+
			ansi.ResetModeMouseButtonEvent+ansi.ResetModeMouseExtSgr+ansi.ResetStyle+
			ansi.ResetModeAltScreenSaveCursor+ansi.SetCursorStyle(0)+ansi.SetModeTextCursorEnable)
	}

	s.suspended = true
	restore()
	return true
}

// Resume sets the modes of a view again after the process was stopped, and invalidates the screen.
//
// Program.RestoreTerminal of Bubble Tea 2.0.9 cannot do this: right after ReleaseTerminal, the goroutine of the old
// renderer may stop the ticker of the new one, which then writes nothing.
func (s *Screen) Resume(in io.Reader, v tea.View) error {
	if f, ok := in.(term.File); ok && term.IsTerminal(f.Fd()) {
		if _, err := term.MakeRaw(f.Fd()); err != nil { // Bubble Tea has the state that is restored at the end
			return err
		}
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.lent || !s.pen.Fullscreen() { // Bubble Tea sets the modes
		return s.forwardHeld()
	}

	modes := ansi.SetModeAltScreenSaveCursor + ansi.SetModeBracketedPaste + ansi.SetModifyOtherKeys2
	if v.MouseMode == tea.MouseModeCellMotion {
		modes += ansi.SetModeMouseButtonEvent + ansi.SetModeMouseExtSgr
	}

	if v.ReportFocus {
		modes += ansi.SetModeFocusEvent
	}

	s.torn = true
	_, err := io.WriteString(s.out, modes)
	return errors.Join(err, s.forwardHeld())
}

// Invalidate makes the next frame replace everything on the terminal.
func (s *Screen) Invalidate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.torn = true
}

// Hear records the capabilities of the terminal that a message reports, such as its colour profile.
func (s *Screen) Hear(msg tea.Msg) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch msg := msg.(type) {
	case tea.ColorProfileMsg:
		s.pen.SetColorProfile(msg.Profile)
		s.hued = true
		s.torn = true
	case tea.ModeReportMsg:
		switch {
		case msg.Mode == ansi.ModeSynchronizedOutput && msg.Value == ansi.ModeReset:
			s.whole = true
		case msg.Mode == ansi.ModeUnicodeCore && msg.Value == ansi.ModeReset: // Bubble Tea then enables it
			s.pen.SetGraphemeWidth(true)
		}
	}
}

// Show draws a frame with as few bytes as possible. A nil cursor is hidden.
func (s *Screen) Show(g *cell.Grid, cursor *tea.Cursor) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	w, h := g.Size()
	if s.lent || s.suspended || !s.hued || w == 0 || h == 0 {
		return nil
	}

	if err := s.enter(); err != nil {
		return err
	}

	s.render(g)
	now := point(0)
	if cursor != nil {
		s.pen.MoveTo(cursor.X, cursor.Y)
		now = pointOf(cursor)
	}

	if err := s.pen.Flush(); err != nil {
		return err
	}

	text := s.wrap(now)
	s.ink.Reset()
	s.torn = false
	s.point = now

	if len(text) == 0 {
		return nil
	}

	_, err := s.out.Write(text)
	return err
}

// maxLinesWithoutScroll is the maximum number of changed lines that are simply rewritten. More changed lines may be the
// result of scrolling.
const few = 4

// render passes a frame to the renderer. The renderer measures the width of each cell that it receives, so it only
// receives the changed lines, unless it may be able to scroll the other lines.
func (s *Screen) render(g *cell.Grid) {
	resized := g.Bounds() != s.last.Bounds()
	if resized {
		s.last = cell.New(g.Size())
	}

	changed := s.last.CopyFrom(g)

	if resized || s.torn {
		s.pen.Resize(g.Size())
		s.pen.Erase()
	}

	if resized || s.torn || len(changed) > few {
		changed = nil
	}

	s.pen.SetScrollOptim(changed == nil)
	s.pen.Render(g.Buffer(changed))
}

// frameBytes returns the rendered frame with the sequences that hide the cursor while it is drawn and, if possible,
// synchronize the output. It returns nil if nothing has changed.
func (s *Screen) wrap(now point) []byte {
	if s.ink.Len() == 0 && now == s.point && !s.torn {
		return nil
	}

	var b bytes.Buffer
	if s.whole {
		b.WriteString(ansi.SetModeSynchronizedOutput)
	}

	if s.point != 0 || s.torn {
		b.WriteString(ansi.ResetModeTextCursorEnable)
	}

	b.Write(s.ink.Bytes())

	if now != 0 {
		if now != s.point || s.torn {
			b.WriteString(ansi.SetCursorStyle(int(now)))
		}
		b.WriteString(ansi.SetModeTextCursorEnable)
	}

	if s.whole {
		b.WriteString(ansi.ResetModeSynchronizedOutput)
	}

	return b.Bytes()
}

// cursorStyleOf returns the style of a cursor. For each shape, the blinking style precedes the steady style.
func pointOf(c *tea.Cursor) point {
	if c.Blink {
		return point(c.Shape)*2 + 1
	}
	return point(c.Shape)*2 + 2
}
