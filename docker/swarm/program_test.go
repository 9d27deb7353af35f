package swarm

import (
	"slices"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/swarm"

	"github.com/roboconf/workbench/runtime/target"
)

func imageMachine(t *testing.T, scope string, lines ...string) settings {
	t.Helper()

	lines = append([]string{"engine.program.image = web:1", "engine.agents = x86_64=01"}, lines...)
	s, err := readSettings(specWith(scope, lines...))
	if err != nil {
		t.Fatal(err)
	}

	return s
}

func TestServiceOfAnImage(t *testing.T) {
	s := imageMachine(t, "/web", "machine.volumes = data:/data", "engine.names = web, www",
		"engine.program.label.team = shop", "engine.program.label."+target.LabelScope+" = /other")
	task := s.serviceSpec("net", "secret", "node").TaskTemplate
	c := task.ContainerSpec
	if c.Image != "web:1" || len(c.Command) != 1 || c.Hostname != "web" ||
		c.Labels["team"] != "shop" || !s.ownsTask(task) ||
		!slices.Contains(c.Env, "ROBOCONF_INIT_LOCKS="+lockFolder) {
		t.Errorf("the container is %+v", c)
	}

	if got := task.Networks[0].Aliases; !slices.Equal(got, []string{"web", "www"}) {
		t.Errorf("its names are %q", got)
	}

	if i := s.installerSpec(); installerOf(task) != i.Name ||
		installerOf(i.TaskTemplate) != "" || i.Mode.Global == nil {
		t.Errorf("it mounts %+v, and the installer is %+v", c.Mounts, i)
	}
}

func TestHostNameOutlastsAReplacement(t *testing.T) {
	s := imageMachine(t, "/web vm")
	first := s.serviceSpec("", "", "").TaskTemplate.ContainerSpec.Hostname
	s.spec.Key.Gen++

	next := s.serviceSpec("", "", "").TaskTemplate.ContainerSpec.Hostname
	if next != first || strings.Contains(first, " ") {
		t.Errorf("%q, then %q", first, next)
	}
}

func TestAnotherAgentIsAnotherInstallerButNoDrift(t *testing.T) {
	old := imageMachine(t, "/web")
	now := imageMachine(t, "/web", "engine.agents = x86_64=02")
	if d := now.findDrift(old.serviceSpec("", "", "")); d != nil {
		t.Errorf("the differences are %v", d)
	}

	idle := unusedInstallers([]swarm.Service{
		{Spec: old.installerSpec()},
		{Spec: now.installerSpec()},
		{Spec: imageMachine(t, "/db").serviceSpec("", "", "")},
	})

	if len(idle) != 1 || idle[0].Spec.Name != now.installerName() {
		t.Errorf("idle are %v", idle)
	}
}

func TestTwoApplicationsCannotShareAName(t *testing.T) {
	s := imageMachine(t, "/web", "engine.names = web")
	other := imageMachine(t, "/web2", "engine.names = web, web2")
	if err := s.checkAliasConflicts([]swarm.Service{{Spec: other.serviceSpec("", "", "")}}); err != nil {
		t.Errorf("in one application: %v", err)
	}

	other.spec.Key.App = "blog"

	err := s.checkAliasConflicts([]swarm.Service{{Spec: other.serviceSpec("", "", "")}})
	if want := "/web2 of the application blog has the name web too"; err == nil ||
		!strings.Contains(err.Error(), want) {
		t.Errorf("in two applications: got %v, want an error with %q", err, want)
	}
}

func TestSuccessorGetsThePortAndTheVolume(t *testing.T) {
	for _, c := range []struct{ name, setting, conflict string }{
		{"port", "machine.ports = 8080:80", "has given the port 8080/tcp to the service shop-web-"},
		{"volume", "machine.volumes = data:/data", "uses its volume shop-web-data-"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := imageMachine(t, "/web", c.setting, "swarm.publish = host", "engine.constraint = node.role == manager")
			inv := newInventory(threeNodes(), nil, nil, nil)
			inv.services = []swarm.Service{{ID: "former", Spec: s.serviceSpec("", "", inv.nodes[0].ID)}}
			s.spec.Key.Gen++

			if _, err := inv.withoutReplaced(nil).reserveNode(s); err == nil ||
				!strings.Contains(err.Error(), c.conflict) {
				t.Errorf("beside its predecessor: got %v, want an error with %q", err, c.conflict)
			}

			if _, err := inv.withoutReplaced([]target.Spec{{ID: "former"}}).reserveNode(s); err != nil {
				t.Errorf("in place of its predecessor: %v", err)
			}
		})
	}
}
