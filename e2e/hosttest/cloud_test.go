//go:build e2e

package hosttest

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// Tests of clouds rely on this: a machine is only reached as its rules say, and does not reach this host.
func TestFirewallOfAGuest(t *testing.T) {
	packages, err := SamplePackages("lamp")
	if err != nil {
		t.Fatal(err)
	}

	c, here := NewCloud(t, packages...)
	l, err := net.Listen("tcp", here+":0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	g, err := c.Boot(fmt.Appendf(nil, "#!/bin/bash\n(: </dev/tcp/%s/%d) || echo laptop is closed\necho done with it\n",
		here, l.Addr().(*net.TCPAddr).Port))
	if err != nil {
		t.Fatal(err)
	}

	wait.Until(t, "the end of the boot", func() error {
		if console := g.Console(); !strings.Contains(console, "done with it") {
			return errors.New(console)
		}
		return nil
	})

	if !strings.Contains(g.Console(), "laptop is closed") {
		t.Error("the machine reaches this host")
	}

	_, public := g.Addresses()
	for _, step := range []struct {
		from netip.Addr
		port uint16
		open bool
	}{{c.Laptop(), 80, false}, {c.Laptop().Next(), 22, false}, {c.Laptop(), 22, true}} {
		rule := cloudtest.Rule{
			From:     netip.PrefixFrom(step.from, 32),
			Protocol: "tcp",
			First:    step.port,
			Last:     step.port,
		}

		if err := g.Admit([]cloudtest.Rule{rule}); err != nil {
			t.Fatal(err)
		}

		conn, err := net.DialTimeout("tcp", public.String()+":22", time.Second)
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) != step.open {
			t.Errorf("SSH with the rule %+v: %v", rule, err)
		}
	}

	if err := errors.Join(g.Stop(), g.Start(true)); err != nil {
		t.Fatal(err)
	}

	if _, now := g.Addresses(); now == public || !g.Running() {
		t.Errorf("after a stop it has the address %s, as before, or does not run", now)
	}
}
