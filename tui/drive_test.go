package tui_test

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/roboconf/workbench/editor/autosave"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/session"
	"github.com/roboconf/workbench/tui/settings"
	"github.com/roboconf/workbench/tui/tuitest"
)

// pictures is the folder for images of the named frames: go test ./tui -run 'Story|Screens' -args -png DIR
var pictures = flag.String("png", "", "a folder for pictures of the screens that the tests go through")

// driver controls a terminal that shows one application.
type driver struct {
	*tuitest.Driver
	t   testing.TB
	m   *tui.Model
	dir string
	ws  *workspace.Workspace
	// worlds are the started simulations, the newest last.
	worlds []*simulator.World
}

// environment is that of a terminal with all features.
var environment = map[string]string{"TERM": "xterm-kitty", "LANG": "en_GB.UTF-8"}

// getenv returns a lookup function for the environment, with some variables changed: "NO_COLOR=1".
func getenv(changed ...string) func(string) string {
	return func(name string) string {
		for _, c := range changed {
			if value, ok := strings.CutPrefix(c, name+"="); ok {
				return value
			}
		}
		return environment[name]
	}
}

// sit starts the program with a copy of a sample.
func sit(t testing.TB, sample string, w, h int, env ...string) *driver {
	t.Helper()
	dir := filepath.Join(t.TempDir(), sample)
	copySample(t, sample, dir)
	return sitAt(t, dir, w, h, env...)
}

func copySample(t testing.TB, sample, dir string) {
	t.Helper()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("..", "samples", sample))); err != nil {
		t.Fatal(err)
	}
}

// sitAt starts the program with a folder.
func sitAt(t testing.TB, dir string, w, h int, env ...string) *driver {
	t.Helper()
	return sitWith(t, dir, w, h, nil, env...)
}

// sitWith starts the program with a folder and a store for unsaved text.
func sitWith(t testing.TB, dir string, w, h int, shelf *autosave.Store, env ...string) *driver {
	t.Helper()

	group := &workspace.Group{}
	ws, err := group.Add(dir)
	if err != nil {
		t.Fatal(err)
	}

	p := &driver{t: t, dir: dir, ws: ws}
	p.Driver = drive(t, w, h, tui.Config{
		Workspace: ws,
		Group:     group,
		Seed:      1,
		Getenv:    getenv(env...),
		Language:  diag.ParseLanguage(getenv(env...)("LANG")),
		Autosave:  shelf,
		NewWorld: func(app *model.Application, o simulator.Options) session.World {
			p.worlds = append(p.worlds, simulator.New(app, o))
			return p.worlds[len(p.worlds)-1]
		},
	}, &p.m)

	return p
}

// drive starts the program with a driver. Most tests begin in the editor, so an application that is open from
// the start shows its text, unless cfg says otherwise.
func drive(t testing.TB, w, h int, cfg tui.Config, m **tui.Model) *tuitest.Driver {
	if cfg.Preferences == nil {
		cfg.Preferences = map[string]string{}
	}
	if _, chosen := cfg.Preferences[settings.OpenName]; !chosen && cfg.Workspace != nil {
		cfg.Preferences[settings.OpenName] = "text"
	}

	return tuitest.New(t, w, h, func(d *tuitest.Driver) tuitest.Terminal {
		cfg.Now = d.Now
		cfg.After = d.After
		cfg.Watch = func(*workspace.Workspace) tea.Cmd { return nil } // write sends the notices about changes
		*m = tui.New(cfg)

		if _, measured := t.(*testing.B); measured {
			return *m
		}

		return tui.Cells{Model: *m}
	})
}

// write writes a file like another program.
func (p *driver) write(file, text string) {
	p.t.Helper()

	path := filepath.Join(p.dir, filepath.FromSlash(file))
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		p.t.Fatal(err)
	}

	if err := os.WriteFile(path, []byte(text), 0o666); err != nil {
		p.t.Fatal(err)
	}

	p.Send(tui.Disk{Workspace: p.ws})
}

// read returns a file as it is on disk.
func (p *driver) read(file string) string {
	p.t.Helper()
	data, err := os.ReadFile(filepath.Join(p.dir, filepath.FromSlash(file)))
	if err != nil {
		p.t.Fatal(err)
	}
	return string(data)
}

// text returns a file as the workspace has it, including unsaved text.
func (p *driver) text(file string) string {
	p.t.Helper()
	doc, err := p.ws.Read(file)
	if err != nil {
		p.t.Fatal(err)
	}
	return doc.Text
}

// goTo moves the cursor of the editor to the start of the first line that contains a text.
func (p *driver) goTo(file, text string) {
	p.t.Helper()

	p.command("", file)

	for i, line := range strings.Split(p.text(file), "\n") {
		if strings.Contains(line, text) {
			p.Keys("ctrl+home")
			for range i {
				p.Keys("down")
			}
			return
		}
	}

	p.t.Fatalf("%s has no line with %q", file, text)
}

// command enters words in the palette and runs the first result.
func (p *driver) command(prefix, words string) {
	p.t.Helper()
	p.Keys("ctrl+p")
	p.Type(prefix + words)
	p.Keys("enter")
}

// frame saves an image of the screen if -png is set.
func (p *driver) frame(name string) {
	p.t.Helper()

	if *pictures == "" {
		return
	}

	if err := tuitest.PNG(p.Grid(), tuitest.Dark, filepath.Join(*pictures, name+".png")); err != nil {
		p.t.Fatal(err)
	}
}
