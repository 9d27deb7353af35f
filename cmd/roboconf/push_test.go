package main

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/platform/ssh"
)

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
		if p.Kind != tt.want || (err == nil) != (tt.wrong == "") || err != nil && !strings.Contains(err.Error(), tt.wrong) {
			t.Errorf("%s and %s: %q, %v", tt.first, tt.second, p.Kind, err)
		}
	}
}

func TestQuestionOfBackNamesTheVersion(t *testing.T) {
	o := upOptions{back: true, confirm: "Return to the last good version?"}
	v := &api.AppVersion{Release: 2, Applied: time.Date(2026, 3, 2, 8, 30, 5, 0, time.Local)}
	if got := o.question(api.Plan{Version: v}); got != "Return to release 2, the version of 2026-03-02 08:30:05?" {
		t.Error(got)
	}
	if got := o.question(api.Plan{}); got != o.confirm {
		t.Errorf("with an older manager: %s", got)
	}
}
