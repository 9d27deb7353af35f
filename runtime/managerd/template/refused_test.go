//go:build unix

package template

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/recipe"
)

const smallGraph = "VM {\n\tinstaller: target;\n\tchildren: Web;\n}\nWeb {\n\tinstaller: script;\n}\n"

// creator creates a file.
type creator func(path string) error

func text(content string) creator {
	return func(path string) error { return os.WriteFile(path, []byte(content), 0o644) }
}

func link(to string) creator { return func(path string) error { return os.Symlink(to, path) } }

// deploy creates a small application with more files. It returns its findings, and what a manager makes of it.
func deploy(t *testing.T, more map[string]creator) ([]diag.Code, *Template, error) {
	t.Helper()

	dir := t.TempDir()
	stored := t.TempDir()
	for _, files := range []map[string]creator{{
		"descriptor/application.properties": text("name = a\nversion = 1.0\ngraph-entry-point = main.graph\n"),
		"graph/main.graph":                  text(smallGraph),
		"graph/VM/target.properties":        text("id = a\nname = a\nhandler = local\n"),
		"graph/Web/scripts/start":           text("#!/bin/sh\n"),
	}, more} {
		for name, create := range files {
			path := filepath.Join(dir, name)
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), create(path)); err != nil {
				t.Fatal(err)
			}
		}
	}

	_, found := check.Dir(os.DirFS(dir), load.Options{})
	var codes []diag.Code
	for _, p := range found {
		codes = append(codes, p.Code)
	}

	if err := Copy(t.Context(), dir, stored); err != nil {
		return codes, nil, err
	}

	read, err := Read(stored)
	return codes, read, err
}

func TestFilesOfEditorsChangeNothing(t *testing.T) {
	want, clean, err := deploy(t, nil)
	if err != nil {
		t.Fatal(err)
	}

	lock := link("user@host.42")
	got, littered, err := deploy(t, map[string]creator{
		"graph/Web/scripts/.#start":                lock,
		"graph/.#main.graph":                       lock,
		"graph/VM/.#target.properties":             lock,
		"graph/Web/scripts/start~":                 text("a"),
		"graph/Web/scripts/stop.sh.bak":            text("a"),
		"graph/main.graph~":                        text("a"),
		"graph/Web/scripts/.start.swp":             text("a"),
		"graph/Web/.DS_Store":                      text("a"),
		"graph/__MACOSX/a":                         text("a"),
		"graph/VM/._target.properties":             text("a"),
		"commands/a.commands~":                     text("a"),
		"probes/#Web.measures#":                    text("a"),
		".roboconf/environments/._test.properties": text("a = b"),
		".idea/a": lock,
	})
	if err != nil {
		t.Fatal(err)
	}

	if !slices.Equal(got, want) || !reflect.DeepEqual(littered.Recipes, clean.Recipes) {
		t.Errorf("findings %v, recipes %v; want %v, %v", got, littered.Recipes, want, clean.Recipes)
	}
}

func TestWhatIsRefusedIsAFindingFirst(t *testing.T) {
	huge := func(path string) error { return errors.Join(text("")(path), os.Truncate(path, recipe.MaxBytes+1)) }
	pipe := func(path string) error { return syscall.Mkfifo(path, 0o600) }
	for name, c := range map[string]struct {
		files map[string]creator
		code  diag.Code
	}{
		"a link":            {map[string]creator{"graph/Web/scripts/stop": link("start")}, diag.XSymbolicLink},
		"a link to nothing": {map[string]creator{"graph/Web/.env": link("none")}, diag.XSymbolicLink},
		"a linked folder":   {map[string]creator{"docs": link("graph")}, diag.XSymbolicLink},
		"a pipe":            {map[string]creator{"graph/Web/pipe": pipe}, diag.XSpecialFile},
		"a backslash":       {map[string]creator{`graph/Web/a\b`: text("")}, diag.XRecipeFileName},
		"a large file":      {map[string]creator{"graph/Web/data": huge}, diag.XTooLarge},
		"a pattern":         {map[string]creator{"graph/Web/.rbcignore": text("a\n[\n")}, diag.XIgnorePattern},
		"the name of a probe": {
			map[string]creator{
				"graph/Web/Web.measures.json": text(""),
				"probes/Web.measures":         text(""),
			}, diag.XRecipeFileName,
		},
		"an ignored link":  {map[string]creator{"graph/Web/a": link("none"), ".rbcignore": text("a\n")}, ""},
		"a link in output": {map[string]creator{"output/a": link("none")}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			usual, _, _ := deploy(t, nil)
			codes, _, err := deploy(t, c.files)
			if (c.code == "" && (err != nil || !slices.Equal(codes, usual))) ||
				(c.code != "" && (err == nil || !slices.Contains(codes, c.code))) {
				t.Errorf("findings %v, error %v", codes, err)
			}
		})
	}
}

func TestRefusalCountsAndQuotes(t *testing.T) {
	p := diag.Problem{Code: diag.RMMissingApplicationExportPrefix}
	for n, want := range map[int]string{1: ": 1 severe problem: ", 2: ": 2 severe problems, the first: "} {
		got := (&Refused{Dir: "/a/mon café", Problems: slices.Repeat([]diag.Problem{p}, n)}).Error()
		if !strings.Contains(got, want) || strings.Contains(got, ".;") ||
			!strings.HasSuffix(got, "check '/a/mon café'") {
			t.Error(got)
		}
	}
}

// unreadable is a folder whose file data can be listed, but not opened.
type unreadable struct{ fs.FS }

func (u unreadable) Open(name string) (fs.File, error) {
	if name == "data" {
		return nil, fs.ErrPermission
	}
	return u.FS.Open(name)
}

func TestHugeRecipeIsRefusedUnread(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "data")
	if err := errors.Join(text("")(file), os.Truncate(file, 3<<30)); err != nil {
		t.Fatal(err)
	}

	if _, err := describeFolder(unreadable{os.DirFS(dir)}, ".", recipe.Ignore{}); err == nil ||
		errors.Is(err, fs.ErrPermission) {
		t.Errorf("reading it: %v", err)
	}

	stored := t.TempDir()
	err := Copy(t.Context(), dir, stored)
	if copied, _ := os.ReadDir(stored); !errors.Is(err, errTooLarge) || len(copied) > 0 {
		t.Errorf("copying it: %v, and %v is written", err, copied)
	}
}
