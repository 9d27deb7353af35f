package openstack

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
)

func review(t *testing.T, h *Handler, s target.Spec) target.Review {
	t.Helper()
	r, err := h.Review(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// wantLines checks that there are as many lines as texts, and that each has its text.
func wantLines(t *testing.T, lines []string, texts ...string) {
	t.Helper()

	for i, text := range texts {
		if len(lines) != len(texts) || !strings.Contains(lines[i], text) {
			t.Errorf("%q lack %q as line %d of %d", lines, text, i+1, len(texts))
		}
	}

	if texts == nil && lines != nil {
		t.Errorf("unexpected: %q", lines)
	}
}

func TestReviewSaysWhatIsCreated(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	s := sshSpec(c, "/vm")
	wantEqual(t, "review", review(t, h, s),
		"{[a network (DNS 9.9.9.9 1.1.1.1) a router to public security groups] true true [] [] [] [] []}")
	wantLeft(t, c)
	c.Limit("router", 1)
	c.Limit("security_group", 2)
	wantLines(t, i18n.Strings(review(t, h, s).Refusals),
		"1 of 1 routers are used", "1 of 2 security groups are used, the deployment needs 2")
	c.Limit("router", 2)
	c.Limit("security_group", 3)
	_, s = up(t, h, s)
	wantLines(t, i18n.Strings(review(t, h, s).Refusals)) // they exist
	end(t, c, h, s)
}

func TestReviewPrintsTheMissingRules(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	id := c.Permit("web")
	const create = "openstack security group rule create --protocol "
	s := sshSpec(c, "/vm", keySecurityGroup, "web", target.PortsKey, "80:80", target.AllowKey, "192.0.2.0/25")
	r := review(t, h, s)
	wantLines(t, i18n.Strings(r.Refusals), create+"tcp --dst-port 22 --remote-ip 192.0.2.0/25 "+id)
	wantLines(t, i18n.Strings(r.Cautions), create+"any --remote-group "+id+" "+id,
		create+"tcp --dst-port 80 --remote-ip 192.0.2.0/25 "+id)

	joining := specOf(c, map[string]string{keySecurityGroup: id, target.PortsKey: "80:80"})
	r = review(t, h, joining)
	wantLines(t, i18n.Strings(r.Refusals))
	wantLines(t, i18n.Strings(r.Cautions), "do not reach each other", "does not open port 80 to 0.0.0.0/0")

	c.Permit("web", openstacktest.Rule{Remote: id}, openstacktest.Rule{Protocol: "udp", First: 80, Last: 80},
		openstacktest.Rule{Protocol: "tcp", First: 22, Last: 22, Prefix: "192.0.2.1/32"})
	r = review(t, h, s)
	wantLines(t, i18n.Strings(r.Refusals))
	wantLines(t, i18n.Strings(r.Cautions), "does not open port 22", "does not open port 80")
	c.Permit("web", openstacktest.Rule{Protocol: "6", First: 20, Last: 90, Prefix: "192.0.2.0/24"})
	r = review(t, h, s)
	if r.OwnFirewall || r.Cautions != nil || r.Refusals != nil {
		t.Errorf("with all rules: %+v", r)
	}
}

func TestReviewOfAGivenNetwork(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	closed := c.AddNetwork("closed", openstacktest.Net{Range: "10.9.0.0/24"})
	r := review(t, h, specOf(c, map[string]string{keyNetwork: closed, keyPool: "", keyAllocate: ""}))
	wantLines(t, i18n.Strings(r.Cautions), "no router leads out of the network closed")
	pooled := specOf(c, map[string]string{keyNetwork: closed, keyAllocate: "", keyVolumes: ""})
	r = review(t, h, pooled)
	wantLines(t, i18n.Strings(r.Refusals), "no router connects the network closed with public")
	wantLines(t, i18n.Strings(r.Cautions), "no address of the pool public is free")
	c.AddAddress()
	_, err := target.Converge(t.Context(), h, pooled, target.Up, fast)
	wantError(t, err, target.Invalid, "by a router")

	empty := c.AddNetwork("empty", openstacktest.Net{})
	wantLines(t, i18n.Strings(review(t, h, sshSpec(c, "/vm", keyNetwork, empty)).Refusals), "has no subnet")
	open := c.AddNetwork("open", openstacktest.Net{Shared: true, Unprotected: true, Range: "198.51.100.0/24"})
	wantLines(t, i18n.Strings(review(t, h, sshSpec(c, "/vm", keyNetwork, open)).Refusals), "has no port security")
	wantLines(t, i18n.Strings(review(t, h, sshSpec(c, "/vm", keyNetwork, open, keySecurityGroup, "default")).Cautions),
		"all ports")
}

// Probe finds each mistake before a machine is paid for. If Nova refuses it, the advice is the same.
func TestUsualMistakes(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	c.AddNetwork("second", openstacktest.Net{Range: "10.9.0.0/24"})
	for _, one := range []struct {
		changed map[string]string
		advice  string
		refused bool
	}{
		{map[string]string{keyFlavor: openstacktest.Diskless}, "set " + keyBootVolume, true},
		{map[string]string{keyNetwork: ""}, keyNetwork, true},
		{
			map[string]string{keyImage: openstacktest.LargeImage},
			"needs a disk of 40 GB, the flavor small has 20",
			false,
		},
		{map[string]string{keyImage: openstacktest.LargeImage, keyBootVolume: "39"}, "raise " + keyBootVolume, false},
		{map[string]string{keyImage: "debian-12-fast"}, "one of the community needs its id", false},
		{map[string]string{"openstack.volume-type.data": "gold"}, "openstack.volume-type.data", false},
		{
			map[string]string{"openstack.volume-mount-point.data": "/srv/data"},
			"openstack.volume-mount-point.data",
			false,
		},
	} {
		s := specOf(c, one.changed)
		errs := []error{h.Probe(t.Context(), s.Properties)}
		if one.refused {
			_, err := h.Create(t.Context(), s)
			errs = append(errs, err)
		}

		for _, err := range errs {
			if err == nil || target.MayRetry(err) || !strings.Contains(err.Error(), one.advice) {
				t.Errorf("%v: %v", one.changed, err)
			}
		}
	}

	c.Refuse(func(r *http.Request) *openstacktest.Refusal { // only Nova sees the networks
		if strings.HasSuffix(r.URL.Path, "/networks") {
			return &openstacktest.Refusal{Status: http.StatusForbidden}
		}
		return nil
	})

	_, err := h.Create(t.Context(), specOf(c, map[string]string{keyNetwork: "", keyPool: "", keyAllocate: ""}))
	wantError(t, err, target.Invalid,
		"Multiple possible networks found, use a Network ID to be more specific.; "+nameNetworkAdvice)
	wantLeft(t, c)
}

func TestIDsAreNoDrift(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	for flavor, image := range map[string]string{
		openstacktest.FlavorID: openstacktest.HiddenImage, openstacktest.UnlistedFlavor: openstacktest.CommunityImage,
	} {
		s := specOf(c, map[string]string{keyFlavor: flavor, keyImage: image, keySecurityGroup: c.Permit("default")})
		if err := h.Probe(t.Context(), s.Properties); err != nil {
			t.Error(err)
		}

		m, s := up(t, h, s)
		wantEqual(t, "drift", fmt.Sprint(h.Compare(t.Context(), s)), "[] <nil>")
		c.Change(m.ID, func(s *openstacktest.Server) {
			s.Flavor = "large"
			s.Image = openstacktest.ImageID
		})

		name := map[string]string{openstacktest.FlavorID: "small", openstacktest.UnlistedFlavor: "reserved"}[flavor]
		wantEqual(t, "changed", fmt.Sprint(h.Compare(t.Context(), s)),
			fmt.Sprintf("[{image %s %s} {size %s large}] <nil>", image, openstacktest.ImageID, name))
		end(t, c, h, s)
	}
}

func TestQuotaIsOnlyAdvice(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	ctx := t.Context()
	s := sshSpec(c, "/vm")

	throttled := map[string]bool{}
	c.Refuse(func(r *http.Request) *openstacktest.Refusal {
		switch path := r.URL.Path; {
		case strings.HasSuffix(path, "/limits"):
			return &openstacktest.Refusal{
				Status: http.StatusForbidden,
				Kind:   "forbidden",
				Text:   "Policy doesn't allow it",
			}
		case !throttled[path] && (strings.HasSuffix(path, "/tokens") || strings.HasSuffix(path, "/networks")):
			throttled[path] = true
			return &openstacktest.Refusal{Status: http.StatusTooManyRequests}
		}

		return nil
	})

	if err := h.Probe(ctx, s.Properties); err != nil || len(throttled) != 2 {
		t.Errorf("with %v throttled: %v", throttled, err)
	}

	all, err := h.Usages(ctx, s.Properties)
	wantError(t, err, target.Credentials, "Policy")
	if len(all) != 1 || all[0].Name != "floating addresses" {
		t.Errorf("what could be read is %+v", all)
	}
}

func TestConsole(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	ctx := t.Context()
	s := specOf(c, nil)
	wantEqual(t, "without a machine", fmt.Sprint(h.Console(ctx, s)), "<nil>")

	m, s := up(t, h, s)
	c.Change(m.ID, func(s *openstacktest.Server) { s.Console = "first\n" + strings.Repeat("more\n", 300) + "last" })
	if text, err := h.Console(ctx, s); err != nil ||
		!strings.HasPrefix(text, "more") || !strings.HasSuffix(text, "last") {
		t.Errorf("it printed %q, %v", text, err)
	}

	c.Change(m.ID, func(s *openstacktest.Server) { s.Status = "BUILD" })
	wantEqual(t, "while it is built", fmt.Sprint(h.Console(ctx, s)), "<nil>")
}

func TestVolumesOfAModel(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	ctx := t.Context()

	s := specOf(c, map[string]string{"openstack.volume-size.logs": "7"})
	for range 2 {
		h.AddVolume(s.Properties, "logs", 1)
		h.AddVolume(s.Properties, "db", 10)
	}

	wantEqual(t, "findings", h.Check(s.Properties), "[]")
	wantEqual(t, "parts", h.Parts(s.Properties)[1:4], "[{volume   5} {volume   7} {volume   10}]")
	wantEqual(t, "before", fmt.Sprint(h.Devices(ctx, s, "db")), "[] <nil>")

	_, s = up(t, h, s)
	plan, _ := h.Volumes(ctx, s)
	paths, err := h.Devices(ctx, s, "db")
	if err != nil || len(paths) == 0 || paths[0] != "/dev/disk/by-id/virtio-"+plan.Wanted[2].Existing.ID[:20] {
		t.Errorf("the volume is at %q, %v", paths, err)
	}

	down(t, h, s)
	wantLeft(t, c, "volume roboconf-lamp-vm-db", "volume roboconf-lamp-vm-logs")
}
