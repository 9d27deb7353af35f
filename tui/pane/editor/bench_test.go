package editor

import (
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

// document returns a text of n lines.
func document(n int) string {
	var b strings.Builder
	for i := range n / 5 {
		b.WriteString("Component" + string(rune('a'+i%26)) +
			" {\n\tinstaller: script; # how\n\texports: ip, port = 8080;\n}\n\n")
	}
	return b.String()
}

func BenchmarkDraw(b *testing.B) {
	d := drive(b, 200, 60)
	d.open(graph, document(10_000))

	g := cell.New(200, 60)
	var at pane.Point
	fr := pane.Frame{Theme: theme.Dark(), Focused: true, Cursor: &at}
	d.send(pane.Show{File: graph, Span: source.Span{Start: 100_000, End: 100_000}})
	b.ReportAllocs()

	for b.Loop() {
		d.p.Draw(g, fr)
	}
}

// benchmarkKey measures the time from a key press to the drawn frame, as far as the pane and its parser take part.
func benchmarkKey(b *testing.B, lines int) {
	d := drive(b, 200, 60)
	d.open(graph, document(lines))
	d.send(pane.Show{File: graph, Span: source.Span{Start: 100_000, End: 100_000}})
	g := cell.New(200, 60)
	var at pane.Point
	fr := pane.Frame{Theme: theme.Dark(), Focused: true, Cursor: &at}

	keys := []tea.KeyPressMsg{press("x"), press("backspace")}
	b.ReportAllocs()
	for n := 0; b.Loop(); n++ {
		d.p.Update(keys[n%2])
		d.p.Draw(g, fr)
	}
}

func BenchmarkKeyToFrame10000Lines(b *testing.B)  { benchmarkKey(b, 10_000) }
func BenchmarkKeyToFrame100000Lines(b *testing.B) { benchmarkKey(b, 100_000) }

// Scripts are highlighted from the beginning after each change.
func BenchmarkKeyToFrameScript(b *testing.B) {
	d := drive(b, 200, 60)
	d.open("start.sh",
		strings.Repeat("export PORT=${PORT:-8080} # usual\nif [ \"$1\" = \"$HOST\" ]; then\n\techo 'no'\nfi\n", 2500))

	g := cell.New(200, 60)
	fr := pane.Frame{Theme: theme.Dark(), Focused: true}
	keys := []tea.KeyPressMsg{press("x"), press("backspace")}
	for n := 0; b.Loop(); n++ {
		d.p.Update(keys[n%2])
		d.p.Draw(g, fr)
	}
}

// Each line is wrapped over several rows.
func BenchmarkKeyToFrameWrapped(b *testing.B) {
	d := drive(b, 60, 60)
	d.p.Update(pane.EditorSettings{Wrap: true})
	d.open("notes.txt", strings.Repeat(strings.Repeat("a line of a long text, ", 20)+"\n", 10_000))
	d.send(pane.Show{File: "notes.txt", Span: source.Span{Start: 2_000_000, End: 2_000_000}})
	g := cell.New(60, 60)
	fr := pane.Frame{Theme: theme.Dark(), Focused: true}

	keys := []tea.KeyPressMsg{press("x"), press("down"), press("backspace"), press("up")}
	b.ReportAllocs()
	for n := 0; b.Loop(); n++ {
		d.p.Update(keys[n%4])
		d.p.Draw(g, fr)
	}
}
