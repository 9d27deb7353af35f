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
	out           io.Writer
	requestRedraw func()

	mu              sync.Mutex
	rendered        bytes.Buffer // the output of the renderer
	renderer        *uv.TerminalRenderer
	shownFrame      *cell.Grid // the frame that the terminal shows
	hasColorProfile bool       // the colour profile of the terminal is known
	released        bool       // another program, such as a shell, uses the terminal
	invalidated     bool       // other output was written, so the content of the terminal is unknown
	hasSyncOutput   bool       // the terminal supports synchronized output, which shows only complete frames
	cursorStyle     cursorStyle

	suspended  bool     // between Suspend and Resume
	heldOutput [][]byte // what Bubble Tea wrote during the suspension
}

// cursorStyle is 0 for a hidden cursor, and otherwise the number by which terminals identify the style.
type cursorStyle int

// New returns a screen that writes to the terminal out. env is the environment of the program. requestRedraw is called
// on its own goroutine when the frame must be drawn again.
func New(out io.Writer, env []string, requestRedraw func()) *Screen {
	s := &Screen{out: out, requestRedraw: requestRedraw, shownFrame: cell.New(0, 0)}
	s.renderer = uv.NewTerminalRenderer(&s.rendered, env)
	return s
}

// Output returns the writer for Bubble Tea. It is a terminal file if the output of the screen is one.
func (s *Screen) Output() io.Writer {
	if f, ok := s.out.(term.File); ok {
		return screenFile{f, s}
	}
	return s
}

// screenFile is a terminal file whose writes go through a Screen.
type screenFile struct {
	term.File
	screen *Screen
}

// Write passes p to the Screen.
func (f screenFile) Write(p []byte) (int, error) { return f.screen.Write(p) }

// Write forwards the output of Bubble Tea, which contains modes and queries, but no frames. Bubble Tea enables
// bracketed paste when it takes the terminal and disables it when it releases it; the alternate screen follows this.
func (s *Screen) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.suspended { // the shell would get these modes
		s.heldOutput = append(s.heldOutput, bytes.Clone(p))
		return len(p), nil
	}

	return s.forward(p)
}

// forwardHeld ends the suspension, and writes the output that was held back.
func (s *Screen) forwardHeld() error {
	held := s.heldOutput
	s.suspended = false
	s.heldOutput = nil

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
		s.released = false
		if err := s.enterAltScreen(); err != nil {
			return 0, err
		}
	}

	n, err := s.out.Write(p)

	if bytes.Contains(p, []byte(ansi.ResetModeBracketedPaste)) {
		return n, s.leaveAltScreen(err)
	}

	if !s.released {
		s.invalidated = true
		go s.requestRedraw()
	}

	return n, err
}

// enterAltScreen switches to the alternate screen.
func (s *Screen) enterAltScreen() error {
	if s.renderer.Fullscreen() {
		return nil
	}
	s.renderer.EnterAltScreen()
	return s.flush()
}

// leaveAltScreen marks the terminal as released and switches back to the normal screen. If err is not nil, it writes
// nothing and returns err.
func (s *Screen) leaveAltScreen(err error) error {
	s.released = true

	if err != nil || !s.renderer.Fullscreen() {
		return err
	}

	s.renderer.ExitAltScreen()
	// The last frame may have hidden the cursor or changed its style. Writing to a buffer cannot fail.
	_, _ = s.renderer.WriteString(ansi.SetCursorStyle(0) + ansi.SetModeTextCursorEnable)
	return s.flush()
}

func (s *Screen) flush() error {
	if err := s.renderer.Flush(); err != nil {
		return err
	}
	_, err := s.rendered.WriteTo(s.out)
	return err
}

// Leave restores the terminal, unless this was already done. It does nothing if the terminal was closed.
func (s *Screen) Leave() {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.leaveAltScreen(s.forwardHeld())
}

// Suspend releases the terminal before the process stops, and shows no frame until Resume. restore must restore the
// input modes. If another program has the terminal, Suspend does nothing and returns false.
func (s *Screen) Suspend(restore func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.released {
		return false
	}

	if s.renderer.Fullscreen() && !s.suspended {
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

	if s.released || !s.renderer.Fullscreen() { // Bubble Tea sets the modes
		return s.forwardHeld()
	}

	modes := ansi.SetModeAltScreenSaveCursor + ansi.SetModeBracketedPaste + ansi.SetModifyOtherKeys2
	if v.MouseMode == tea.MouseModeCellMotion {
		modes += ansi.SetModeMouseButtonEvent + ansi.SetModeMouseExtSgr
	}

	if v.ReportFocus {
		modes += ansi.SetModeFocusEvent
	}

	s.invalidated = true
	_, err := io.WriteString(s.out, modes)
	return errors.Join(err, s.forwardHeld())
}

// Invalidate makes the next frame replace everything on the terminal.
func (s *Screen) Invalidate() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.invalidated = true
}

// ObserveCapabilities records the capabilities of the terminal that a message reports, such as its colour profile.
func (s *Screen) ObserveCapabilities(msg tea.Msg) {
	s.mu.Lock()
	defer s.mu.Unlock()

	switch msg := msg.(type) {
	case tea.ColorProfileMsg:
		s.renderer.SetColorProfile(msg.Profile)
		s.hasColorProfile = true
		s.invalidated = true
	case tea.ModeReportMsg:
		switch {
		case msg.Mode == ansi.ModeSynchronizedOutput && msg.Value == ansi.ModeReset:
			s.hasSyncOutput = true
		case msg.Mode == ansi.ModeUnicodeCore && msg.Value == ansi.ModeReset: // Bubble Tea then enables it
			s.renderer.SetGraphemeWidth(true)
		}
	}
}

// Show draws a frame with as few bytes as possible. A nil cursor is hidden.
func (s *Screen) Show(g *cell.Grid, cursor *tea.Cursor) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	w, h := g.Size()
	if s.released || s.suspended || !s.hasColorProfile || w == 0 || h == 0 {
		return nil
	}

	if err := s.enterAltScreen(); err != nil {
		return err
	}

	s.render(g)
	style := cursorStyle(0)
	if cursor != nil {
		s.renderer.MoveTo(cursor.X, cursor.Y)
		style = cursorStyleOf(cursor)
	}

	if err := s.renderer.Flush(); err != nil {
		return err
	}

	text := s.frameBytes(style)
	s.rendered.Reset()
	s.invalidated = false
	s.cursorStyle = style

	if len(text) == 0 {
		return nil
	}

	_, err := s.out.Write(text)
	return err
}

// maxLinesWithoutScroll is the maximum number of changed lines that are simply rewritten. More changed lines may be the
// result of scrolling.
const maxLinesWithoutScroll = 4

// render passes a frame to the renderer. The renderer measures the width of each cell that it receives, so it only
// receives the changed lines, unless it may be able to scroll the other lines.
func (s *Screen) render(g *cell.Grid) {
	resized := g.Bounds() != s.shownFrame.Bounds()
	if resized {
		s.shownFrame = cell.New(g.Size())
	}

	changed := s.shownFrame.CopyFrom(g)

	if resized || s.invalidated {
		s.renderer.Resize(g.Size())
		s.renderer.Erase()
	}

	if resized || s.invalidated || len(changed) > maxLinesWithoutScroll {
		changed = nil
	}

	s.renderer.SetScrollOptim(changed == nil)
	s.renderer.Render(g.Buffer(changed))
}

// frameBytes returns the rendered frame with the sequences that hide the cursor while it is drawn and, if possible,
// synchronize the output. It returns nil if nothing has changed.
func (s *Screen) frameBytes(cursor cursorStyle) []byte {
	if s.rendered.Len() == 0 && cursor == s.cursorStyle && !s.invalidated {
		return nil
	}

	var b bytes.Buffer
	if s.hasSyncOutput {
		b.WriteString(ansi.SetModeSynchronizedOutput)
	}

	if s.cursorStyle != 0 || s.invalidated {
		b.WriteString(ansi.ResetModeTextCursorEnable)
	}

	b.Write(s.rendered.Bytes())

	if cursor != 0 {
		if cursor != s.cursorStyle || s.invalidated {
			b.WriteString(ansi.SetCursorStyle(int(cursor)))
		}
		b.WriteString(ansi.SetModeTextCursorEnable)
	}

	if s.hasSyncOutput {
		b.WriteString(ansi.ResetModeSynchronizedOutput)
	}

	return b.Bytes()
}

// cursorStyleOf returns the style of a cursor. For each shape, the blinking style precedes the steady style.
func cursorStyleOf(c *tea.Cursor) cursorStyle {
	if c.Blink {
		return cursorStyle(c.Shape)*2 + 1
	}
	return cursorStyle(c.Shape)*2 + 2
}
