package remote

import (
	"testing"

	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/ssh"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ec2"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// The manager gets access to the hosts of an environment, also if its other machines are in a cloud.
func TestHostsBesideCloud(t *testing.T) {
	all := map[string]string{}
	target.Put(all, "", map[string]string{"handler": ec2.Name})
	target.Put(all, "/back", map[string]string{"handler": sshtarget.Name, "embedded.ip": "10.0.0.1"})

	r := &Application{env: environment.Environment{Target: all}}
	r.Platforms = platform.Registry{ssh.Platform()}
	if list := r.targetsNeedingAccess()[ssh.Platform().Access]; len(list) != 1 || list[0]["embedded.ip"] != "10.0.0.1" {
		t.Errorf("%q", list)
	}
}
