package fsmtest

import (
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/manager"
)

// LC-104, LC-62: all machines restart and swap their addresses. In any order of restart, no recipe gets an old
// address.
func TestNewAddressesBeforeAnythingStarts(t *testing.T) {
	for _, order := range [][]string{{vmDB, vmTC, vmLB}, {vmLB, vmTC, vmDB}, {vmTC, vmLB, vmDB}} {
		b := lamp(t)
		journals := map[string]*agent.Journal{}
		for _, path := range order {
			journals[path] = b.Kill(path)
		}

		now := map[string]string{vmDB: fakeAddress(vmTC), vmTC: fakeAddress(vmLB), vmLB: fakeAddress(vmDB)}
		b.Configure = func(c *agent.Config) { c.Address = now[c.Scope] }
		b.Recipe = func(r agent.Run) agent.Ended {
			for _, group := range r.View.Imports {
				for _, imp := range group.From {
					if want := now[model.Parent(imp.Path)]; imp.Vars[0].Value.Text != want {
						t.Errorf("after %v, %s of %s gets %s of %s, which is at %s",
							order, r.Op, r.View.Path, imp.Vars[0].Value.Text, imp.Path, want)
					}
				}
			}

			return agent.Ended{}
		}

		for _, path := range order {
			b.Boot(App, path, "another boot", journals[path])
			b.Settle()
		}

		want(t, b, "ST ST ST ST ST ST")
	}
}

// Recipes on a machine that runs on another machine get the new address of that one.
func TestNewAddressOfTheMachineBelow(t *testing.T) {
	b := New(&model.Application{
		Graph:     Graph("Host target exports ip", "Guest < Host target", "Server < Guest"),
		Instances: Tree("/host Host", "/host/guest Guest", "/host/guest/server Server"),
	})

	do(t, b, manager.DeployAndStart{})
	j := b.Kill("/host")
	b.Configure = func(c *agent.Config) { c.Address = "10.9.9.9" }
	b.Boot(App, "/host", "another boot", j)
	b.Settle()

	got := ""
	b.Recipe = func(r agent.Run) agent.Ended {
		for _, above := range r.View.Ancestors {
			if above.Path == "/host" {
				got = above.Exports[0].Value.Text
			}
		}
		return agent.Ended{}
	}

	do(t, b, stop("/host/guest/server"))
	if got != "10.9.9.9" {
		t.Errorf("the recipe gets the address %q for /host", got)
	}
}

// An importer that keeps running gets the new address of an agent, whether its machine or only its process restarted.
func TestRunningImporterGetsNewAddress(t *testing.T) {
	for _, reboot := range []bool{true, false} {
		b := lamp(t)
		b.Boot(App, vmDB, "first", b.Kill(vmDB))
		b.Settle()

		got := ""
		b.Recipe = func(r agent.Run) agent.Ended {
			for _, group := range r.View.Imports {
				for _, imp := range group.From {
					if model.Parent(imp.Path) == vmDB {
						got = imp.Vars[0].Value.Text
					}
				}
			}

			return agent.Ended{}
		}

		b.Configure = func(c *agent.Config) { c.Address = "203.0.113.9" }
		b.Boot(App, vmDB, map[bool]string{true: "second", false: "first"}[reboot], b.Kill(vmDB))
		b.Settle()
		if got != "203.0.113.9" {
			t.Errorf("reboot %t: the last recipe of the importer got the address %q", reboot, got)
		}

		want(t, b, "ST ST ST ST ST ST")
	}
}
