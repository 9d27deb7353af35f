//go:build e2e

package editors

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// The script of the extension for Visual Studio Code is valid JavaScript.
func TestExtensionScriptParses(t *testing.T) {
	t.Parallel()

	node := e2e.Node.Require(t)

	extension := testenv.Path(t, "docs", "editors", "vscode")
	var manifest struct{ Main string }
	text, err := os.ReadFile(filepath.Join(extension, "package.json"))
	if err == nil {
		err = json.Unmarshal(text, &manifest)
	}

	if err != nil {
		t.Fatal(err)
	}

	if out, err := exec.Command(node, "--check", filepath.Join(extension, manifest.Main)).CombinedOutput(); err != nil {
		t.Errorf("%s: %v\n%s", manifest.Main, err, out)
	}
}
