//go:build e2e && soak

package openstack_test

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/layer3/routers"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/extensions/security/groups"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/networks"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"
	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/subnets"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
	"github.com/roboconf/workbench/runtime/target/targettest"
)

// emptyProject is a project without a network, and the target that is proposed for it.
type emptyProject struct {
	project
	target map[string]string
}

// TestRealServicesOverSSH goes from an openrc file to machines in a network of their own, and back to nothing.
func TestRealServicesOverSSH(t *testing.T) {
	for name, value := range map[string]string{
		"OS_CLOUD": "", "OS_AUTH_URL": keystoneOf(t), "OS_USERNAME": "empty", "OS_PASSWORD": openstacktest.Password,
		"OS_PROJECT_NAME": "empty", "OS_USER_DOMAIN_NAME": "Default", "OS_PROJECT_DOMAIN_ID": "default",
	} {
		t.Setenv(name, value)
	}

	proposal, err := newHandler(t).Propose(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}

	p := emptyProject{projectOf(t, "empty", "empty"), map[string]string{"connect": "ssh", "allow": "192.0.2.0/24"}}
	for _, s := range proposal.Settings {
		p.target[s.Key] = s.Value
	}

	t.Logf("proposed: %+v", proposal.Questions)

	for key, want := range map[string]string{
		"flavor-name": "medium", "image-name": openstacktest.ImageID,
		"floating-ip-pool": "public", "region-name": "RegionOne",
	} {
		if got := p.target["openstack."+key]; got != want {
			t.Fatalf("%s is %q, not %s", key, got, want)
		}
	}

	t.Run("plan", p.plans)
	t.Run("two machines", p.deploys)
	t.Run("cut between any two changes", p.cuts)
}

// spec returns a machine of the target with more keys, each followed by its value.
func (p emptyProject) spec(scope string, more ...string) target.Spec {
	s := target.Spec{
		Key:        target.Key{Domain: "laptop", App: "lamp", Scope: scope, Gen: 1},
		Origin:     target.Origin{Environment: "staging"},
		Properties: maps.Clone(p.target),
		UserData:   "#!/bin/sh\n",
	}

	for pair := range slices.Chunk(more, 2) {
		s.Properties[pair[0]] = pair[1]
	}

	return s
}

func wantText(t *testing.T, got any, want string) {
	t.Helper()
	if text := fmt.Sprintf("%+v", got); !strings.Contains(text, want) {
		t.Errorf("%s lacks %q", text, want)
	} else {
		t.Log(text)
	}
}

func (p emptyProject) plans(t *testing.T) {
	h := newHandler(t)
	ctx := t.Context()
	for _, image := range []string{openstacktest.ImageID, openstacktest.HiddenImage, openstacktest.CommunityImage} {
		if err := h.Probe(ctx, p.spec("/vm", "openstack.image-name", image).Properties); err != nil {
			t.Error(err)
		}
	}
	diskless := p.spec("/vm", "openstack.flavor-name", "diskless")
	wantText(t, h.Probe(ctx, diskless.Properties), "has no disk; set openstack.boot-volume-size")
	_, err := h.Create(ctx, diskless)
	wantText(t, err, "zero disk.; set openstack.boot-volume-size")
	p.clean(t)
	typed := p.spec("/vm", "openstack.use-block-storage", "data", "openstack.volume-type.data", "gold")
	wantText(t, h.Probe(ctx, typed.Properties), "no volume type gold")
	wantText(t, fmt.Sprint(h.Usages(ctx, p.target)), "floating addresses 50 0 1}] <nil>")
	wantText(t, fmt.Sprint(h.Review(ctx, p.spec("/vm"))),
		"a router to public security groups] true true [] [] [] [] []} <nil>")

	review, err := h.Review(ctx, p.spec("/vm", "openstack.security-group", "default"))
	if err != nil || len(review.Cautions) > 0 {
		t.Errorf("the default group: %+v, %v", review, err)
	}
	wantText(t, review.Refusals, "--protocol tcp --dst-port 22 --remote-ip 192.0.2.0/24")
}

func (p emptyProject) converge(t *testing.T, s target.Spec, goal target.Goal) target.Machine {
	t.Helper()
	m, err := target.Converge(t.Context(), newHandler(t), s, goal, options())
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func (p emptyProject) deploys(t *testing.T) {
	h := newHandler(t)
	ctx := t.Context()
	web := p.spec("/web", "machine.ports", "80:80, 53:53/udp", "openstack.flavor-name", "3")
	db := p.spec("/db", "openstack.delete-volume-on-termination.data", "true")
	h.AddVolume(db.Properties, "data", 1)
	first := p.converge(t, web, target.Up)
	second := p.converge(t, db, target.Up)
	wantText(t, first.Address, "203.0.113.")
	p.wantOpen(t, first, "22/tcp 192.0.2.0/24, 53/udp 192.0.2.0/24, 80/tcp 192.0.2.0/24, members")
	p.wantOpen(t, second, "22/tcp 192.0.2.0/24, members")
	p.wantShared(t, "group group group network router")
	wantText(t, all(t, subnets.List(p.network, nil), subnets.ExtractSubnets)[0].DNSNameservers, "9.9.9.9")
	wantText(t, fmt.Sprint(h.Console(ctx, web)), "FAKE CONSOLE OUTPUT")
	wantText(t, fmt.Sprint(h.Devices(ctx, db, "data")), "/dev/disk/by-id/virtio-")
	wantText(t, fmt.Sprint(h.Compare(ctx, web)), "[] <nil>")
	wantText(t, fmt.Sprint(h.Leftovers(ctx, p.target, "")), "[] <nil>")

	own := all(t, ports.List(p.network, ports.ListOpts{DeviceID: first.ID}), ports.ExtractPorts)[0].NetworkID
	given := p.spec("/vm", "openstack.network-id", own, "openstack.floating-ip-pool", "")
	wantText(t, fmt.Sprint(h.Review(ctx, given)), "{[security groups] true true [] [] [] [] []} <nil>")
	wantText(t, fmt.Sprint(h.ReadParts(ctx, given.Properties)), "{address")

	web.Properties["allow"] = "0.0.0.0/0"
	web.Properties["machine.ports"] = "443:443"
	web.Properties["address"] = "public"
	for range 2 {
		if err := h.Relabel(ctx, web); err != nil {
			t.Error(err)
		}
	}
	public := slices.Sorted(slices.Values([]string{"0/ " + first.Address + "/32", "0/ " + second.Address + "/32"}))
	p.wantOpen(t, first, strings.Join(public, ", ")+", 22/tcp 0.0.0.0/0, 443/tcp 0.0.0.0/0, members")
	p.wantShared(t, "group group group network router")
	p.converge(t, web, target.Gone)
	p.wantOpen(t, second, "0/ "+second.Address+"/32, 22/tcp 192.0.2.0/24, members")
	p.converge(t, db, target.Gone)
	p.clean(t)
}

// cuts kills one process after another, each after one change whose answer is lost, until the work is done.
func (p emptyProject) cuts(t *testing.T) {
	repeat := func(op targettest.Op, s target.Spec) {
		counted := func(r *http.Request) bool { return changes(r) && !strings.HasSuffix(r.URL.Path, "/metadata") }
		for n := range 20 {
			if h := newHandler(t); !targettest.DoUntilRequest(t, h, h.Client(), counted, 1, op, s) {
				t.Logf("%s ended after %d kills", op, n)
				return
			}
		}

		t.Fatalf("%s does not end", op)
	}

	s := p.spec("/web", "machine.ports", "80:80")
	repeat(targettest.OpCreate, s)

	m := p.converge(t, s, target.Up)
	s.Properties["allow"] = "198.51.100.7"
	repeat(targettest.OpRelabel, s)
	p.wantOpen(t, m, "22/tcp 198.51.100.7/32, 80/tcp 198.51.100.7/32, members")
	p.wantShared(t, "group group network router")
	if left := leftIn(t, p.project); len(left) != 2 {
		t.Errorf("one server and its address are %q", left)
	}

	s.ID = m.ID // as a manager has it; without it, a server that is being deleted counts as gone
	p.converge(t, s, target.Gone)
	repeat(targettest.OpClean, s)
	p.wantShared(t, "")
	p.clean(t)
}

// clean removes what the deployment has left, and checks that the project is empty again.
func (p emptyProject) clean(t *testing.T) {
	t.Helper()

	wait.Until(t, "an empty project", func() error {
		if err := targettest.Do(t.Context(), newHandler(t), targettest.OpClean, p.spec("/vm")); err != nil {
			return wait.Stop(err)
		}

		if left := append(leftIn(t, p.project), p.shared(t)...); len(left) > 0 {
			return fmt.Errorf("it has %q", left)
		}

		return nil
	})
}

// shared returns the kind of each group, network and router that the project did not have at first.
func (p emptyProject) shared(t *testing.T) (kinds []string) {
	t.Helper()

	for _, g := range all(t, groups.List(p.network, groups.ListOpts{}), groups.ExtractGroups) {
		if g.Name != "default" {
			kinds = append(kinds, "group")
		}
	}

	for _, n := range all(t, networks.List(p.network, nil), networks.ExtractNetworks) {
		if n.Name != "public" {
			kinds = append(kinds, "network")
		}
	}

	for range all(t, routers.List(p.network, routers.ListOpts{}), routers.ExtractRouters) {
		kinds = append(kinds, "router")
	}

	return kinds
}

func (p emptyProject) wantShared(t *testing.T, want string) {
	t.Helper()
	if got := strings.Join(p.shared(t), " "); got != want {
		t.Errorf("the project has %q, not %q", got, want)
	}
}

// wantOpen checks the incoming rules of all groups of a machine.
func (p emptyProject) wantOpen(t *testing.T, m target.Machine, want string) {
	t.Helper()

	port := all(t, ports.List(p.network, ports.ListOpts{DeviceID: m.ID}), ports.ExtractPorts)[0]
	var open []string
	for _, g := range all(t, groups.List(p.network, groups.ListOpts{}), groups.ExtractGroups) {
		for _, r := range g.Rules {
			switch {
			case r.Direction != "ingress" || !slices.Contains(port.SecurityGroups, g.ID):
			case r.RemoteGroupID == g.ID && r.Protocol == "":
				open = append(open, "members")
			default:
				open = append(open, fmt.Sprintf("%d/%s %s", r.PortRangeMin, r.Protocol, r.RemoteIPPrefix))
			}
		}
	}

	slices.Sort(open)
	if strings.Join(open, ", ") != want {
		t.Errorf("%s is open for %q, not %q", m.Key.Scope, open, want)
	}
}
