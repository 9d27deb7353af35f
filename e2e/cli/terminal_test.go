//go:build e2e

package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
)

// The program itself, in a terminal: text is typed and saved, the application runs, the screen is given back.
func TestTerminalStory(t *testing.T) {
	parallel(t, busy)

	dir := deploymenttest.Sample(t, "hello")
	term := clitest.Open(t, e2e.Program(t, "roboconf"), dir, 120, 36)
	term.Press("\x0be") // ^K e
	term.Shows("Ln 1 ")
	term.Press("# typed\r")
	term.Shows("# typed")
	term.Press("\x13") // ^S
	term.Shows("saved graph/main.graph")

	text, err := os.ReadFile(filepath.Join(dir, "graph", "main.graph"))
	if err != nil || !strings.HasPrefix(string(text), "# typed\n") {
		t.Fatalf("%v, the file says:\n%s", err, text)
	}

	term.Press("\x1b[15~") // F5
	term.Shows("Simulate it")
	term.Press("s")
	term.Shows("steady", "started")
	term.Quit()
	term.IsRestored()
}
