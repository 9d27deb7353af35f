package openstack

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// sshSpec returns a machine without volumes to which the manager connects. Each further key is followed by its value.
func sshSpec(c *openstacktest.Cloud, scope string, more ...string) target.Spec {
	s := specOf(c, nil)
	s.Key.Scope = scope
	s.Origin.Environment = "staging"

	s.Properties = overSSH(c, map[string]string{keyVolumes: ""})
	for pair := range slices.Chunk(more, 2) {
		s.Properties[pair[0]] = pair[1]
	}

	return s
}

// kinds returns the kinds of what is in the project.
func kinds(c *openstacktest.Cloud) string {
	var all []string
	for _, one := range c.Left() {
		all = append(all, strings.Fields(one)[0])
	}
	return strings.Join(all, " ")
}

func wantEqual(t *testing.T, what string, got any, want string) {
	t.Helper()
	if text := fmt.Sprint(got); text != want {
		t.Errorf("%s: %s, want %s", what, text, want)
	}
}

// end destroys some machines, removes what they shared in one pass, and expects an empty project.
func end(t *testing.T, c *openstacktest.Cloud, h *Handler, specs ...target.Spec) {
	t.Helper()

	for _, s := range specs {
		down(t, h, s)
	}

	if err := targettest.Do(t.Context(), h, targettest.OpClean, specs[0]); err != nil {
		t.Error(err)
	}

	wantLeft(t, c)
}

func relabel(t *testing.T, h *Handler, s target.Spec) {
	t.Helper()
	if err := h.Relabel(t.Context(), s); err != nil {
		t.Fatal(err)
	}
}

// Twelve machines need three groups, where the default quota is ten.
func TestConcurrentMachinesShareOneNetwork(t *testing.T) {
	c := openstacktest.Start(t)
	var specs []target.Spec
	var creations sync.WaitGroup
	for n := range 12 {
		s := sshSpec(c, fmt.Sprint("/vm", n), target.PortsKey, []string{"", "80:80"}[n%2])
		specs = append(specs, s)
		creations.Go(func() {
			if _, err := target.Converge(t.Context(), newHandler(t), s, target.Up, fast); err != nil {
				t.Error(err)
			}
		})
	}

	creations.Wait()
	shared := strings.NewReplacer("address ", "", " server", "").Replace(kinds(c))
	wantEqual(t, "shared", shared, "group group group network router")
	end(t, c, newHandler(t), specs...)
}

// TG-120: after a kill at any step of a creation, each resource exists once.
func TestNothingIsDoubledByAKill(t *testing.T) {
	for n, died := 0, true; died; n++ {
		c := openstacktest.Start(t)
		h := newHandler(t)
		s := sshSpec(c, "/vm")
		died = dies(t, n, targettest.OpCreate, s)

		m, s := up(t, h, s)
		wantEqual(t, fmt.Sprint("cut ", n), kinds(c), "address group group network router server")
		wantEqual(t, fmt.Sprint("cut ", n), c.Open(m.ID), "[22 from 0.0.0.0/0]")
		end(t, c, h, s)
	}
}

// A request of a killed process can arrive after another process has made the same.
func TestLateTwinsAreDeleted(t *testing.T) {
	c := openstacktest.Start(t)

	h := newHandler(t)
	one, first := up(t, h, sshSpec(c, "/one"))
	s, _ := h.readSettings(first.Properties)
	p, err := h.openProject(t.Context(), s.account)
	if err != nil {
		t.Fatal(err)
	}

	l, _ := p.chooseLayout(t.Context(), s)
	for collection, fields := range map[string]map[string]any{
		collectionNetworks: {},
		collectionGroups:   {},
		collectionRouters:  {"external_gateway_info": map[string]string{"network_id": l.pool.ID}},
	} {
		if _, err := p.ensureResource(t.Context(), collection, nil,
			first, membersGroupName(first.Key), fields, nil); err != nil {
			t.Fatal(err)
		}
	}

	two, second := up(t, h, sshSpec(c, "/two"))
	wantEqual(t, "after the next machine", kinds(c), "address address group group network router server server")
	wantEqual(t, "its network", c.NetworkOf(two.ID).ID, c.NetworkOf(one.ID).ID)
	end(t, c, h, first, second)
}

func TestSharedResourcesStayWhileTheyAreUsed(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	ctx := t.Context()
	s := sshSpec(c, "/vm")
	s.Key.App = strings.Repeat("long", 60)
	m, s := up(t, h, s)
	guest := specOf(c, map[string]string{keyNetwork: c.NetworkOf(m.ID).ID, keyVolumes: ""})
	guest.Key.Domain = "other"
	down(t, h, s)
	left, err := h.Leftovers(ctx, s.Properties, "d")
	var order []string
	for _, l := range left {
		order = append(order, l.Kind+" of "+l.Key.Domain+l.Key.Scope+" "+l.Origin.Environment)
	}
	const want = "[router of d staging network of d staging security group of d staging security group of d staging]"
	wantEqual(t, "left", order, want)
	if err != nil || t.Failed() {
		t.Fatal(err)
	}

	s.ID = ""
	if _, err := h.Create(ctx, s); err != nil { // it has no port yet
		t.Fatal(err)
	}
	for _, l := range left {
		wantError(t, h.Remove(ctx, s.Properties, l), target.Conflict, "a machine still uses it")
		l.Key.Domain = "other"
		if err := h.Remove(ctx, s.Properties, l); err != nil {
			t.Error(err)
		}
	}
	wantEqual(t, "with a new machine", kinds(c), "group group network router server")
	down(t, h, s)
	_, guest = up(t, h, guest)
	wantError(t, h.Remove(ctx, s.Properties, left[0]), target.Conflict, guest.ID+" is still in its network")
	end(t, c, h, s, guest)
}

func TestSharedResourcesAreListedWhileTheLastServerIsDeleted(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)

	m, s := up(t, h, sshSpec(c, "/vm"))
	wantEqual(t, "while it runs", fmt.Sprint(h.Leftovers(t.Context(), s.Properties, "d")), "[] <nil>")
	for _, step := range []struct{ status, task string }{{"ACTIVE", "deleting"}, {"DELETED", ""}} {
		c.Change(m.ID, func(s *openstacktest.Server) {
			s.Status = step.status
			s.Task = step.task
		})

		left, err := h.Leftovers(t.Context(), s.Properties, "d")
		if err != nil || len(left) != 4 || !target.MayRetry(h.Remove(t.Context(), s.Properties, left[0])) {
			t.Errorf("left with %+v: %+v, %v", step, left, err)
		}
	}
}

func TestOwnSubnet(t *testing.T) {
	for name, one := range map[string]struct {
		pool, other openstacktest.Net
		given, want string
	}{
		"no name servers anywhere": {want: "10.213.0.0/22 [9.9.9.9 1.1.1.1]"},
		"those of the target":      {given: "10.213.0.2", want: "192.168.212.0/22 [10.213.0.2]"},
		"a pool of private addresses": {
			pool: openstacktest.Net{Range: "10.0.0.0/8"}, want: "192.168.212.0/22 [9.9.9.9 1.1.1.1]",
		},
		"those of another subnet that are outside of it": {
			other: openstacktest.Net{Range: "172.16.0.0/24", NameServers: []string{"172.16.0.2", "192.0.2.53"}},
			want:  "10.213.0.0/22 [192.0.2.53]",
		},
	} {
		c := openstacktest.Start(t)
		h := newHandler(t)
		one.pool.External = true
		one.pool.Default = true

		if one.pool.Range != "" {
			c.AddNetwork("campus", one.pool)
		}

		c.AddNetwork("other", one.other)
		m, s := up(t, h, sshSpec(c, "/vm", keyNameServers, one.given))
		n := c.NetworkOf(m.ID)
		wantEqual(t, name, fmt.Sprint(n.Range, " ", n.NameServers), one.want)
		end(t, c, h, s)
	}
}

func TestCloudWithOnlyAProviderNetwork(t *testing.T) {
	for _, routing := range []bool{false, true} {
		c := openstacktest.Start(t)
		h := newHandler(t)
		c.RemoveNetworks(routing)

		s := sshSpec(c, "/vm")
		wantError(t, h.Probe(t.Context(), s.Properties), target.Invalid, "no network that machines can join")

		id := c.AddNetwork("provider", openstacktest.Net{Shared: true, External: !routing, Range: "10.0.0.0/16"})
		wantEqual(t, "proposed", proposed(t, c, nil)[keyNetwork], id)
		wantEqual(t, "review", review(t, h, s),
			"{[security groups] true true [machines get no public address, "+
				"so the manager must reach 10.0.0.0/16 in the network provider] [] [] [] []}")
		wantEqual(t, "parts", fmt.Sprint(h.ReadParts(t.Context(), s.Properties)), "[{machine small  0}] <nil>")

		m, s := up(t, h, s)
		wantEqual(t, "created", kinds(c), "group group server")
		if !strings.HasPrefix(m.Address, "10.0.") {
			t.Errorf("its address is %q", m.Address)
		}

		end(t, c, h, s)
	}
}

func TestGivenNetworkGetsAddressesOfItsRouter(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	reserved := c.AddAddress()

	m, s := up(t, h, sshSpec(c, "/vm", keyNetwork, openstacktest.Network, keySecurityGroup, "default"))
	relabel(t, h, s)
	if m.Address == reserved || !strings.HasPrefix(m.Address, "203.0.113.") || len(c.Open(m.ID)) > 0 {
		t.Errorf("it is at %s and opens %q; %s is the user's", m.Address, c.Open(m.ID), reserved)
	}

	down(t, h, s)
	wantLeft(t, c, "address "+reserved)
}

func TestSeveralExternalNetworks(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	c.AddNetwork("campus", openstacktest.Net{External: true, Range: "198.51.100.0/24"})
	wantError(t, h.Probe(t.Context(), sshSpec(c, "/vm").Properties), target.Invalid, "name one in "+keyPool)

	_, s := up(t, h, sshSpec(c, "/vm", keyPool, "campus"))
	_, err := h.Create(t.Context(), sshSpec(c, "/other", keyPool, openstacktest.Pool))
	wantError(t, err, target.Invalid, "does not lead to public")
	end(t, c, h, s)
}

// Nova would refuse a target that names no network as soon as a deployment has made one.
func TestJoiningMachinesIgnoreNetworksOfDeployments(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	_, staging := up(t, h, sshSpec(c, "/vm"))
	old := specOf(c, map[string]string{keyNetwork: "", keyVolumes: ""})
	old.Key.Domain = "old"

	m, old := up(t, h, old)
	wantEqual(t, "its network", c.NetworkOf(m.ID).ID, openstacktest.Network)
	end(t, c, h, staging, old)
}

func TestJoiningMachinesNeedNoNewRights(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	ctx := t.Context()

	c.Refuse(func(r *http.Request) *openstacktest.Refusal {
		for _, path := range []string{"/routers", "/networks", "/subnets", "/security-group", "/quotas", "keypairs"} {
			if strings.Contains(r.URL.Path, path) {
				return &openstacktest.Refusal{
					Status: http.StatusForbidden,
					Kind:   "NeutronError",
					Text:   "disallowed by policy",
				}
			}
		}

		return nil
	})

	_, s := up(t, h, specOf(c, map[string]string{keyNetwork: "", keyPool: "", keyAllocate: ""}))
	relabel(t, h, s)
	wantEqual(t, "drift", fmt.Sprint(h.Compare(ctx, s)), "[] <nil>")
	if _, err := h.Usages(ctx, s.Properties); err != nil {
		t.Error(err)
	}

	if err := h.Probe(ctx, s.Properties); err != nil {
		t.Error(err)
	}

	end(t, c, h, s)
}

func TestMembersAreAdmittedByTheirPublicAddresses(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	db, first := up(t, h, sshSpec(c, "/db", target.AddressKey, target.AddressPublic, target.AllowKey, "192.0.2.1"))
	_, second := up(t, h, sshSpec(c, "/web"))

	relabel(t, h, first)
	wantEqual(t, "open", c.Open(db.ID), "[22 from 192.0.2.1/32 all from 203.0.113.1/32 all from 203.0.113.2/32]")
	down(t, h, second)
	wantEqual(t, "after one has left", c.Open(db.ID), "[22 from 192.0.2.1/32 all from 203.0.113.1/32]")
	end(t, c, h, first)
}

func TestChangedFirewallIsADriftAndIsRepaired(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	m, s := up(t, h, sshSpec(c, "/vm", target.AllowKey, "192.0.2.1"))
	wantEqual(t, "at first", fmt.Sprint(h.Compare(t.Context(), s)), "[] <nil>")

	users := c.Permit("monitoring", openstacktest.Rule{Protocol: "tcp", First: 9100, Last: 9100})
	var outer string
	c.Change(m.ID, func(s *openstacktest.Server) {
		outer = s.Groups[1]
		s.Groups = append(s.Groups, users)
	})

	c.Permit(outer, openstacktest.Rule{Protocol: "tcp", First: 3306, Last: 3306})
	wantEqual(t, "changed", fmt.Sprint(h.Compare(t.Context(), s)),
		"[{firewall 22/tcp from 192.0.2.1/32 22/tcp from 192.0.2.1/32, 3306/tcp from 0.0.0.0/0}] <nil>")
	relabel(t, h, s)
	wantEqual(t, "repaired", c.Open(m.ID), "[22 from 192.0.2.1/32 9100 from 0.0.0.0/0]")
	s.Properties[target.AllowKey] = "192.0.2.2"
	relabel(t, h, s)
	wantEqual(t, "moved", c.Open(m.ID), "[22 from 192.0.2.2/32 9100 from 0.0.0.0/0]")
	end(t, c, h, s)
}
