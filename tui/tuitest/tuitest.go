// Package tuitest drives the terminal in tests with keys, without real time.
package tuitest

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
)

// Begin is the initial time of a driver's clock.
var Begin = time.Date(2026, time.January, 1, 9, 0, 0, 0, time.UTC)

// Terminal is the program that a driver controls.
type Terminal interface {
	tea.Model
	// Grid returns the screen that the latest call of View has drawn.
	Grid() *cell.Grid
}

// Driver controls a terminal in tests. Time only passes when the test advances it. Each call returns after all
// effects of its messages are done, so a screen is always up to date.
type Driver struct {
	t      testing.TB
	model  tea.Model
	now    time.Time
	timers []timer
	queue  []tea.Cmd
	// skipDrawing is set while the frames that a timer causes are not drawn.
	skipDrawing bool

	// Clipboard is the last copied text.
	Clipboard string
	// Raw contains direct output to the terminal, outside of the screen.
	Raw string
	// Executed holds the command lines of the programs that the terminal asked to run. The driver does not run them.
	Executed []string
	// Ended reports that the program asked to quit.
	Ended bool
}

// timer is a message that is due at a point in time.
type timer struct {
	at      time.Time
	makeMsg func(time.Time) tea.Msg
}

// New returns a driver with a terminal of w by h cells. open creates the terminal, with the clock and the timers of
// the driver: Now and After.
func New(t testing.TB, w, h int, open func(d *Driver) Terminal) *Driver {
	t.Helper()

	d := &Driver{t: t, now: Begin}
	d.model = open(d)
	d.queue = append(d.queue, d.model.Init())
	d.Settle()
	d.Resize(w, h)

	return d
}

// After starts a timer on the driver's clock. When the duration has passed, the driver calls makeMsg with the time and
// sends the result to the terminal.
func (d *Driver) After(delay time.Duration, makeMsg func(time.Time) tea.Msg) tea.Cmd {
	return func() tea.Msg {
		d.timers = append(d.timers, timer{d.now.Add(delay), makeMsg})
		return nil
	}
}

// Now returns the time on the driver's clock.
func (d *Driver) Now() time.Time { return d.now }

// Send sends messages to the terminal, and processes all effects of each one.
func (d *Driver) Send(msgs ...tea.Msg) {
	d.t.Helper()
	for _, msg := range msgs {
		d.update(msg)
		d.Settle()
	}
}

func (d *Driver) update(msg tea.Msg) {
	model, cmd := d.model.Update(msg)
	d.model = model
	if !d.skipDrawing {
		d.model.View() // as the program does after each message
	}

	d.queue = append(d.queue, cmd)
}

// maxCommands is the maximum number of commands that one message may cause; more is treated as an endless loop.
const maxCommands = 10_000

// Settle processes all pending commands, except for timers.
func (d *Driver) Settle() {
	d.t.Helper()

	for n := 0; len(d.queue) > 0; n++ {
		if n > maxCommands {
			d.t.Fatalf("more than %d commands came of one message\n%s", maxCommands, d.Screen())
		}

		cmd := d.queue[0]
		d.queue = d.queue[1:]
		if cmd != nil {
			d.handleResult(cmd())
		}
	}
}

// handleResult handles the message that a command returned. Messages for the Bubble Tea program are executed here, and
// all others go to the model.
func (d *Driver) handleResult(msg tea.Msg) {
	if msg == nil {
		return
	}

	if _, over := msg.(tea.QuitMsg); over {
		d.Ended = true
		return
	}

	v := reflect.ValueOf(msg)
	raw, past := msg.(tea.RawMsg)
	switch {
	case past:
		d.Raw += fmt.Sprint(raw.Msg)
	case v.Kind() == reflect.Slice && v.Type().Elem() == reflect.TypeFor[tea.Cmd](): // a batch, or a sequence
		for i := range v.Len() {
			d.queue = append(d.queue, v.Index(i).Interface().(tea.Cmd))
		}
	case v.Type().Name() == "execMsg":
		d.Executed = append(d.Executed, commandLineOf(v))
	case v.Type().Name() == "setClipboardMsg":
		d.Clipboard = v.String()
	default:
		d.update(msg)
	}
}

// commandLineOf returns the command line of a program that Bubble Tea is asked to run.
func commandLineOf(v reflect.Value) string {
	args := v.FieldByName("cmd").Elem().Elem().FieldByName("Cmd").Elem().FieldByName("Args")
	words := make([]string, args.Len())
	for i := range words {
		words[i] = args.Index(i).String()
	}

	return strings.Join(words, " ")
}

// Keys presses keys by their names.
func (d *Driver) Keys(names ...string) {
	d.t.Helper()
	for _, name := range names {
		d.Send(Press(name))
	}
}

// Type types a text, character by character.
func (d *Driver) Type(text string) {
	d.t.Helper()
	for _, r := range text {
		d.Send(keyPressFor(r))
	}
}

// TypeAhead types a whole text before any of its commands runs.
func (d *Driver) TypeAhead(text string) {
	d.t.Helper()
	for _, r := range text {
		d.update(keyPressFor(r))
	}
	d.Settle()
}

// Paste sends a text like a terminal with bracketed paste.
func (d *Driver) Paste(text string) {
	d.t.Helper()
	d.Send(tea.PasteMsg{Content: text})
}

// Click presses and releases the left mouse button on a cell.
func (d *Driver) Click(x, y int) {
	d.t.Helper()
	at := tea.Mouse{X: x, Y: y, Button: tea.MouseLeft}
	d.Send(tea.MouseClickMsg(at), tea.MouseReleaseMsg(at))
}

// Drag presses the left mouse button on a cell, moves the mouse to another one, and releases the button.
func (d *Driver) Drag(x, y, toX, toY int) {
	d.t.Helper()
	from := tea.Mouse{X: x, Y: y, Button: tea.MouseLeft}
	to := tea.Mouse{X: toX, Y: toY, Button: tea.MouseLeft}
	d.Send(tea.MouseClickMsg(from), tea.MouseMotionMsg(to), tea.MouseReleaseMsg(to))
}

// ClickOn clicks the first character of the first occurrence of a text on the screen.
func (d *Driver) ClickOn(text string) {
	d.t.Helper()
	x, y, ok := d.Find(text)
	if !ok {
		d.t.Fatalf("%q is not on the screen\n%s", text, d.Screen())
	}
	d.Click(x, y)
}

// Find returns the cell at which a text starts on the screen.
func (d *Driver) Find(text string) (x, y int, ok bool) {
	for y, line := range strings.Split(d.Screen(), "\n") {
		if at := strings.Index(line, text); at >= 0 {
			return cell.Width(line[:at]), y, true
		}
	}
	return 0, 0, false
}

// Wheel turns the mouse wheel over a cell by n steps down, or up if n is negative.
func (d *Driver) Wheel(x, y, n int) {
	d.t.Helper()

	button := tea.MouseWheelDown
	if n < 0 {
		button = tea.MouseWheelUp
		n = -n
	}

	for range n {
		d.Send(tea.MouseWheelMsg{X: x, Y: y, Button: button})
	}
}

// Resize changes the size of the terminal.
func (d *Driver) Resize(w, h int) {
	d.t.Helper()
	d.Send(tea.WindowSizeMsg{Width: w, Height: h})
}

// Background sends the terminal's answer to the query for its background colour.
func (d *Driver) Background(dark bool) {
	d.t.Helper()
	d.Send(backgroundColorMsg(dark))
}

// Waiting returns the number of active timers.
func (d *Driver) Waiting() int { return len(d.timers) }

// Advance advances the clock; due timers fire in order, including new ones.
func (d *Driver) Advance(by time.Duration) {
	d.t.Helper()
	end := d.now.Add(by)
	d.fireAll(end)
	d.now = end
}

// fireAll triggers all timers that are due until a point in time. With -short, it draws only every tenth frame and the
// last frame, because animations take most of the time of the tests.
func (d *Driver) fireAll(until time.Time) {
	d.t.Helper()

	for n := 1; d.fireNext(until); n++ {
		d.skipDrawing = testing.Short() && n%10 != 0
	}

	d.skipDrawing = false

	if testing.Short() {
		d.model.View()
	}
}

// fireNext triggers the next timer that is due until a point in time. It returns false if there is none.
func (d *Driver) fireNext(until time.Time) bool {
	d.t.Helper()

	next := -1
	for i, t := range d.timers {
		if !t.at.After(until) && (next < 0 || t.at.Before(d.timers[next].at)) {
			next = i
		}
	}

	if next < 0 {
		return false
	}

	t := d.timers[next]
	d.timers = append(d.timers[:next:next], d.timers[next+1:]...)
	d.now = t.at
	d.Send(t.makeMsg(t.at))

	return true
}

// MaxWait is the maximum time that Wait advances the clock.
const MaxWait = 10 * time.Minute

// Wait advances the clock, timer by timer, until a condition is true for the screen. If the test fails, what describes
// the condition.
func (d *Driver) Wait(what string, cond func(screen string) bool) {
	d.t.Helper()

	for end := d.now.Add(MaxWait); ; {
		if cond(d.Screen()) {
			return
		}
		if !d.fireNext(end) {
			d.t.Fatalf("%s: not within %v, %d timers left\n%s", what, d.now.Sub(Begin), len(d.timers), d.Screen())
		}
	}
}

// WaitRest advances the clock until no timer is left.
func (d *Driver) WaitRest() {
	d.t.Helper()
	d.fireAll(d.now.Add(MaxWait))
	if len(d.timers) > 0 {
		d.t.Fatalf("no rest within %v, %d timers left\n%s", MaxWait, len(d.timers), d.Screen())
	}
}

// Grid returns the current screen.
func (d *Driver) Grid() *cell.Grid {
	d.model.View()
	return d.model.(Terminal).Grid()
}

// Screen returns the text of the screen.
func (d *Driver) Screen() string { return d.Grid().Plain() + "\n" }

// Styles returns the styles of the screen.
func (d *Driver) Styles() string { return d.Grid().Styles() }

// Cursor returns the position of the terminal's cursor, and whether it is visible.
func (d *Driver) Cursor() (x, y int, shown bool) {
	c := d.model.View().Cursor
	if c == nil {
		return 0, 0, false
	}
	return c.X, c.Y, true
}

// See fails the test unless all of these texts are on the screen.
func (d *Driver) See(texts ...string) {
	d.t.Helper()
	screen := d.Screen()
	for _, text := range texts {
		if !strings.Contains(screen, text) {
			d.t.Fatalf("%q is not on the screen\n%s", text, screen)
		}
	}
}

// Miss fails the test if one of these texts is on the screen.
func (d *Driver) Miss(texts ...string) {
	d.t.Helper()
	screen := d.Screen()
	for _, text := range texts {
		if strings.Contains(screen, text) {
			d.t.Fatalf("%q is on the screen\n%s", text, screen)
		}
	}
}

// String returns the size of the screen, for messages of tests.
func (d *Driver) String() string {
	w, h := d.Grid().Size()
	return fmt.Sprintf("%dx%d", w, h)
}
