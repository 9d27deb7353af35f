package docker

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plugin/program"
	"github.com/roboconf/workbench/runtime/target"
)

func TestSuccessorIsItsOriginalExceptForItsName(t *testing.T) {
	original := target.Key{Domain: "lab", App: "shop", Scope: "/web", Gen: 3}
	temporary := original
	temporary.Scope = "/web-surge"

	spec := target.Spec{Key: temporary, SurgeOf: original.Scope, Properties: map[string]string{
		model.DockerImageID:   "sha256:1",
		model.DockerSuccessor: temporary.Scope,
		model.DockerAliases:   "shop",
		keyNetwork:            "net",
	}}
	cfg, _ := new(Handler).parseSettings(spec.Properties)
	request := cfg.createOptions(spec, "image", true)

	aliases := request.NetworkingConfig.EndpointsConfig["net"].Aliases
	if request.Config.Hostname != "web" || !slices.Equal(aliases, []string{"web", "shop"}) {
		t.Errorf("its host name is %s, and its aliases are %q", request.Config.Hostname, aliases)
	}
	if !slices.Contains(request.Config.Env, program.SucceedsVariable+"=/web") {
		t.Errorf("its agent expects no handover: %q", request.Config.Env)
	}

	// Earlier releases only read the labels.
	if key, _ := target.KeyOf(request.Config.Labels); key != original || request.Config.Labels[labelSurgeOf] != "" {
		t.Errorf("its labels are %v", request.Config.Labels)
	}

	for name, want := range map[string]target.Key{request.Name: temporary, original.Name(maxNameLength): original} {
		if got, isMachine := machineKeyOf(request.Config.Labels, "/"+name); !isMachine || got != want {
			t.Errorf("the container %s is %v, not %v", name, got, want)
		}
	}
}
