//go:build e2e

package deployment_test

import (
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/platform/ssh"
)

// The lamp runs on four hosts that are reached over SSH, as it does in containers.
func TestHostsOfLamp(t *testing.T) {
	t.Parallel()

	e2e.Docker.Require(t)
	hosts := hosttest.Start(t, 4, packagesOf(t, "lamp")...)
	s := startLab(t, "lamp", func(o *deployment.Options) {
		hosttest.ShrinkLamp(t, o.Source)
		o.Machines = ssh.Kind
		o.Environment = "staging"
		o.Target = hosts.Target(4)
	})

	s.asForetold(t, "lamp")
	s.checked(t, "/front")
	s.gone(t)
	hosts.CheckNoLeftovers(t)

	// Only the hosts of the Tomcats have that folder.
	const list = "test ! -d /var/lib/lamp || ls -A /var/lib/lamp; ps -e -o args | grep -E '[h]aproxy|[m]ariadbd|[t]omcat'"
	for _, address := range hosts.Addresses {
		if left := hosts.Run(t, address, list); left != "" {
			t.Errorf("the recipes left on %s:\n%s", address, left)
		}
	}
}

// packagesOf returns the Debian packages that the recipes of a sample would install on its machines.
func packagesOf(t *testing.T, sample string) []string {
	t.Helper()
	list, err := hosttest.SamplePackages(sample)
	if err != nil {
		t.Fatal(err)
	}
	return list
}
