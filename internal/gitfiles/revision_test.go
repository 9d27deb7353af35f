package gitfiles

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/testenv"
)

// committed returns a repository with one commit of the given files. A text that begins with "-> " is a link.
func committed(t *testing.T, files map[string]string) string {
	t.Helper()

	if _, err := exec.LookPath("git"); err != nil {
		testenv.Missing(t, "git", err)
	}

	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		err := os.MkdirAll(filepath.Dir(file), 0o755)
		if len(text) > 3 && text[:3] == "-> " {
			err = errors.Join(err, os.Symlink(text[3:], file))
		} else {
			err = errors.Join(err, os.WriteFile(file, []byte(text), 0o755))
		}

		if err != nil {
			t.Fatal(err)
		}
	}

	for _, args := range [][]string{
		{"init", "-q"},
		{"add", "-A"},
		{"-c", "user.name=t", "-c", "user.email=t@example.org", "-c", "commit.gpgsign=false", "commit", "-qm", "first\n\nbody"},
	} {
		if out, err := gitCommand(t.Context(), dir, args...).CombinedOutput(); err != nil {
			t.Fatal(err, string(out))
		}
	}

	return dir
}

func TestExportWritesAFolderWithWhatItsLinksNeed(t *testing.T) {
	dir := committed(t, map[string]string{
		"my app/a b.txt": "one\n\ntwo", "my app/empty": "", "my app/recipes": "-> ../shared", "my app/self": "-> .",
		"my app/out": "-> ../../elsewhere", "shared/start.sh": "run", "my apple/other": "other",
	})

	if err := os.WriteFile(filepath.Join(dir, "my app", "a b.txt"), []byte("changed"), 0o644); err != nil {
		t.Fatal(err)
	}

	r, err := FindRevision(t.Context(), filepath.Join(dir, "my app"), ":/first")
	if err != nil || r.Folder != "my app" || r.Subject != "first" {
		t.Fatal(r, err)
	}

	to := t.TempDir()
	if err := r.Export(t.Context(), r.Folder, to); err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]string{"a b.txt": "one\n\ntwo", "empty": "", "recipes/start.sh": "run"} {
		if got, err := os.ReadFile(filepath.Join(to, "my app", name)); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}

	other := filepath.Join(to, "my apple", "other")
	if _, err := os.Stat(other); err == nil {
		t.Error("another folder was written")
	}

	if err := r.Export(t.Context(), ".", to); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(other); err != nil || info.Mode()&0o100 == 0 {
		t.Error(info, err)
	}
}

func TestOnlyCommitsAreRevisions(t *testing.T) {
	dir := committed(t, map[string]string{"file": "text"})
	for _, name := range []string{"HEAD~1", "file", "HEAD:file", "HEAD^{tree}", "--all", "^HEAD", "HEAD..HEAD", "../x", ""} {
		if _, err := FindRevision(t.Context(), dir, name); !errors.Is(err, ErrNoRevision) {
			t.Errorf("%q: %v", name, err)
		}
	}
}
