//go:build e2e && soak

package cli

import (
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/runtime/target/azure/azuretest"
)

// The lamp goes from az login to its page, and leaves nothing in the subscription.
func TestPromotionToAzure(t *testing.T) {
	parallel(t, busy)
	packages, err := hosttest.SamplePackages("lamp")
	if err != nil {
		t.Fatal(err)
	}
	l := &laptop{dir: smallLamp(t)}
	azure := azuretest.New()
	l.cloud, _ = hosttest.NewCloud(t, packages...)
	azure.Hypervisor = l.cloud
	login := azure.Serve(t)
	l.user = newUser(t) // after the fake, because its cleanup needs that
	l.env = append(l.env, login...)

	l.roboconf(t, "164.36 USD a month", "env", "add", "staging", "--on", "azure", l.dir)
	l.roboconf(t, "stay allocated", "plan", "--to", "staging", l.dir)
	l.push(t)
	if err := l.page(); err != nil {
		t.Fatalf("%s: %v", l.url, err)
	}
	l.roboconf(t, "No drift", "drift", "--at", "staging", l.dir)
	machines := azure.IDs(azuretest.Machine)
	back := machines[slices.IndexFunc(machines, func(id string) bool { return strings.Contains(id, "/lamp-back-") })]
	for port, want := range map[string]bool{"22": true, "3306": false} {
		conn, err := net.DialTimeout("tcp", net.JoinHostPort(azure.PublicAddress(back).String(), port), time.Second)
		if open := err == nil && conn.Close() == nil; open != want {
			t.Errorf("port %s of the database: %v", port, err)
		}
	}

	l.roboconf(t, "Stopped and removed", "destroy", "--at", "staging", l.dir)
	if left := azure.IDs(""); left != nil {
		t.Errorf("left are %q", left)
	}
}
