package main

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestTheWorkbenchCreatesTheParentsOfAnApplication(t *testing.T) {
	top, s := t.TempDir(), streams{out: io.Discard, err: io.Discard}
	dir := filepath.Join(top, "ma boutique", "essais")
	err := newWithParents(s, filepath.Join(dir, "7up"))
	if left, _ := os.ReadDir(top); err == nil || len(left) > 0 {
		t.Errorf("an invalid name leaves %v: %v", left, err)
	}
	if err := newWithParents(s, filepath.Join(dir, "é")); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "é", "graph", "main.graph")); err != nil {
		t.Error(err)
	}
}
