package openstacktest

import (
	"net/netip"
	"slices"

	"github.com/roboconf/workbench/runtime/target/cloud/cloudtest"
)

// bootGuest starts the guest of a server without holding the lock, because that takes seconds.
func (c *Cloud) bootGuest(s *Server) {
	data := []byte(s.UserData)
	c.booting.Go(func() {
		guest, err := c.Hypervisor.Boot(data)

		c.mu.Lock()
		defer c.mu.Unlock()

		if err != nil {
			s.Fault = err.Error()
			s.Status = "ERROR"
			s.Task = ""
			return
		}

		s.guest = guest

		if s.Task != "spawning" {
			c.removeGuest(s)
			return
		}

		private, public := guest.Addresses()
		s.IP = private.String()
		if c.networks[s.Network].Shared { // a provider network translates nothing
			s.IP = public.String()
		}

		c.finishBuild(s)
		c.applyGuestRules()
	})
}

func (c *Cloud) removeGuest(s *Server) {
	if s.guest != nil {
		c.reportGuestError(s.guest.Remove())
		s.guest = nil
	}
}

func (c *Cloud) reportGuestError(err error) {
	if err != nil {
		c.t.Errorf("a guest of the cloud: %v", err)
	}
}

// applyGuestRules gives the guests the rules of their groups.
func (c *Cloud) applyGuestRules() {
	for _, s := range c.servers {
		if s.guest == nil {
			continue
		}

		var rules []cloudtest.Rule
		for _, r := range c.incomingRules(s) {
			for _, from := range c.sourcesOf(r, s.Network) {
				rules = append(rules, cloudtest.Rule{From: from, Protocol: r.Protocol, First: r.First, Last: r.Last})
			}
		}

		if !slices.Equal(rules, s.admitted) {
			s.admitted = rules
			c.reportGuestError(s.guest.Admit(rules))
		}
	}
}

// sourcesOf returns the addresses that a rule allows into a network.
func (c *Cloud) sourcesOf(r Rule, network string) (all []netip.Prefix) {
	if r.Remote == "" {
		return []netip.Prefix{netip.MustParsePrefix(r.sourcePrefix())}
	}

	for _, member := range sortedValues(c.servers) {
		if member.guest != nil && member.Network == network && slices.Contains(member.Groups, r.Remote) {
			all = append(all, netip.PrefixFrom(netip.MustParseAddr(member.IP), 32))
		}
	}

	return all
}

// syncPowerState marks a server whose guest has powered off as SHUTOFF, as Nova does (nova/compute/manager.py,
// _sync_instance_power_state).
func (s *Server) syncPowerState() {
	if s.guest != nil && s.Status == "ACTIVE" && s.Task == "" && !s.guest.Running() {
		s.Status = "SHUTOFF"
	}
}
