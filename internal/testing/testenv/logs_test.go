package testenv

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// failing is a test that has failed.
type failing struct {
	testing.TB
	printed string
}

func (f *failing) Failed() bool                    { return true }
func (f *failing) Logf(format string, args ...any) { f.printed += fmt.Sprintf(format, args...) }

func TestOnlyFailedTestsKeepLogs(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "site")
	if err := os.CopyFS(dir, fstest.MapFS{
		"vm/agent.log": {Data: []byte("old\n1\n2\n3\n4\nno \x1b[2Jbroker\n")},
		"broker/1.log": {Data: []byte("\x00\x01")},
		"secrets.json": {Data: []byte("{}")},
	}); err != nil {
		t.Fatal(err)
	}

	defer func(was string) { root = was }(root)

	root = t.TempDir()
	KeepLogs(t, dir)
	if kept, _ := os.ReadDir(root); len(kept) > 0 {
		t.Errorf("a test that passed keeps %v", kept)
	}

	f := &failing{TB: t}
	KeepLogs(f, dir)

	file := filepath.Join(root, Failed, t.Name(), "site", "vm", "agent.log")
	if text, err := os.ReadFile(file); !strings.HasPrefix(string(text), "old\n") {
		t.Errorf("kept %q, %v", text, err)
	}

	if want := file + " ends with:\n1\n2\n3\n4\nno  [2Jbroker"; f.printed != want {
		t.Errorf("printed %q, want %q", f.printed, want)
	}
}
