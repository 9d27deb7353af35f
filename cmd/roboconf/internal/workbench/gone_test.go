package workbench

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/cmd/roboconf/internal/reach/reachtest"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/clitest"
)

// An environment that is deployed stays listed when its file is gone, with what to do.
func TestEnvironmentWithoutItsFile(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())

	dir := filepath.Join(t.TempDir(), "hello")
	if err := os.CopyFS(dir, os.DirFS(reachtest.Hello)); err != nil {
		t.Fatal(err)
	}

	clitest.Write(t, filepath.Join(dir, ".roboconf", "targets", "here.properties"), "handler = local\n")
	file := filepath.Join(dir, ".roboconf", "environments", "gone.properties")
	clitest.Write(t, file, "target = here\n")

	run, err := (&labs{host: reachtest.Host(), attached: true}).environmentLab("gone").Open(t.Context(), dir,
		func(i18n.Text) {})
	if err == nil {
		err = os.Remove(file)
	}

	if err != nil {
		t.Fatal(err)
	}

	out, err := runPreflight(t.Context(), reachtest.Host(), dir)
	if err := errors.Join(err, run.End()(t.Context(), func(i18n.Text) {})); err != nil {
		t.Fatal(err)
	}

	last := out.Destinations[len(out.Destinations)-1]
	if last.Environment != "gone" || last.Deployed == "" ||
		!strings.Contains(last.Off.String(), "environments/gone.properties") ||
		!strings.Contains(last.Off.String(), "roboconf down ") {
		t.Errorf("the last destination is %+v", last)
	}
}
