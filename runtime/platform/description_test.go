package platform_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/runtime/target"
)

type properties = map[string]string

// oneMachine returns an application with one machine, which may get a recipe that needs nginx.
func oneMachine(text string, data properties) *template.Template {
	g := model.NewGraph([]*model.Component{
		{Name: "VM", Installer: model.Ref{Name: "target"}, Children: []model.Ref{{Name: "Web"}}},
		{Name: "Web", Installer: model.Ref{Name: "script"}},
	}, nil).WithPolicies(map[string]model.Policy{"Web": {Packages: "nginx"}})

	return &template.Template{
		App:     &model.Application{Graph: g, Instances: []*model.Instance{{Name: "vm", Component: "VM", Data: data}}},
		Targets: []template.Target{{Component: "VM", Text: "handler = docker\n" + text}},
	}
}

func TestInstancesOverrideTheirTargetUnderEitherName(t *testing.T) {
	const text = "X.packages = curl\nX.ports = 8080:80\nX.volumes = data:/srv\n"
	for _, ofTarget := range []string{"docker", "machine"} {
		for _, ofData := range []string{"docker", "machine", ""} {
			data := properties{ofData + ".packages": "nginx, sed", ofData + ".ports": "0:81", ofData + ".volumes": ""}
			host := "nginx, sed|0:81|"
			image := "nginx, sed|0:81|"
			if ofData == "" {
				data = nil
				host = "curl|8080:80|data:/srv"
				image = "curl, nginx|8080:80|data:/srv"
			}

			for m := range platform.ModelMachines(oneMachine(strings.ReplaceAll(text, "X", ofTarget), data)) {
				p := ssh.Open(platform.Deployment{}).Properties(m, nil)
				if got := p[target.PackagesKey] + "|" + p[target.PortsKey] + "|" + p[target.VolumesKey]; got != host {
					t.Errorf("%s and data.%s: a host has %q, want %q", ofTarget, ofData, got, host)
				}

				p = container.Open(platform.Deployment{}).Properties(m, nil)
				if got := p["docker.packages"] + "|" + p["docker.ports"] + "|" + p["docker.volumes"]; got != image {
					t.Errorf("%s and data.%s: a container has %q, want %q", ofTarget, ofData, got, image)
				}
			}
		}
	}
}

func TestAModelOnlyDescribesItsMachines(t *testing.T) {
	const text = "allow = 0.0.0.0/0\nconnect = join\nec2.endpoint = http://model\ndocker.image = redis\n" +
		"machine.ports = ${env:PORT}:80, 81:${exec:date}, 1:2-3\nmachine.packages = -y, ${exec:date}, curl\n" +
		"machine.volumes = data:/srv, logs:/var/log/app, more:/more, other:/${env:HOME}\n" +
		"machine.volume-size.data = 20\nmachine.volume-size.logs = 20\n"

	for m := range platform.ModelMachines(oneMachine(text, properties{"allow": "10.0.0.0/8"})) {
		p := properties{"allow": "203.0.113.7", "machine.volume-size.logs": "100"}
		platform.AddDescription(p, m.Properties)

		want := properties{
			"allow": "203.0.113.7", target.PortsKey: "0:80", target.PackagesKey: "curl",
			target.VolumesKey:          "data:/srv, logs:/var/log/app, more:/more",
			"machine.volume-size.data": "20", "machine.volume-size.logs": "100",
		}

		if !maps.Equal(p, want) {
			t.Errorf("got %v, want %v", p, want)
		}

		volumes := []targetkeys.Volume{
			{Name: "data", Folder: "/srv", GB: 20},
			{Name: "logs", Folder: "/var/log/app", GB: 100},
			{Name: "more", Folder: "/more", GB: 10},
		}

		if got := targetkeys.VolumesOf(p); !slices.Equal(got, volumes) {
			t.Errorf("got the volumes %v, want %v", got, volumes)
		}

		if _, unused := platform.Description(m.Properties); len(unused) != 5 {
			t.Errorf("unused: %q, want two ports, two packages and one volume", unused)
		}
	}
}

// A volume that appeared on a machine that runs would hide its data.
func TestMachinesOfEarlierReleasesGetNoVolumes(t *testing.T) {
	p := properties{}
	platform.AddDescription(p, properties{"docker.volumes": "data:/srv", "docker.packages": "curl"})
	if len(p) > 0 {
		t.Errorf("got %v, want nothing", p)
	}
}
