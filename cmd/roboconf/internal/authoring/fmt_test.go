package authoring

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/model/packages"
)

const unformattedGraph = "VM {\ninstaller:target;\n}\n"

func TestFmtFollowsALinkToAFolder(t *testing.T) {
	link := filepath.Join(t.TempDir(), ".link") // a hidden folder counts if the user names it
	if err := os.Symlink(clitest.Folder(t, map[string]string{"main.graph": unformattedGraph}), link); err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	err := fmtOptions{check: true}.run(t.Context(), cli.Streams{Out: &out, Err: &out}, []string{link})
	if !errors.Is(err, cli.ErrProblems) || out.String() != filepath.Join(link, "main.graph")+"\n" {
		t.Errorf("%q, %v", &out, err)
	}
}

func TestFmtRefusesALinkIntoAPackage(t *testing.T) {
	app := clitest.Folder(t, map[string]string{
		"descriptor/application.properties":       "",
		"packages/redis/" + packages.ManifestFile: "",
		"packages/redis/main.graph":               unformattedGraph,
	})
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(filepath.Join(app, "packages", "redis"), link); err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	err := fmtOptions{write: true}.run(t.Context(), cli.Streams{Out: &out, Err: &out}, []string{link})
	if err == nil || !strings.Contains(err.Error(), "the package redis") {
		t.Errorf("got %q and %v, want a refusal that names the package", &out, err)
	}
}

func TestFmtDoesNotReportAFailedWriteAsFormatted(t *testing.T) {
	file := fileAtLongestPath(t, "a.graph", unformattedGraph)

	var out strings.Builder
	err := fmtOptions{write: true}.run(t.Context(), cli.Streams{Out: &out, Err: &out}, []string{file})
	if err == nil || !strings.Contains(err.Error(), "temporary file") || out.Len() > 0 {
		t.Errorf("got %q and %v, want no output and the error of the write", &out, err)
	}
}

// fileAtLongestPath writes a file into a folder that is too deep for any longer name. Even root cannot create a
// temporary file beside it.
func fileAtLongestPath(t *testing.T, name, text string) string {
	dir := t.TempDir()
	for _, length := range []int{200, 1} {
		for {
			deeper := filepath.Join(dir, strings.Repeat("d", length))
			if os.Mkdir(deeper, 0o700) != nil || os.WriteFile(filepath.Join(deeper, name), []byte(text), 0o600) != nil {
				break
			}
			dir = deeper
		}
	}

	return filepath.Join(dir, name)
}
