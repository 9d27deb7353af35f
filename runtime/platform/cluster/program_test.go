package cluster

import (
	"maps"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/image"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
)

const builtImage = "roboconf/shop.web:prod-0123456789ab"

func withImage(more properties) properties {
	all := properties{model.DockerImage: "redis:7", model.DockerImageID: "sha256:0123456789abcdef"}
	maps.Copy(all, more)
	return all
}

func TestPropertiesOfAnImage(t *testing.T) {
	p, _ := open(properties{registryKey: "reg.example.org/team/", cluster.ImageKey: "ours"})
	for _, c := range []struct {
		model     properties
		key, want string
	}{
		{withImage(nil), cluster.ProgramImageKey, "redis:7"},
		{withImage(nil), cluster.ImageKey, "ours"},
		{withImage(nil), target.PackagesKey, ""},
		{
			withImage(properties{model.DockerImage: builtImage}),
			cluster.ProgramImageKey, "reg.example.org/team/roboconf-shop.web:prod-0123456789ab",
		},
		{withImage(properties{model.DockerAliases: "www, vm"}), cluster.NamesKey, "vm, www"},
		{withImage(properties{model.DockerMountPrefix + "/db": "data:/db"}), target.VolumesKey, "data:/db"},
		{
			withImage(properties{image.NetworksProperty: "back", image.NetworkPrefix + "back": "alias=store"}),
			cluster.NamesKey, "store, vm",
		},
		{withImage(properties{modelCPUs: "0.5"}), cluster.CPUsKey, "0.5"},
		{properties{modelPeers: ""}, cluster.NamesKey, "vm"},
		{properties{}, cluster.NamesKey, ""},
		{properties{cluster.ProgramImageKey: "other"}, cluster.ProgramImageKey, ""},
	} {
		if got := p.Properties(manager.Machine{Path: "/vm", Properties: c.model}, nil)[c.key]; got != c.want {
			t.Errorf("%v: %s is %q, want %q", c.model, c.key, got, c.want)
		}
	}
}

// reviewReplacement reviews the replacement of /a, beside /b.
func reviewReplacement(t *testing.T, a, b properties) (blockers []i18n.Text, e *spy) {
	vm := &model.Component{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Web"}}}
	web := []*model.Instance{{Name: "web", Component: "Web"}}
	g := model.NewGraph([]*model.Component{vm, {Name: "Web"}}, nil)
	files := &template.Template{
		App: &model.Application{Graph: g, Instances: []*model.Instance{
			{Name: "a", Component: "VM", Data: withImage(a), Children: web},
			{Name: "b", Component: "VM", Data: withImage(b), Children: web},
		}},
		Images: map[string]*image.Spec{"Web": {File: "recipe", Lines: map[string]int{
			"build": 1, "volumes": 2, "option.privileged": 3, "label.key": 4,
		}}},
	}

	p, e := open(properties{})
	_, blockers = p.Review(t.Context(), platform.Review{
		App: "shop", Template: files, Replaced: []string{"/a"},
		Status: func(path string) manager.Status { return manager.Status{MachineID: "former" + path, Gen: 1} },
	})

	return blockers, e
}

func TestReviewHasTheReplacedMachines(t *testing.T) {
	_, e := reviewReplacement(t, properties{model.DockerMountPrefix + "/db": "data:/db", modelMemory: "1g"}, nil)
	if len(e.reviewed) != 1 || e.reviewed[0].ID != "former/a" || e.reviewed[0].Key.Gen != 2 {
		t.Errorf("the engine got %v", e.reviewed)
	}
}

func TestRefusalsNameTheKey(t *testing.T) {
	mount := func(items ...string) properties {
		all := properties{}
		for _, item := range items {
			all[model.DockerMountPrefix+strings.Split(item, ":")[1]] = item
		}
		return all
	}

	for want, machines := range map[string][2]properties{
		"recipe:1: the key build needs a registry":            {{model.DockerImage: builtImage}},
		"recipe:2: the key volumes mounts /src, which":        {mount("/src:/app")},
		"recipe:2: the key volumes mounts data on the":        {mount("data:/db"), mount("data:/db")},
		"recipe:2: the key volumes mounts data at two":        {mount("data:/db", "data:/backup")},
		"recipe:3: the key option.privileged has no effect":   {{modelOptions + "privileged": "true"}},
		"recipe:4: the key label.key has a secret":            {{model.DockerLabelPrefix + "key": "${secret:key}"}},
		"/a: the key hostname has " + strings.Repeat("x", 64): {{model.DockerHostname: strings.Repeat("x", 64)}},
	} {
		if got, _ := reviewReplacement(t, machines[0], machines[1]); len(got) != 1 ||
			!strings.HasPrefix(got[0].String(), want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestTheCPUsOfComposeAreALimit(t *testing.T) {
	described := map[string]string{modelNanoCPUs: "500000000"}
	if refused := settingRefusals("web", nil, described); refused != nil || cpusOf(described) != "0.5" {
		t.Errorf("got %q, %v", cpusOf(described), refused)
	}
}

func TestLostIsolationNeedsConsent(t *testing.T) {
	p, _ := open(properties{})
	where := func(string) string { return "recipe" }

	for key, value := range (properties{
		image.NetworksProperty: "front", image.NetworkModeProperty: "none", image.CapDropProperty: "NET_RAW",
	}) {
		uses := p.Uses(withImage(properties{key: value}), where)
		if len(uses) != 1 || uses[0].Key() != key || !uses[0].InEnvironment {
			t.Errorf("%s: the uses are %v", key, uses)
		}
	}

	if uses := p.Uses(withImage(nil), where); uses != nil {
		t.Errorf("an image without isolation has the uses %v", uses)
	}
}
