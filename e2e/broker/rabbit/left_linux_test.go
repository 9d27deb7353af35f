//go:build e2e

package rabbit_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// running returns the processes that have a folder in their environment. These are all processes that a server
// starts, whatever their parent is.
func running(t *testing.T, dir string) []string {
	t.Helper()

	all, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		t.Fatal(err)
	}

	var left []string
	for _, file := range all {
		env, err := os.ReadFile(file)
		if err == nil && bytes.Contains(env, []byte(dir)) {
			args, _ := os.ReadFile(filepath.Join(filepath.Dir(file), "cmdline"))
			left = append(left, string(bytes.ReplaceAll(args, []byte{0}, []byte{' '})))
		}
	}

	return left
}

// nothingRuns waits a little, because the helper processes of Erlang end only after the server is gone.
func nothingRuns(t *testing.T, dir string) {
	t.Helper()
	wait.Until(t, "the end of all processes of the server", func() error {
		if left := running(t, dir); len(left) > 0 {
			return fmt.Errorf("still running: %q", left)
		}
		return nil
	})
}
