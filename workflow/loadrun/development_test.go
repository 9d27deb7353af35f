package loadrun

import (
	"os"
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/services"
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

	dir := t.TempDir()
	all := &services.Map{Services: []services.Service{{Name: "web", Component: "Web"}, {Name: "api", Component: "Api"}}}
	if names, err := InDevelopment(dir, all); err != nil || names != nil {
		t.Errorf("without a build: got %q, %v", names, err)
	}

	if err := build.Write(deployment.LockPath(root, dir, ""), template.Lock{Development: []string{"Web"}}); err != nil {
		t.Fatal(err)
	}

	if names, err := InDevelopment(dir, all); err != nil || !slices.Equal(names, []string{"web"}) {
		t.Errorf("got %q, %v", names, err)
	}
}
