//go:build e2e && soak

package cli

import (
	"net"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
)

// The lamp goes from a clouds.yaml to its page, on machines that cannot reach the manager, and leaves nothing.
func TestPromotionToOpenStack(t *testing.T) {
	parallel(t, busy)
	packages, err := hosttest.SamplePackages("lamp")
	if err != nil {
		t.Fatal(err)
	}
	machines, _ := hosttest.NewCloud(t, packages...)
	service := openstacktest.Start(t)
	service.Hypervisor = machines
	l := &laptop{cloud: machines, user: newUser(t), dir: smallLamp(t)}
	login := filepath.Join(t.TempDir(), "clouds.yaml")
	clitest.Write(t, login, service.CloudsYAML("openstack"))
	l.env = append(l.env, "OS_CLIENT_CONFIG_FILE="+login, "OS_CLOUD=openstack", "OS_REGION_NAME=")

	t.Log(l.roboconf(t, "deploy -e staging", "env", "add", "staging", "--on", "openstack", "--yes", l.dir))
	plan := l.roboconf(t, "a router to public", "push", "--yes", "--to", "staging", l.dir)
	t.Log(plan)
	words := strings.Fields(plan)
	l.url = words[len(words)-1]
	if err := l.page(); err != nil {
		t.Fatalf("%s: %v", l.url, err)
	}
	if front, err := url.Parse(l.url); err != nil || front.Hostname() != service.FloatingAddress("/front") {
		t.Errorf("%s is not the address of the balancer: %v", l.url, err)
	}
	for port, open := range map[string]bool{"22": true, "3306": false} {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(service.FloatingAddress("/back"), port), 2*time.Second)
		if (err == nil && conn.Close() == nil) != open {
			t.Errorf("port %s of the database: %v", port, err)
		}
	}
	l.roboconf(t, "No drift", "drift", "--at", "staging", l.dir)

	l.killManagerOf(t, deployment.In(l.dir, "staging")) // the laptop is off at the end, and its user wants more time
	l.pass(t, 9*time.Hour)
	wait.True(t, "machines that are off", func() bool { return machines.Running(t) == 0 })
	l.change(t, "environments", "expires = 8h", "expires = 2d")
	if err := l.page(); err != nil {
		t.Error(err)
	}
	t.Log(l.roboconf(t, "removed", "destroy", "--at", "staging", l.dir))
	if left := service.Left(); left != nil {
		t.Errorf("left in the cloud: %q", left)
	}
}
