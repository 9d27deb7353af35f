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

func TestFmtDoesNotReportAFailedWriteAsFormatted(t *testing.T) {
	dir := clitest.Folder(t, map[string]string{"main.graph": unformattedGraph})
	if err := errors.Join(os.Chmod(filepath.Join(dir, "main.graph"), 0o400), os.Chmod(dir, 0o500)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(dir, 0o700) })

	var out strings.Builder
	err := fmtOptions{write: true}.run(t.Context(), cli.Streams{Out: &out, Err: &out}, []string{dir})
	if err == nil {
		t.Skip("this user can write to read-only folders")
	}

	if out.Len() > 0 {
		t.Errorf("%q, then %v", &out, err)
	}
}
