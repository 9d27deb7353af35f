//go:build e2e

// Package library tests a program that uses the released packages as a library.
package library

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// A program that was written for the released packages does the same. make e2e compiles it from
// testdata/released/library.
func TestReleasedProgram(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), e2e.Program(t, "library"), "testdata/released/library/lamp")
	cmd.Dir = testenv.Path(t)
	var problems strings.Builder
	cmd.Stderr = &problems

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v\n%s", err, problems.String())
	}

	want, err := os.ReadFile(testenv.Path(t, "testdata", "released", "library", "output.txt"))
	if err != nil {
		t.Fatal(err)
	}

	if string(out) != string(want) {
		t.Errorf("the program prints:\n%s\nwant:\n%s", out, want)
	}
}
