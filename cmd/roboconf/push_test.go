package main

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/site"
)

// Beside a cloud, machines can be hosts or containers. Without one, an environment has one kind.
func TestMachinesOfEnvironment(t *testing.T) {
	supportClouds()
	for _, tt := range []struct{ first, second, want, wrong string }{
		{"embedded", "embedded", site.Hosts, ""},
		{"iaas-ec2", "docker", site.Cloud, ""},
		{"docker", "iaas-azure", site.Cloud, ""},
		{"embedded", "iaas-ec2", site.Cloud, ""},
		{"docker", "embedded", site.Cloud, ""},
		{"local", "embedded", "", "cannot be combined"},
		{"iaas-ec2", "local", "", "target of its own"},
		{"docker", "docker", "", "target of its own"},
		{"nothing", "docker", "", "use embedded for hosts"},
	} {
		kind, err := machinesOf(map[string]string{"handler": tt.first, "/vm handler": tt.second})
		if kind != tt.want || (err == nil) != (tt.wrong == "") || err != nil && !strings.Contains(err.Error(), tt.wrong) {
			t.Errorf("%s and %s: %q, %v", tt.first, tt.second, kind, err)
		}
	}
}
