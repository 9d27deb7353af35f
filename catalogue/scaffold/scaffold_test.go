package scaffold

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTheWorkbenchCreatesTheParentsOfAnApplication(t *testing.T) {
	top := t.TempDir()
	dir := filepath.Join(top, "ma boutique", "essais")
	err := CreateEmptyWithParents(filepath.Join(dir, "7up"))
	if left, _ := os.ReadDir(top); err == nil || len(left) > 0 {
		t.Errorf("an invalid name leaves %v: %v", left, err)
	}

	if err := CreateEmptyWithParents(filepath.Join(dir, "é")); err != nil {
		t.Fatal(err)
	}

	if _, err := os.Stat(filepath.Join(dir, "é", "graph", "main.graph")); err != nil {
		t.Error(err)
	}
}
