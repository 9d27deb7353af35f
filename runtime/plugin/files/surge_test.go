package files

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/message"
)

func TestTheOriginalGetsWhatItsCopyWrote(t *testing.T) {
	s := Surge{Copy: filepath.Join(t.TempDir(), "copy"), Original: filepath.Join(t.TempDir(), "web")}
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	put := func(dir, names, text string, in time.Duration) {
		for name := range strings.FieldsSeq(names) {
			name = filepath.Join(dir, "files", name)
			must(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644),
				os.Chtimes(name, time.Time{}, time.Now().Add(in)))
		}
	}
	expect := func(dir string, contents map[string]string) {
		t.Helper()
		for name, want := range contents {
			found, _ := filepath.Glob(filepath.Join(dir, "files", name+"*"))
			for k := range found {
				text, _ := os.ReadFile(found[k])
				found[k] = string(text)
			}
			if got := strings.Join(found, " "); got != want {
				t.Errorf("%s and its old files have %q, want %q", name, got, want)
			}
		}
	}
	seed := file("files/seed", "0644", "source")
	must(Write(s.Original, []message.File{seed, file("files/gone.py", "0644", "source")}, 0, nil),
		Write(s.Copy, []message.File{seed, file("files/new.py", "0644", "source")}, 0, nil))
	put(s.Original, "uploads/a rows replaced web.pid", "before", -time.Hour)
	put(s.Copy, "built", "build", -time.Hour)
	must(s.Share())
	expect(s.Copy, map[string]string{"uploads/a": "before", "rows": "before", "gone.py": "", "web.pid": ""})

	must(os.Remove(filepath.Join(s.Copy, "files", "replaced")))
	put(s.Copy, "uploads/b rows replaced first/of/all both equal seed web.pid", "copy", time.Hour)
	put(s.Original, "both", "original", time.Minute)
	put(s.Original, "equal", "copy", time.Minute)
	must(s.Share(), s.HandOver(-1, -1), s.HandOver(-1, -1), Remove(s.Copy))
	expect(s.Original, map[string]string{
		"uploads/a": "before", "uploads/b": "copy", "rows": "copy", "first/of/all": "copy", "equal": "copy",
		"replaced": "copy before", "both": "original copy", "seed": "source copy",
		"web.pid": "before", "built": "", "new.py": "", tempName: "",
	})
}
