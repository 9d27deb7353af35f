package tuitest

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/cell"
)

func TestRecorderFindsSharedCells(t *testing.T) {
	g := cell.New(20, 4)
	r := &Recorder{}
	g.Observe(r)

	put := func(x, y int, text string) { g.Put(x, y, text, cell.Style{}) }
	put(0, 0, "──────")
	put(1, 0, " title ") // on a border
	put(0, 1, "a list")
	g.Sub(cell.Rect{X: 5, Y: 1, W: 5, H: 1}).Put(0, 0, "footer", cell.Style{})
	put(0, 2, "below")
	g.Fill(cell.Rect{Y: 2, W: 9, H: 1}, " ", cell.Style{})
	put(0, 2, "dialog")
	put(0, 3, "日本")
	put(3, 3, "┃")
	if want := [][2]string{{"a list", "footer"}, {"日本", "┃"}}; !slices.Equal(r.Overlaps, want) {
		t.Errorf("overlaps: %q, want %q", r.Overlaps, want)
	}

	for _, text := range r.Texts {
		if text.Clipped() != (text.Text == "footer") {
			t.Errorf("%q: clipped is %v", text.Text, text.Clipped())
		}
	}
}

func TestNamedKeys(t *testing.T) {
	for text, want := range map[string]string{
		"Fix the missing requirements, then press R.":   "R",
		"Esc: close, C: copy":                           "esc|C",
		"Échap : fermer, a : ajouter":                   "esc|a",
		"Press a to see a list; appuyez sur y":          "a|y",
		"After ^K I choose mysql; ^K, then `x`":         "ctrl+k I|ctrl+k|x",
		"Press `^K`, `R`, Maj+F5, Ctrl+O or ^Espace":    "ctrl+k R|shift+f5|ctrl+o|ctrl+space",
		"[k]eep mine  3 more: PgDn":                     "k|pgdown",
		"A machine, il y a 3 h, took 40 s, then 2.5 s.": "",
	} {
		if got := strings.Join(NamedKeys(text), "|"); got != want {
			t.Errorf("%q names %q, want %q", text, got, want)
		}
	}
}
