//go:build e2e

package cli

import (
	"os"
	"testing"

	"github.com/roboconf/workbench/e2e"
)

// The program is copied to the host or the pod of each manager. go tool nm -size shows what has grown.
func TestSizeOfTheProgram(t *testing.T) {
	info, err := os.Stat(e2e.Program(t, "roboconf"))
	if err != nil {
		t.Fatal(err)
	}

	if info.Size() >= 100_000_000 {
		t.Errorf("the program has %d bytes, and must stay under 100 MB", info.Size())
	}
}
