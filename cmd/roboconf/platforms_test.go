package main

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/ssh"
)

// What a target lacks is said before anything is made, with one line that helps.
func TestTargetsSayWhatTheyLack(t *testing.T) {
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	env := func(name string) (string, bool) { return "x", name == "REGION" }
	for text, fix := range map[string]string{
		"handler = docker\ndocker.image = debian:bookworm-slim": "",
		"handler = Docker\ndocker.image = ${env:REGION}":        "",
		"handler = docker\ndocker.image = ${env:NOBODY}":        "export NOBODY=..., then restart roboconf",
		"handler = docker\ndocker.image = ${secret:registry}":   "run: roboconf secret set registry",
		"handler = docker\ndocker.image =":                      "",
		"handler = ec2":                                         "on this host, containers or processes replace these machines",
	} {
		one := template.Target{ID: "one", Component: "VM", File: "graph/VM/target.properties", Text: text}
		needs := platforms().CheckTargets([]template.Target{one}, env, nil)
		if len(needs) != 1 || needs[0].Fix.String() != fix || needs[0].Fine() != (fix == "") {
			t.Errorf("%q: %+v, want the cure %q", text, needs, fix)
		}
	}
}

// Beside a cloud, machines can be hosts or containers. Without one, an environment has one kind.
func TestMachinesOfEnvironment(t *testing.T) {
	for _, tt := range []struct {
		first, second string
		want          platform.Kind
		wrong         string
	}{
		{"embedded", "embedded", ssh.Kind, ""},
		{"iaas-ec2", "docker", cloud.Kind, ""},
		{"docker", "iaas-azure", cloud.Kind, ""},
		{"embedded", "iaas-ec2", cloud.Kind, ""},
		{"docker", "embedded", cloud.Kind, ""},
		{"local", "embedded", "", "cannot be combined"},
		{"iaas-ec2", "local", "", "target of its own"},
		{"docker", "docker", "", "target of its own"},
		{"nothing", "docker", "", "use embedded for hosts"},
	} {
		p, err := platforms().ForEnvironment(map[string]string{"handler": tt.first, "/vm handler": tt.second})
		if p.Kind != tt.want || (err == nil) != (tt.wrong == "") ||
			(err != nil && !strings.Contains(err.Error(), tt.wrong)) {
			t.Errorf("%s and %s: %q, %v", tt.first, tt.second, p.Kind, err)
		}
	}
}
