package plan_test

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

func TestCommandsThatNameACopyOfAnotherCount(t *testing.T) {
	api := []*model.Instance{{Name: "api", Component: "Api"}}
	app := &model.Application{
		Instances: []*model.Instance{
			{Name: "web1", Component: "VM", Count: 2, Children: api},
			{Name: "web2", Component: "VM", Count: 2, Children: api},
		},
		Scripts: []model.Script{
			{Name: "commands/grow.commands", Text: "replicate /web1 as more\n"},
			{Name: "commands/halt.commands", Text: "stop all /web1/api"},
			{Name: "commands/other.commands", Text: "# not /web1\nstop all /web10\nstop all /web2\nstop all /a/web1\n"},
		},
	}

	running := func(path string) []manager.Status {
		return []manager.Status{{Path: path, Component: "VM"}, {Path: path + "/api", Component: "Api"}}
	}
	const note = " will not find /web1: it keeps the name /web of an earlier count until it is created again"
	want := []string{"! commands/grow.commands" + note, "! commands/halt.commands" + note}
	if got := plan.RenamedReplicaWarnings(app, running("/web")); !slices.Equal(planline.Strings(got), want) {
		t.Errorf("got %q, want %q", got, want)
	}

	if got := plan.RenamedReplicaWarnings(app, running("/web1")); got != nil {
		t.Errorf("with the names of the files: %q", got)
	}
}

func TestCopiesHaveTheirDeployedNames(t *testing.T) {
	api := []*model.Instance{{Name: "api", Component: "Api"}}
	files := []*model.Instance{
		{Name: "web1", Component: "VM", Count: 2, Children: api},
		{Name: "web2", Component: "VM", Count: 2, Children: api},
	}

	var paths []string
	for path := range model.Walk(plan.AsDeployed(files, []manager.Status{{Path: "/web", Component: "VM"}})) {
		paths = append(paths, path)
	}

	if !slices.Equal(paths, []string{"/web", "/web/api", "/web2", "/web2/api"}) || files[0].Name != "web1" {
		t.Errorf("got %q, and the files have %s", paths, files[0].Name)
	}
}
