package main

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/tui"
)

// What a user chose, and how projects were left, is there for the next program; a file among dot files stays a link.
func TestSettingsAndSessionsAreKept(t *testing.T) {
	home := t.TempDir()
	env := func(name string) string { return map[string]string{"HOME": home}[name] }
	root := filepath.Join(home, "sites")
	p := newUserConfig(env, root)
	if s := p.read(); s.File != filepath.Join(home, ".config", "roboconf", "settings") || s.Text != "" || s.Err != nil {
		t.Fatalf("a user without settings has %+v", s)
	}
	dots := filepath.Join(home, "dots")
	if err := os.MkdirAll(filepath.Dir(p.file), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{
		os.WriteFile(dots, []byte("# mine\n"), 0o600), os.Symlink(dots, p.file),
		p.keep("theme", "dark"), p.keep("theme", "light"),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if text, err := os.ReadFile(dots); err != nil || string(text) != "# mine\ntheme = light\n" {
		t.Errorf("the file says %q, %v", text, err)
	}
	err := p.saveSession("/a", []byte("left"))
	if err != nil || string(newUserConfig(env, root).loadSession("/a")) != "left" || p.loadSession("/b") != nil {
		t.Errorf("how /a was left: %q, %v", p.loadSession("/a"), err)
	}
	if err := newUserConfig(func(string) string { return "" }, "").keep("theme", "dark"); err == nil {
		t.Error("a choice is kept nowhere, and nobody is told")
	}
}

func TestChangedSettingsAreNoticed(t *testing.T) {
	p := newUserConfig(func(name string) string {
		return map[string]string{"HOME": os.Getenv("HOME"), "XDG_CONFIG_HOME": t.TempDir()}[name]
	}, "")
	next := p.watch(context.Background())
	if err := p.keep("theme", "dark"); err != nil {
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
	p := newUserConfig(func(name string) string { return map[string]string{"HOME": home}[name] }, filepath.Join(home, "sites"))
	tour := p.tour()
	one, err := tour.Open()
	two, again := tour.Open()
	_, missing := os.ReadDir(filepath.Join(two, "graph"))
	if err != nil || again != nil || one == two || missing != nil {
		t.Errorf("the tour goes through %s, %v, then %s, %v", one, err, two, again)
	}
	if tour.Taken {
		t.Error("nobody has taken it")
	}
	if err := tour.Take(); err != nil || !p.tour().Taken {
		t.Errorf("it was taken, %v, and is offered again", err)
	}
}
