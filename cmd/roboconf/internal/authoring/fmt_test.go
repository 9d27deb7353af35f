package authoring

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

const unformattedGraph = "VM {\ninstaller:target;\n}\n"

func TestFmtFollowsALinkToAFolder(t *testing.T) {
	link := filepath.Join(t.TempDir(), ".link") // a hidden folder counts if the user names it
	if err := os.Symlink(clitest.Folder(t, map[string]string{"main.graph": unformattedGraph}), link); err != nil {
		t.Skip(err)
	}

	var out strings.Builder
	err := fmtOptions{check: true}.run(t.Context(), cli.Streams{Out: &out, Err: &out}, []string{link})
	if !errors.Is(err, cli.ErrProblems) || out.String() != filepath.Join(link, "main.graph")+"\n" {
		t.Errorf("%q, %v", &out, err)
	}
}
