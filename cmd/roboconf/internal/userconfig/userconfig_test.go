package userconfig

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/tui"
)

func TestASampleIsCopiedOnce(t *testing.T) {
	data := t.TempDir()
	env := func(name string) string { return map[string]string{"XDG_DATA_HOME": data}[name] }

	lamp, err := samples.Find("lamp")
	if err != nil {
		t.Fatal(err)
	}

	dir, err := Sample(lamp, diag.English, env)
	if err != nil {
		t.Fatal(err)
	}

	note := filepath.Join(dir, "note.txt")
	if err := os.WriteFile(note, nil, 0o644); err != nil {
		t.Fatal(err)
	}

	again, err := Sample(lamp, diag.English, env)
	if err != nil || again != dir {
		t.Errorf("the second time gives %s, %v", again, err)
	}

	if _, err := os.Stat(note); err != nil {
		t.Error("what the user wrote is gone")
	}
}

// What a user chose, and how projects were left, is there for the next program; a file among dot files stays a link.
func TestSettingsAndSessionsAreKept(t *testing.T) {
	home := t.TempDir()
	env := func(name string) string { return map[string]string{"HOME": home}[name] }
	root := filepath.Join(home, "sites")
	p := New(env, root)
	if s := p.Settings(); s.File != filepath.Join(home, ".config", "roboconf", "settings") ||
		s.Text != "" || s.Err != nil {
		t.Fatalf("a user without settings has %+v", s)
	}

	dots := filepath.Join(home, "dots")

	if err := os.MkdirAll(filepath.Dir(p.settingsFile), 0o700); err != nil {
		t.Fatal(err)
	}

	for _, err := range []error{
		os.WriteFile(dots, []byte("# mine\n"), 0o600), os.Symlink(dots, p.settingsFile),
		p.Set("theme", "dark"), p.Set("theme", "light"),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}

	if text, err := os.ReadFile(dots); err != nil || string(text) != "# mine\ntheme = light\n" {
		t.Errorf("the file says %q, %v", text, err)
	}

	err := p.SaveSession("/a", []byte("left"))
	if err != nil || string(New(env, root).LoadSession("/a")) != "left" || p.LoadSession("/b") != nil {
		t.Errorf("how /a was left: %q, %v", p.LoadSession("/a"), err)
	}

	if err := New(func(string) string { return "" }, "").Set("theme", "dark"); err == nil {
		t.Error("a choice is kept nowhere, and nobody is told")
	}
}

func TestChangedSettingsAreNoticed(t *testing.T) {
	p := New(func(name string) string {
		return map[string]string{"HOME": os.Getenv("HOME"), "XDG_CONFIG_HOME": t.TempDir()}[name]
	}, "")
	next := p.Watch(context.Background())
	if err := p.Set("theme", "dark"); err != nil {
		t.Fatal(err)
	}

	for {
		if s := next()().(tui.Settings); s.Text != "" {
			return // go test ends a watch that never tells
		}
	}
}

// The tour is offered until it was taken, each time on an application that nobody has changed.
func TestTourIsRemembered(t *testing.T) {
	home := t.TempDir()
	t.Setenv("TMPDIR", home)
	p := New(func(name string) string { return map[string]string{"HOME": home}[name] }, filepath.Join(home, "sites"))

	tour := p.Tour(diag.English)
	one, err := tour.Open()
	two, again := tour.Open()
	_, missing := os.ReadDir(filepath.Join(two, "graph"))
	if err != nil || again != nil || one == two || missing != nil {
		t.Errorf("the tour goes through %s, %v, then %s, %v", one, err, two, again)
	}
	if tour.Taken {
		t.Error("nobody has taken it")
	}

	if err := tour.Take(); err != nil || !p.Tour(diag.English).Taken {
		t.Errorf("it was taken, %v, and is offered again", err)
	}
}
