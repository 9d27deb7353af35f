package container

import (
	"slices"
	"testing"

	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/samples"
)

// An image that a model names is no reason for a question; to run its programs with this host's network is one.
func TestImageUses(t *testing.T) {
	t.Parallel()

	for _, tt := range []struct{ image, packages, uses string }{
		{"nginx:1.25", "", ""},
		{"", "jq", ""},
		{"debian:bookworm-slim", "jq", ""},
		{
			"evil:1",
			"jq",
			"! install packages with this host's network, by programs of the image evil:1  docker.image, /vm",
		},
	} {
		uses := ImageUses(map[string]string{"docker.image": tt.image, "docker.packages": tt.packages},
			func(string) string { return "/vm" })
		if (len(uses) == 0 && tt.uses != "") || (len(uses) > 0 && uses[0].String() != tt.uses) {
			t.Errorf("%+v: %v", tt, uses)
		}
	}
}

// What no container can have is reported with its place, before any machine is made. What is known only then is not
// judged.
func TestWrongPropertiesAreReportedFirst(t *testing.T) {
	t.Parallel()

	all := samples.All()
	hello := all[slices.IndexFunc(all, func(s samples.Sample) bool { return s.Name == "hello" })]
	check := func(text string) error {
		return checkProperties(&template.Template{
			App:     load.Dir(hello.FS, load.Options{}, nil).App,
			Targets: []template.Target{{Component: "VM", File: "target.properties", Text: "handler = docker\n" + text}},
		})
	}

	if err := check("docker.ports = ${env:PORT}:80\ndocker.option.run.tmpfs = /run\n"); err != nil {
		t.Error(err)
	}

	const want = "target.properties: docker.option.run.colour is not an option of a container"
	if err := check("docker.option.run.colour = blue\n"); err == nil || err.Error() != want {
		t.Error(err)
	}
}
