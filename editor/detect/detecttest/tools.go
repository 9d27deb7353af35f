package detecttest

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/roboconf/workbench/editor/detect"
	"github.com/roboconf/workbench/internal/testing/golden"
)

var notInFileName = regexp.MustCompile(`[^a-z0-9]+`)

// RunTools describes the example testdata/tools/NAME.txtar of each entry in a language's table of tools, and compares the
// results with testdata/tools.golden. Each example must depend on its entry, and a model of an earlier version must not
// gain a process from a newer entry.
func RunTools(t *testing.T, l detect.Language) {
	var all strings.Builder
	for n, tool := range l.Tools {
		example := Example(t, ".", tool)
		describe := func(c detect.Choices) string { return Processes([]detect.Language{l}, example, c) }
		with := describe(detect.Choices{})
		earlier := describe(detect.Choices{EarlierModel: true})
		fmt.Fprintf(&all, "== %s\n%s\n", tool.Name, with)

		l.Tools[n].Libraries = "no-such-library"
		earlierWithout := describe(detect.Choices{EarlierModel: true})
		if describe(detect.Choices{}) == with && earlierWithout == earlier {
			t.Errorf("the example of %s gives the same result without that entry:\n%s", tool.Name, with)
		}
		if processLines(earlierWithout) != processLines(earlier) && !tool.Original {
			t.Errorf("%s changes the model of an earlier version:\n%s", tool.Name, earlier)
		}

		l.Tools[n] = tool
	}

	golden.Equal(t, "tools.golden", []byte(all.String()))
}

// Example returns the example of an entry in the txtar format. dir is the folder of its language's package.
func Example(t *testing.T, dir string, tool detect.Tool) string {
	name := notInFileName.ReplaceAllString(strings.ToLower(tool.Name), "-")
	example, err := os.ReadFile(dir + "/testdata/tools/" + name + ".txtar")
	if err != nil {
		t.Fatalf("the entry %s has no example: %v", tool.Name, err)
	}

	return string(example)
}

// processLines returns a result of Processes without its findings.
func processLines(result string) string {
	lines, _, _ := strings.Cut(result, "! ")
	return lines
}

// Processes describes a project in the txtar format, which may have its own Dockerfile. It returns one line for each
// process, service, variable and volume, followed by the findings, which begin with "! ".
func Processes(languages []detect.Language, archive string, c detect.Choices) string {
	fsys := fstest.MapFS{}
	for _, f := range txtar.Parse([]byte(archive)).Files {
		fsys[f.Name] = &fstest.MapFile{Data: f.Data}
	}

	p := detect.NewProject(fsys, slices.Sorted(maps.Keys(fsys)), c)
	if p.Has("Dockerfile") {
		d := detect.Services(languages, p)
		d.ApplyOwnImage(p, p.Text("Dockerfile"))
		return formatProcesses(p, d)
	}

	d, err := detect.Describe(languages, p)
	if err != nil {
		return fmt.Sprintln("error:", err)
	}

	return formatProcesses(p, d)
}

func formatProcesses(p *detect.Project, d *detect.Description) string {
	var b strings.Builder
	line := func(applies bool, format string, args ...any) {
		if applies {
			fmt.Fprintf(&b, format+"\n", args...)
		}
	}

	line(d.Release != "", "release: %s", d.Release)
	line(d.Start != "" && !d.Worker, "web: %s", d.Start)
	line(d.Start != "" && d.Worker, "worker: %s", d.Start)
	line(d.KeepsWeb, "web: the image's command")
	for _, w := range d.Workers {
		line(true, "%s: %s", w.Name, w.Command)
		line(w.IsScheduler(), "  at most one")
		line(w.Port != 0, "  on port %d", w.Port)
	}
	line(d.SkipsEntrypoint, "without the entry point")

	for _, n := range d.Needs {
		line(true, "%s gives %s", n.Service, strings.Join(slices.Sorted(maps.Keys(d.Bindings(p, n.Service))), " "))
		line(n.Local != nil, "  on localhost")
		line(n.Schema != "", "  loads %s", n.Schema)
	}

	for _, name := range slices.Sorted(maps.Keys(d.Env)) {
		line(true, "%s=%s", name, d.Env[name])
	}
	for _, v := range d.Volumes() {
		line(true, "volume %s", v.Dir)
	}

	d.NoteSeed(p, detect.WebProcess)
	for _, f := range p.Findings {
		line(true, "! %s: %s", f.At, f.Text)
	}

	return b.String()
}
