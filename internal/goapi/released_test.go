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
	text, err := os.ReadFile(root + "/testdata/released/go-api.txt")
	if err != nil {
		t.Fatal(err)
	}
	packages, err := load(root, offered)
	if err != nil {
		t.Fatal(err)
	}
	for _, line := range missing(strings.Split(strings.TrimSpace(string(text)), "\n"), exports(packages)) {
		t.Errorf("gone or changed: %s\nKeep the old name in its package as a deprecated alias, with //go:fix inline.", line)
	}
}
