package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/userconfig"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/deployment"
)

// Ctrl-C ends a run at once, however long it would last.
func TestARunCanBeLeft(t *testing.T) {
	ctx, interrupt := context.WithCancel(context.Background())
	endless := make(chan bool)
	defer close(endless)
	interrupt()
	_, err := interruptible(ctx, func() bool { return <-endless })
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want the interruption", err)
	}
	got, err := interruptible(context.Background(), func() int { return 7 })
	if got != 7 || err != nil {
		t.Errorf("got %d, %v, want the result", got, err)
	}
}

func TestColorsAreForTerminalsOfPeopleWhoWantThem(t *testing.T) {
	terminal, err := os.Open(os.DevNull) // a device of characters, as a terminal is
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	file, err := os.Create(filepath.Join(t.TempDir(), "out"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	for _, c := range []struct {
		name string
		f    *os.File
		env  map[string]string
		want bool
	}{
		{"a terminal", terminal, nil, true},
		{"a file", file, nil, false},
		{"NO_COLOR", terminal, map[string]string{"NO_COLOR": "1"}, false},
		{"dumb", terminal, map[string]string{"TERM": "dumb"}, false},
	} {
		if got := colorful(c.f, func(name string) string { return c.env[name] }); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

// Folders that are not absolute are ignored, according to the XDG Base Directory Specification.
func TestRelativeFoldersAreIgnored(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	env := func(name string) string {
		if name == "HOME" {
			return home
		}
		return "relative"
	}
	data, noData := userconfig.DataHome(env)
	state, noState := deployment.Root(env)
	secrets, noSecrets := secret.Own(env)
	if err := errors.Join(noData, noState, noSecrets); err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{data, state, secrets.Dir, secrets.Key, userconfig.New(env, state).Settings().File} {
		if !strings.HasPrefix(path, home) {
			t.Errorf("%q is not below the home folder", path)
		}
	}
}
