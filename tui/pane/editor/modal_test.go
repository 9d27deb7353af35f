package editor

import (
	"math/rand/v2"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/tui/pane"
)

// viewer opens a text with vim keys enabled.
func viewer(t testing.TB, file, text string) *driver {
	d := drive(t, 60, 12)
	d.open(file, text)
	d.send(pane.EditorSettings{Vim: true})
	return d
}

func TestVimKeys(t *testing.T) {
	d := viewer(t, "notes.txt", "one two\nthree\n")
	d.typed("wx")
	d.want("one wo\nthree\n")
	if d.p.State().String() != "NORMAL  Ln 1 Col 5  unsaved" {
		t.Errorf("state %q", d.p.State())
	}

	d.typed("2")
	if !strings.HasPrefix(d.p.State().String(), "NORMAL 2  ") {
		t.Errorf("state %q", d.p.State())
	}

	d.keys("esc")
	d.typed("u")
	d.want("one two\nthree\n")
	d.keys("ctrl+r")
	d.want("one wo\nthree\n")
	d.keys("ctrl+z")
	d.want("one two\nthree\n")
	d.typed("A, three")
	if _, at := d.draw(); !at.Bar || at.X != 4+14 {
		t.Errorf("the cursor of typing is %+v", at)
	}

	d.keys("esc", "down", "right", "right", "right", "right", "right", "right")
	if d.p.State().String() != "NORMAL  Ln 2 Col 5  unsaved" {
		t.Errorf("behind the last character: %q", d.p.State())
	}

	d.keys("tab")
	d.typed("v")
	d.keys("left", "left")
	d.typed("d")
	d.want("one two, three\nth\n")
	d.typed("yyp")
	d.want("one two, three\nth\nth\n")
	if c := last[pane.Copy](d); c.Text != "th\n" {
		t.Errorf("copied %q", c.Text)
	}
}

func TestVimSearch(t *testing.T) {
	d := viewer(t, "notes.txt", "a b\na b\na b\n")
	at := func(want string) {
		t.Helper()
		if got := d.p.State(); got.String() != "NORMAL  "+want {
			t.Errorf("%s, want %s", got, want)
		}
	}

	d.typed("/b")
	d.keys("enter")
	at("Ln 1 Col 3")
	d.typed("n")
	at("Ln 2 Col 3")
	d.typed("nN")
	at("Ln 2 Col 3")
	d.typed("gg/")
	d.keys("enter") // repeats the search
	at("Ln 1 Col 3")
	d.typed("0*")
	at("Ln 2 Col 1")
	d.typed("x")
	d.want("a b\n b\na b\n")
}

// Actions of the editor work on vim's selection, and vim commands work on the editor's selection.
func TestVimWithOtherActions(t *testing.T) {
	d := viewer(t, "notes.txt", "ip port ip\nip\n")
	d.keys("ctrl+d", "ctrl+d", "ctrl+d")
	if !strings.HasPrefix(d.p.State().String(), "VISUAL") {
		t.Errorf("state %q", d.p.State())
	}

	d.typed("cname")
	d.keys("esc")
	d.want("name port name\nname\n")
	d.keys("esc")
	d.typed("u")
	d.want("ip port ip\nip\n")

	d.send(tea.MouseClickMsg{
		X:      4 + 3,
		Y:      0,
		Button: tea.MouseLeft,
	}, tea.MouseMotionMsg{X: 4 + 7, Y: 0, Button: tea.MouseLeft}, tea.MouseReleaseMsg{})

	d.typed("d")
	d.want("ip  ip\nip\n")
}

func TestVimCommandLine(t *testing.T) {
	d := viewer(t, "notes.txt", "a\nb\n\tc")
	d.open("other.txt", "x\n")
	ask := func(line string) {
		t.Helper()
		d.typed(":")
		d.all = d.all[:len(d.all):len(d.all)]
		d.told = nil
		d.take(last[pane.Ask](d).Then(line))
		d.draw()
	}

	ask("w")
	if s := last[pane.Save](d); s.File != "other.txt" {
		t.Errorf("saved %+v", s)
	}

	d.typed("ix")
	d.keys("esc")
	ask("q")
	if d.p.File() != "notes.txt" {
		t.Errorf("shown %s", d.p.File())
	}

	ask("3")
	if d.p.State().String() != "NORMAL  Ln 3 Col 2" {
		t.Errorf("state %q", d.p.State())
	}

	ask("%s/b/x/")
	d.heard("1 replaced")
	d.want("a\nx\n\tc")
	d.typed("u")
	d.want("a\nb\n\tc")
	ask("make")
	d.heard("unknown command make")
	ask("e graph/main.graph")
	if o := last[pane.Open](d); o.File != "graph/main.graph" {
		t.Errorf("opened %+v", o)
	}

	ask("wq")
	if a := last[pane.Act](d); a.ID != "app.save-quit" {
		t.Errorf("the last text is left by %+v", a)
	}
}

func TestVimReadOnly(t *testing.T) {
	d := drive(t, 60, 8)
	d.p.applySettings(pane.EditorSettings{Vim: true})
	d.send(pane.Show{File: "a.txt", Text: "one two\n", ReadOnly: "it is not in UTF-8"})
	d.typed("x")
	d.heard("not in UTF-8")
	d.typed("ix")
	if d.text() != "one two\n" {
		t.Errorf("changed: %q", d.text())
	}
}

// hit are the keys that the fuzz test presses: for texts, lists and vim.
var hit = strings.Fields(`up down left right home end pgup pgdown enter esc tab shift+tab backspace delete space
ctrl+d ctrl+z ctrl+y ctrl+r ctrl+x ctrl+v ctrl+a ctrl+/ ctrl+f f3 shift+up shift+down shift+left shift+right ctrl+right ctrl+home ctrl+end
a b c d e f g h i j k l n o p r s t u v w x y z A B C D E F G I J N O P S T U V W X Y 0 2 3 $ ^ % . ; , / { } ( " ~ < > é 日`)

// hammer presses the keys that the bytes select. It checks that nothing panics, that cursors stay inside the text,
// and that undo restores the original text.
func hammer(t *testing.T, deeds []byte) {
	const was = "A {\n\texports: ip = \"x y\", port; # a long line that is wrapped, 日本 é\n}\n\nB (a, b) {\r\n}\nlast"

	if len(deeds) == 0 {
		return
	}

	d := drive(t, 30, 9)
	d.open("notes.txt", was)
	d.send(pane.EditorSettings{Wrap: deeds[0]&1 != 0, Vim: deeds[0]&2 != 0})

	for _, b := range deeds[1:] {
		switch n := int(b); {
		case n < len(hit):
			d.send(press(hit[n]))
		case n < 150:
			d.p.withTab(func(t *tab) { t.buf.AddBelow() })
			d.send(nil)
		case n < 200:
			d.send(tea.MouseClickMsg{X: n % 30, Y: n % 9, Button: tea.MouseLeft})
		case n < 220:
			d.send(tea.MouseMotionMsg{X: n % 30, Y: n % 11, Button: tea.MouseLeft}, tea.MouseReleaseMsg{})
		case n < 230:
			d.w = 12 + n%10*4
			d.h = 3 + n%7
		default:
			d.send(pane.EditorSettings{Wrap: n&1 != 0, Vim: n&2 != 0})
		}

		if len(d.text()) > 1<<16 {
			break // stop before the text doubles too often
		}

		for _, c := range d.p.currentTab().buf.Cursors() {
			if s := c.Span(); s.Start < 0 || s.End > len(d.text()) {
				t.Fatalf("a cursor at %v of %d bytes", s, len(d.text()))
			}
		}
	}

	if d.texts["notes.txt"] != d.text() {
		t.Errorf("the root was told %q, the text is %q", d.texts["notes.txt"], d.text())
	}

	for d.p.currentTab().buf.Undo() {
	}

	if d.text() != was {
		t.Errorf("undone: %q", d.text())
	}
}

func FuzzHammer(f *testing.F) {
	for _, seed := range []string{"", "\x00abc", "\x03\x2f\x30\x31", "\x02\x3f\x3f\x20"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, deeds []byte) { hammer(t, deeds[:min(len(deeds), 80)]) })
}

// FuzzHammer with a fixed set of inputs.
func TestHammer(t *testing.T) {
	for seed := range uint64(24) {
		chance := rand.New(rand.NewPCG(seed, 0))
		deeds := []byte{byte(seed)}
		for range 250 {
			b := byte(chance.IntN(256))
			if chance.IntN(4) > 0 {
				b = byte(chance.IntN(len(hit)))
			}
			deeds = append(deeds, b)
		}

		hammer(t, deeds)
	}
}
