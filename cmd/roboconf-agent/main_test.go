package main

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/golden"
)

// The program stays small, with one foreign module: a user sees every change of the list.
func TestDependencies(t *testing.T) {
	const ours = "github.com/roboconf/workbench/"

	out, err := exec.Command("go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", ".").Output()
	if err != nil {
		t.Fatal(err)
	}

	list := strings.Fields(strings.ReplaceAll(string(out), ours, ""))
	slices.Sort(list)
	golden.Equal(t, "depaware.txt", []byte(strings.Join(list, "\n")+"\n"))
}
