package tui_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/tuitest"
)

// Engineering requirement 2.3: at most 3 ms for a frame, at most 8 ms from a key press to the output.

// large returns a program with 200 by 60 cells and a simulation in progress.
func large(b *testing.B, env ...string) *driver {
	p := sit(b, "lamp", 200, 60, env...)
	p.Keys("f5")
	p.Advance(2 * time.Second)
	return p
}

// BenchmarkFrame measures a complete frame while all panes change.
func BenchmarkFrame(b *testing.B) {
	for _, lang := range []string{"LANG=en_GB.UTF-8", inFrench} {
		b.Run(lang, func(b *testing.B) {
			p := large(b, lang)
			for b.Loop() {
				p.m.Update(tea.FocusMsg{})
				p.m.Update(tea.WindowSizeMsg{Width: 200, Height: 60})
				p.m.View()
			}
		})
	}
}

// BenchmarkFrameAgain measures a frame without changes, which is cached.
func BenchmarkFrameAgain(b *testing.B) {
	p := large(b)
	for b.Loop() {
		p.m.View()
	}
}

// BenchmarkKeyInList measures the time from a key press in a list to the frame.
func BenchmarkKeyInList(b *testing.B) {
	p := large(b)
	keys := []tea.KeyPressMsg{tuitest.Press("down"), tuitest.Press("up")}
	for i := 0; b.Loop(); i++ {
		p.m.Update(keys[i%2])
		p.m.View()
	}
}

// BenchmarkKeyInText measures the time from a typed letter to the frame with the problems of the new text.
func BenchmarkKeyInText(b *testing.B) {
	p := sit(b, "lamp", 200, 60)
	p.goTo(mainGraph, "# The way in.")

	keys := []tea.KeyPressMsg{tuitest.Press("x"), tuitest.Press("backspace")}
	for i := 0; b.Loop(); i++ {
		p.m.Update(keys[i%2])
		p.m.View()
	}
}

// BenchmarkBeat measures one step of a simulation with its frame.
func BenchmarkBeat(b *testing.B) {
	p := large(b)
	for b.Loop() {
		if p.Waiting() == 0 { // the run is idle: start another one
			b.StopTimer()
			p.Keys("shift+f5", "f5")
			b.StartTimer()
		}
		p.Advance(33 * time.Millisecond)
	}
}

// BenchmarkFirstFrame measures the time from opening a folder to the first frame, at most 30 ms.
func BenchmarkFirstFrame(b *testing.B) {
	dir := sit(b, "lamp", 80, 24).dir
	for b.Loop() {
		ws, err := workspace.Open(dir)
		if err != nil {
			b.Fatal(err)
		}
		m := tui.New(tui.Config{Workspace: ws, Getenv: getenv()})
		m.Update(tea.WindowSizeMsg{Width: 200, Height: 60})
		m.View()
	}
}

// BenchmarkKeyInList10000Lines measures the time from a typed letter to the frame with the updated completion list,
// in a file of 10,000 lines of a large application.
func BenchmarkKeyInList10000Lines(b *testing.B) { benchmarkList(b, 10_000) }

// BenchmarkKeyInList100000Lines does the same with 100,000 lines.
func BenchmarkKeyInList100000Lines(b *testing.B) { benchmarkList(b, 100_000) }

func benchmarkList(b *testing.B, lines int) {
	components := 100
	for strings.Count(gen.Graph(components), "\n") < lines {
		components += components / 2
	}

	dir := b.TempDir()
	files := gen.WithRecipes(gen.Application(components, components))
	for name := range files {
		if strings.HasPrefix(name, "graph/part") {
			delete(files, name)
		}
	}

	files[mainGraph] = gen.Graph(components)
	for name, text := range files {
		path := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			b.Fatal(err)
		}

		if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
			b.Fatal(err)
		}
	}

	p := sitAt(b, dir, 160, 50)
	p.Keys("ctrl+end", "enter")
	p.Paste("Mine {\n\tinstaller: script;\n\timports: \n}\n")
	p.Keys("up", "up", "end")
	p.Type("Soft")

	if !strings.Contains(p.Screen(), "import all") {
		b.Fatalf("the list is not open\n%s", p.Screen())
	}

	keys := []tea.KeyPressMsg{tuitest.Press("w"), tuitest.Press("backspace")}
	for i := 0; b.Loop(); i++ {
		p.m.Update(keys[i%2])
		p.m.View()
	}
}

// BenchmarkFirstFrameOfManyMachines opens 400 machines without any connection, which do not fit the diagram.
func BenchmarkFirstFrameOfManyMachines(b *testing.B) {
	p := sit(b, "hello", 80, 24)
	graph := p.read(mainGraph)
	machines := ""
	for n := range 400 {
		graph += fmt.Sprintf("Kind%d {\n\textends: VM;\n}\n", n)
		machines += fmt.Sprintf("instance of Kind%d {\n\tname: machine%[1]d;\n}\n", n)
	}

	p.write(mainGraph, graph)
	p.write("instances/model.instances", machines)

	for b.Loop() {
		ws, err := workspace.Open(p.dir)
		if err != nil {
			b.Fatal(err)
		}

		m := tui.New(tui.Config{Workspace: ws, Getenv: getenv()})
		m.Update(tea.WindowSizeMsg{Width: 120, Height: 40})
		m.View()
	}
}
