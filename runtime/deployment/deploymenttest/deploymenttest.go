// Package deploymenttest has what the tests of package deployment share with its end-to-end tests.
//
// It does not import package deployment, because the tests inside that package use it.
package deploymenttest

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/samples"
)

// Context returns the context for one call. It times out after wait.Limit.
func Context(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), wait.Limit)
	t.Cleanup(cancel)
	return ctx
}

// Sample copies a sample to a temporary folder and returns that folder.
func Sample(t testing.TB, name string) string {
	t.Helper()

	s, err := samples.Find(name)
	if err != nil {
		t.Fatal(err)
	}

	dir := filepath.Join(t.TempDir(), name)
	if err := os.CopyFS(dir, s.FS); err != nil {
		t.Fatal(err)
	}

	return dir
}

// Edit replaces the first occurrence of a text in a file.
func Edit(t testing.TB, file, old, text string) {
	t.Helper()

	was, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(was), old) {
		t.Fatalf("%s does not contain %q:\n%s", file, old, was)
	}

	if err := os.WriteFile(file, []byte(strings.Replace(string(was), old, text, 1)), 0o600); err != nil {
		t.Fatal(err)
	}
}
