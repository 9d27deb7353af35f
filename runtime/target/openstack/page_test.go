package openstack

import (
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/openstack/openstacktest"
)

// between returns the text of docs/targets/openstack.md between two marks.
func between(t *testing.T, begin, end string) string {
	t.Helper()

	page, err := os.ReadFile("../../../docs/targets/openstack.md")
	_, text, found := strings.Cut(string(page), begin)
	if err != nil || !found {
		t.Fatalf("the page has no %q: %v", begin, err)
	}

	text, _, _ = strings.Cut(text, end)
	return text
}

// rightsAfter returns the policies in the last column of the table with a header.
func rightsAfter(t *testing.T, header string) (rights []string) {
	for row := range strings.Lines(between(t, header, "\n\n")) {
		cells := strings.Split(strings.TrimSuffix(strings.TrimSpace(row), "|"), "|")
		for _, name := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(cells[len(cells)-1], -1) {
			rights = append(rights, name[1])
		}
	}
	return rights
}

// live does everything that plans, a manager and "down" ask for a machine. meanwhile is called while it runs.
func live(t *testing.T, c *openstacktest.Cloud, s target.Spec, meanwhile func(target.Spec)) {
	t.Helper()

	h := newHandler(t)
	ctx := t.Context()
	wantEqual(t, "findings", h.Check(s.Properties), "[]")

	var errs [7]error
	errs[0] = h.Probe(ctx, s.Properties)
	_, errs[1] = h.Review(ctx, s)
	_, errs[2] = h.Usages(ctx, s.Properties)
	_, errs[3] = h.ReadParts(ctx, s.Properties)

	_, errs[4] = h.Volumes(ctx, s)
	_, s = up(t, h, s)
	_, errs[5] = h.Console(ctx, s)
	_, errs[6] = h.Compare(ctx, s)
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}

	meanwhile(s)
	s.ID = ""
	_, s = up(t, h, s)
	s.Properties[target.AllowKey] = "192.0.2.7"
	relabel(t, h, s)
	down(t, h, s)

	left, err := h.Leftovers(ctx, s.Properties, s.Key.Domain)
	for _, l := range left {
		err = errors.Join(err, h.Remove(ctx, s.Properties, l))
	}

	if err != nil {
		t.Error(err)
	}
}

func wantRights(t *testing.T, used, listed []string) {
	t.Helper()
	for _, right := range slices.Concat(used, listed) {
		in := slices.Contains(used, right)
		on := slices.Contains(listed, right)
		if in != on {
			t.Errorf("%s: used %t, on the page %t", right, in, on)
		}
	}
}

// The page shows the target that is proposed, and lists exactly the rights that the calls need.
func TestPage(t *testing.T) {
	c := openstacktest.Start(t)
	h := newHandler(t)
	s := specOf(c, nil)
	s.Properties = proposed(t, c, nil)
	s.Properties["handler"] = Name
	var keys []string
	for line := range strings.Lines(between(t, "```properties\n", "```")) {
		keys = append(keys, strings.Fields(line)[0])
	}
	if len(keys) != len(s.Properties) ||
		slices.ContainsFunc(keys, func(k string) bool { return s.Properties[k] == "" }) {
		t.Errorf("the page has %q, the proposal is %v", keys, s.Properties)
	}
	restart := func(s target.Spec, status string) {
		c.Change(s.ID, func(server *openstacktest.Server) { server.Status = status })
		up(t, h, s)
	}
	live(t, c, s, func(s target.Spec) {
		restart(s, "SHUTOFF")
		c.Permit(membersGroupName(s.Key), openstacktest.Rule{Protocol: "udp"})
	})
	wantLeft(t, c)
	basic := rightsAfter(t, "| Service | Policies |")
	wantRights(t, c.Rights(), basic)

	reserved := c.AddAddress()
	s.Properties = properties(c, map[string]string{
		keyBootVolume:                "20",
		keyServerGroup:               openstacktest.Group,
		keyAllocate:                  "false",
		"openstack.volume-type.data": "ssd",
		"openstack.delete-volume-on-termination.data": "false",
	})
	live(t, c, s, func(s target.Spec) {
		for _, status := range []string{"PAUSED", "SUSPENDED", "SHELVED"} {
			restart(s, status)
		}
		c.Change(s.ID, func(server *openstacktest.Server) { server.Status = "SOFT_DELETED" })
		down(t, h, s)
	})
	wantLeft(t, c, "address "+reserved)
	wantRights(t, append(c.Rights(), basic...), append(rightsAfter(t, "| For | Policies |"), basic...))
}
