//go:build e2e

package ec2_test

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/internal/codec/javaprops"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
)

// blockOfThePage returns the example of docs/targets/ec2.md with a beginning.
func blockOfThePage(t *testing.T, beginning string) string {
	t.Helper()

	page, err := os.ReadFile(testenv.Path(t, "docs", "targets", "ec2.md"))
	_, rest, found := strings.Cut(string(page), "```\n"+beginning)
	if err != nil || !found {
		t.Fatalf("the page has no %s: %v", beginning, err)
	}

	block, _, _ := strings.Cut(rest, "```")
	return beginning + block
}

func propertiesOfThePage(t *testing.T, beginning string) map[string]string {
	t.Helper()

	entries, err := javaprops.Decode(blockOfThePage(t, beginning))
	if err != nil {
		t.Fatal(err)
	}

	properties := map[string]string{}
	for _, e := range entries {
		properties[e.Key] = e.Value
	}

	return properties
}

// clean removes all leftovers of the deployment of spec.
func clean(t *testing.T, a *account, properties map[string]string) {
	t.Helper()

	h := newHandler(t)
	wait.Until(t, "an empty account", func() error {
		all, err := h.Leftovers(t.Context(), properties, "d")
		for _, l := range all {
			err = errors.Join(err, h.Remove(t.Context(), properties, l))
		}

		if left := a.Left(t); err == nil && left != nil {
			err = errors.New(strings.Join(left, ", "))
		}

		return err
	})
}

// live calls everything that the commands do, from the plan to the removal.
func live(t *testing.T, a *account, properties map[string]string) {
	t.Helper()

	h := newHandler(t)
	ctx := t.Context()
	s := spec("/vm", properties)

	if found := h.Check(properties); len(found) > 0 {
		t.Errorf("%v: %+v", properties, found)
	}

	parts, errParts := h.ReadParts(ctx, properties)

	_, errReview := h.Review(ctx, s)
	_, errUsages := h.Usages(ctx, properties)
	_, errVolumes := h.Volumes(ctx, s)
	_, errPrices := h.FetchPrices(ctx, properties, parts)
	if err := errors.Join(h.Probe(ctx, properties), errParts, errReview, errUsages, errVolumes, errPrices); err != nil {
		t.Fatal(err)
	}

	s.ID = up(t, s).ID
	a.ChangeInstanceState(t, s.ID, "stopped", "Client.UserInitiatedShutdown")
	up(t, s)
	s.Properties["allow"] = "192.0.2.1"

	_, errCompare := h.Compare(ctx, s)
	console, errConsole := h.Console(ctx, s)
	if err := errors.Join(errCompare, errConsole, h.Relabel(ctx, s)); err != nil || console != s.ID+" login:\r\n" {
		t.Fatalf("the console has %q, %v", console, err)
	}

	down(t, s)
	clean(t, a, properties)
}

// The targets of the page give machines, with exactly the rights that it lists.
func TestRightsOfThePage(t *testing.T) {
	var policy struct{ Statement []struct{ Action []string } }
	if err := json.Unmarshal([]byte(blockOfThePage(t, `{"Version"`)), &policy); err != nil {
		t.Fatal(err)
	}
	a := newAccount(t, nil)
	a.login(t)
	var listed []string
	needs := func(more []string) {
		t.Helper()
		for _, right := range more {
			listed = append(listed, strings.TrimPrefix(right, "ec2:"))
		}
		slices.Sort(listed)
		if called := slices.Compact(slices.Sorted(slices.Values(a.View(t).Calls))); !slices.Equal(called, listed) {
			t.Errorf("called: %v\nlisted: %v", called, listed)
		}
	}
	properties := propertiesOfThePage(t, "handler")
	properties["ec2.ami"] = ec2test.Image
	p, err := newHandler(t).Propose(t.Context(), nil)
	proposed := propertiesOf(p)
	proposed["handler"] = "iaas-ec2"
	proposed["connect"] = "ssh"
	if err != nil || !maps.Equal(proposed, properties) {
		t.Errorf("proposed: %v, %v\nthe page: %v", proposed, err, properties)
	}
	live(t, a, properties)
	needs(policy.Statement[0].Action)

	maps.Copy(properties, propertiesOfThePage(t, "ec2.use"))
	maps.Copy(properties, map[string]string{
		"ec2.ebs-snapshot-id.data": "snap-1", "ec2.elastic.ip": "198.51.100.1", "ec2.ssh.key": "my-key",
	})
	live(t, a, properties)
	needs(policy.Statement[1].Action)
}

// A target without connect = ssh needs none of the rights that came with that key.
func TestRightsOfJoiningMachines(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"Denied": []string{
		"CreateSecurityGroup", "DeleteSecurityGroup", "AuthorizeSecurityGroupIngress", "RevokeSecurityGroupIngress",
		"DescribeRegions", "DescribeRouteTables", "DescribeSnapshots",
	}})

	live(t, a, a.with("ec2.subnet", "subnet-public", "address", "private", "ec2.security.group", "default",
		"ec2.use-block-storage", "data", "ec2.ebs-snapshot-id.data", "snap-1"))

	r, err := newHandler(t).Review(t.Context(), spec("/vm", a.properties()))
	if err != nil || r.Refusals != nil || len(r.Cautions) != 1 ||
		!strings.Contains(r.Cautions[0].String(), "are unknown") {
		t.Errorf("%+v, %v", r, err)
	}

	wants(t, newHandler(t).Probe(t.Context(), a.with("connect", "ssh")), target.Credentials, "needs more permissions")
}
