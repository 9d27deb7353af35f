package tui

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/colorprofile"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/model/source"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/screen"
)

// BenchmarkKeyToBytes measures the time from a letter typed in a comment to the bytes for a terminal of 120 by 40, in
// applications with a number of components.
func BenchmarkKeyToBytes(b *testing.B) {
	for _, n := range []int{100, 1000, 10000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			s := staged(b, gen.WithRecipes(gen.Application(n, n*9/10)))
			s.dispatch(pane.Open{File: "graph/part0.graph", Span: source.Span{Start: 5, End: 5}})
			keys := []tea.KeyPressMsg{{Code: 'x', Text: "x"}, {Code: tea.KeyBackspace}}
			s.Update(keys[0])

			if len(s.files.unsavedFiles()) != 1 {
				b.Fatal("the key changes no text")
			}

			b.ReportAllocs()

			for i := 1; b.Loop(); i++ {
				s.Update(keys[i%2])
				s.View()
			}

			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			b.ReportMetric(float64(m.HeapAlloc)/(1<<20), "MiB")
			runtime.KeepAlive(s)
		})
	}
}

// staged returns a terminal that shows an application.
func staged(b *testing.B, files map[string]string) *screenModel {
	dir := b.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
			b.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
			b.Fatal(err)
		}
	}

	ws, err := workspace.Open(dir)
	if err != nil {
		b.Fatal(err)
	}

	s := &screenModel{
		Model:  New(Config{Workspace: ws}),
		screen: screen.New(io.Discard, []string{"TERM=xterm-256color"}, func() {}),
	}

	s.Update(tea.ColorProfileMsg{Profile: colorprofile.TrueColor})
	s.Update(tea.WindowSizeMsg{Width: 120, Height: 40})
	s.View()

	return s
}
