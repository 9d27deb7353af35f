package readahead_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/internal/readahead"
	"github.com/roboconf/workbench/internal/testing/gen"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/textfile"
)

// Files, texts and findings are those of os.DirFS, also for unusual files and in a Maven project.
func TestSameAsDirFS(t *testing.T) {
	for _, base := range []string{".", "src/main/model"} {
		dir := t.TempDir()
		files := gen.WithRecipes(gen.Application(40, 30))
		files["graph/Software1/scripts/start.sh"] = "\xff\xfe#\x00!\x00\n\x00" // UTF-16
		files["graph/Software2/scripts/start.sh"] = "#!/bin/sh\r\n" + strings.Repeat("# a long script\n", 5000)
		files["graph/Software3/scripts/start.sh"] = ""
		files["graph/Software3/exact"] = strings.Repeat("x", 64<<10)
		files["graph/Software4/.hidden/file"], files["graph/.file"], files["notes/read.me"] = "", "", "outside of graph"
		for name, text := range files {
			file := filepath.Join(dir, base, name)
			if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		for link, to := range map[string]string{"file": "scripts/start.sh", "folder": "..", "nothing": "gone"} {
			if err := os.Symlink(to, filepath.Join(dir, base, "graph/Software5", link)); err != nil {
				t.Fatal(err)
			}
		}
		compare(t, dir)
	}
}

func compare(t *testing.T, dir string) {
	t.Helper()
	plain, ahead := os.DirFS(dir), readahead.Open(dir)
	defer ahead.Close()
	want, wantProblems := check.Dir(plain, load.Options{})
	got, gotProblems := check.Dir(ahead, load.Options{})
	if !slices.Equal(got.All, want.All) {
		t.Errorf("files: %s", cmp.Diff(want.All, got.All))
	}
	if diff := cmp.Diff(wantProblems, gotProblems); diff != "" || len(gotProblems) == 0 {
		t.Errorf("%d findings: %s", len(gotProblems), diff)
	}
	early := 0
	for _, name := range want.All {
		wantText, wantForm, wantErr := textfile.Read(plain, name)
		text, form, err := textfile.Read(ahead, name)
		if text != wantText || form != wantForm || (err == nil) != (wantErr == nil) {
			t.Errorf("%s: %d bytes, %v, %v; want %d bytes, %v, %v", name, len(text), form, err, len(wantText), wantForm, wantErr)
		}
		if _, ok := ahead.Text(name); ok {
			early++
		}
	}
	// The others are the descriptor, the instances, the notes, the long script and three links.
	if early != len(want.All)-7 {
		t.Errorf("%d of %d files were read ahead", early, len(want.All))
	}
}
