package tui_test

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/tui/live"
)

// The size of a large lab (engineering requirement 2.3).
const (
	crowd   = 500    // number of instances
	printed = 50_000 // number of lines that recipes printed
)

// sitInCrowd opens a lab of many machines, with all instances started and a long log.
func sitInCrowd(t testing.TB) *labour {
	t.Helper()

	dir := t.TempDir()
	var text strings.Builder
	for n := range crowd / 2 {
		fmt.Fprintf(&text, "instance of VM {\n\tname: vm%d;\n\n\tinstance of Server {\n\t\tname: server;\n\t}\n}\n", n)
	}

	for name, text := range map[string]string{
		"descriptor/application.properties": "" +
			"name = Crowd\nversion = 1.0\ndsl-id = roboconf-1.0\n\ngraph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph": "" +
			"VM {\n\tinstaller: target;\n\tchildren: Server;\n}\n\nServer {\n\tinstaller: logger;\n\texports: port = 80;\n}\n",
		"instances/main.instances": text.String(),
	} {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}

		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	p := sitInLabAt(t, dir, 160, 50)
	p.Keys("f5", "l")
	p.See(fmt.Sprintf("●%d/%[1]d", crowd))

	for n := range printed {
		p.lab.Log.Add(live.Line{
			Path:   fmt.Sprintf("/vm%d/server", n%(crowd/2)),
			Source: "start",
			Text:   fmt.Sprintf("request %d was answered", n),
		})
	}

	p.hear()
	return p
}

// A large lab keeps all of its state when the window is resized repeatedly.
func TestCrowd(t *testing.T) {
	p := sitInCrowd(t)
	p.Keys("ctrl+k", "g")
	for n := range 40 {
		p.Resize(60+n*3, 15+n)
	}

	p.Resize(160, 50)
	p.See(fmt.Sprintf("request %d was answered", printed-1))
	p.Keys("home")
	p.See("request 0 was answered")
	p.Keys("/")
	p.Type("request 31415 ")
	p.Keys("enter")
	p.See("request 31415 was answered")
	p.Miss("request 31416 was answered")
}

// BenchmarkCrowd measures a frame of a large lab after a resize, a key press and new output. The memory is measured
// too.
func BenchmarkCrowd(b *testing.B) {
	p := sitInCrowd(b)
	p.Keys("ctrl+k", "g")
	for name, next := range map[string]func(n int){
		"resize": func(n int) { p.m.Update(tea.WindowSizeMsg{Width: 150 + n%2*10, Height: 45 + n%2*5}) },
		"key":    func(n int) { p.Keys([]string{"up", "down"}[n%2]) },
		"line": func(n int) {
			p.lab.Log.Add(live.Line{Path: "/vm1/server", Source: "start", Text: fmt.Sprint("another line ", n)})
			p.hear()
		},
	} {
		b.Run(name, func(b *testing.B) {
			for n := 0; b.Loop(); n++ {
				next(n)
				p.m.View()
			}

			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			b.ReportMetric(float64(m.HeapAlloc)/(1<<20), "MiB")
		})
	}
}
