package reach

import (
	"os"
	"slices"
	"testing"

	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

func TestDevelopmentModeIsThatOfTheLastBuild(t *testing.T) {
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		t.Fatal(err)
	}

	var d Deployed
	d.Source = t.TempDir()
	if names := d.InDevelopment(); names != nil {
		t.Errorf("without a build: got %q", names)
	}

	if err := build.Write(deployment.LockPath(root, d.Source, ""), template.Lock{Development: []string{"Web"}}); err != nil {
		t.Fatal(err)
	}

	if names := d.InDevelopment(); !slices.Equal(names, []string{"Web"}) {
		t.Errorf("got %q", names)
	}
}
