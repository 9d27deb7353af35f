//go:build e2e

package cli

import (
	"os/exec"
	"testing"
)

func TestMoveOfDataIsExactOrRefused(t *testing.T) {
	t.Parallel()
	const library = "../../catalogue/packages/base/graph/shell-functions/scripts/lib"
	out, err := exec.CommandContext(t.Context(), "bash", "testdata/move.sh", library, t.TempDir()).CombinedOutput()
	if err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}
}
