//go:build !race

// This test asks the go command for compiled packages. Under the race detector, it would compile them once more with
// other flags, and it has no goroutines to check.

package main

import (
	"os"
	"strings"
	"testing"
)

// Programs that were written for the released packages find each name again, with the same type.
func TestExportedNamesStay(t *testing.T) {
	var names []string
	for _, file := range []string{"go-api.txt", "7c6d33f/go-api.txt", "dc3502be/go-api.txt", "ae9cfc5c/go-api.txt"} {
		text, err := os.ReadFile(root + "/testdata/released/" + file)
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, strings.Split(strings.TrimSpace(string(text)), "\n")...)
	}

	packages, err := loadPackages(root, publicPackages)
	if err != nil {
		t.Fatal(err)
	}

	for _, line := range missing(names, listExports(packages)) {
		t.Errorf("gone or changed: %s\nKeep the old name in its package as a deprecated alias, with //go:fix inline.",
			line)
	}
}
