package platform_test

import (
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/process"
)

// A machine is given the variables that its target names, whatever it is. Where recipes are simulated, no secret is
// asked for; then a process of this host gets no variable at all, since some
// of them make programs run others.
func TestMachinesAreGivenVariables(t *testing.T) {
	t.Parallel()

	own := map[string]string{
		"docker.option.env.PLAIN":    "x",
		"docker.option.env.PASSWORD": "${secret:p}",
		"docker.image":               "i",
	}

	for _, c := range []struct {
		place          platform.Platform
		recipes        string
		plain, secret  string
		wantsItsPlain  bool
		wantsItsSecret bool
	}{
		{process.Platform(), platform.Run, "env.PLAIN", "env.PASSWORD", true, true},
		{process.Platform(), platform.Simulated, "env.PLAIN", "env.PASSWORD", false, false},
		{container.Platform(), platform.Run, "docker.option.env.PLAIN", "docker.option.env.PASSWORD", true, true},
		{
			container.Platform(),
			platform.Simulated,
			"docker.option.env.PLAIN",
			"docker.option.env.PASSWORD",
			true,
			false,
		},
	} {
		p := c.place.Open(platform.Deployment{Recipes: c.recipes}).Properties(manager.Machine{Properties: own}, nil)
		if _, ok := p[c.secret]; (p[c.plain] == "x") != c.wantsItsPlain || ok != c.wantsItsSecret {
			t.Errorf("%s, recipes %s: %v", c.place.Kind, c.recipes, p)
		}
	}
}

func TestImagesHaveThePackagesOfRecipes(t *testing.T) {
	g := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Web"}, {Name: "Inner"}}},
		{Name: "Inner", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Db"}}},
		{Name: "Web", Installer: model.Ref{Name: "script"}, Children: []model.Ref{{Name: "Page"}}},
		{Name: "Page", Installer: model.Ref{Name: "script"}},
		{Name: "Db", Installer: model.Ref{Name: "script"}},
	}, nil).WithPolicies(map[string]model.Policy{
		"Web": {Packages: "curl nginx"}, "Page": {Packages: "curl php"}, "Db": {Packages: "redis"},
	})

	for component, want := range map[string]string{"VM": "curl, nginx, php", "Inner": "redis", "Unknown": ""} {
		if got := platform.ModelProperties(g, nil, component)["docker.packages"]; got != want {
			t.Errorf("%s has the packages %q, want %q", component, got, want)
		}
	}
}
