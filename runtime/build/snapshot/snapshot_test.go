package snapshot

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/gitfiles"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// tree returns the mode and the content of each file below a folder, and the names of its folders.
func tree(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		all[name] = ""
		if err == nil && !d.IsDir() {
			info, _ := d.Info()
			text, _ := os.ReadFile(filepath.Join(dir, name))
			target, _ := os.Readlink(filepath.Join(dir, name))
			all[name] = info.Mode().String() + string(text) + target
		}

		return err
	}))

	return all
}

func TestTheCopyFollowsItsSource(t *testing.T) {
	root := t.TempDir()
	source := t.TempDir()
	outside := t.TempDir()
	at := func(name string) string { return filepath.Join(source, name) }
	write := func(name, text string) error {
		return errors.Join(os.MkdirAll(filepath.Dir(at(name)), 0o755), os.WriteFile(at(name), []byte(text), 0o644))
	}

	var copied, digest string
	step := func(what string, changes bool, errs ...error) {
		t.Helper()

		s, err := Open(t.Context(), root, source, nil)
		files, listErr := gitfiles.Files(t.Context(), source)
		must(t, append(errs, err, listErr)...)
		must(t, s.Update(t.Context(), files), s.Close())

		got := tree(t, s.Dir())
		want := tree(t, source)
		if !maps.Equal(got, want) {
			t.Errorf("%s: the copy is %q, want %q", what, got, want)
		}

		if (s.Digest() != digest) != changes {
			t.Errorf("%s: want a changed digest: %v", what, changes)
		}

		copied = s.Dir()
		digest = s.Digest()
	}

	step("first", true, write("a/b", "1"), write(" !*[x]\n", "2"), write("kept", "3"), os.Symlink(outside, at("link")))
	kept, _ := os.Stat(filepath.Join(copied, "kept"))
	step("the same content", false, write("kept", "3"))

	old, _ := os.Stat(at("a/b"))
	step("the same size and time", true, write("a/b", "9"), os.Chtimes(at("a/b"), old.ModTime(), old.ModTime()))
	step("a mode", true, os.Chmod(at("a/b"), 0o755))
	step("a folder becomes a file", true, os.RemoveAll(at("a")), write("a", "4"))
	step("a link becomes a folder", true, os.Remove(at("link")), write("link/c", "5"))
	step("a damaged copy", false, os.Remove(filepath.Join(copied, "a")),
		os.WriteFile(filepath.Join(copied, "stray"), nil, 0o644))
	if now, _ := os.Stat(filepath.Join(copied, "kept")); !now.ModTime().Equal(kept.ModTime()) {
		t.Error("an unchanged file was copied again")
	}

	step("a damaged index", false, os.WriteFile(filepath.Join(copied, "..", indexFile), []byte("x"), 0o600))
	if len(tree(t, outside)) > 1 {
		t.Error("a file was written through a link")
	}
}

func TestAFileThatJustChangedIsReadAgain(t *testing.T) {
	source := t.TempDir()
	written := os.WriteFile(filepath.Join(source, "a"), nil, 0o644)
	s, err := Open(t.Context(), t.TempDir(), source, nil)
	files, listErr := gitfiles.Files(t.Context(), source)
	must(t, written, err, listErr)
	must(t, s.Update(t.Context(), files), s.Close())

	for _, racy := range []bool{true, false} {
		s.index[0].Racy = racy
		if s.Matches(files) == racy {
			t.Errorf("racy %v: it matches %v", racy, racy)
		}
	}
}

func TestOneBuildAtATimeAndNoCopyOfARemovedProject(t *testing.T) {
	root := t.TempDir()
	source := t.TempDir()
	s, err := Open(t.Context(), root, source, nil)
	must(t, err)

	ctx, cancel := context.WithCancel(t.Context())
	if _, err := Open(ctx, root, source, cancel); !errors.Is(err, context.Canceled) {
		t.Errorf("a second build: %v", err)
	}

	must(t, s.Remember("f", "image"), os.Remove(source), RemoveUnused(root))
	if s.Image("f") != "image" {
		t.Error("an open snapshot was removed")
	}

	must(t, s.Close(), RemoveUnused(root))
	if left := tree(t, root); len(left) > 1 {
		t.Errorf("%q is left", left)
	}
}
