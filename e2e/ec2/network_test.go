//go:build e2e

package ec2_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// The plan names what is wrong with a given group or subnet, and the rule that is missing.
func TestReview(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	const add = "add the rule: aws ec2 authorize-security-group-ingress --region eu-west-1 --group-id "
	for _, c := range []struct {
		keys string
		want []string // parts of the blockers, which begin with !, then of the warnings
	}{
		{"connect ssh machine.ports 80:80", nil},
		{"connect ssh ec2.subnet subnet-public", nil},
		{"ec2.security.group.id sg-1,sg-2 machine.ports 80:80", nil},
		{"ec2.subnet subnet-nat", nil},
		{"ec2.subnet subnet-public address public", nil},
		{"machine.ports 80:80", []string{add + "sg-1 --protocol tcp --port 80 --cidr 0.0.0.0/0"}},
		{"ec2.security.group web machine.ports 80:80", []string{add + "sg-2 --protocol all --source-group sg-2"}},
		{"connect ssh ec2.security.group default allow 192.0.2.1", []string{
			"!keeps the manager out; " + add + "sg-1 --protocol tcp --port 22 --cidr 192.0.2.1/32",
		}},
		{"ec2.security.group none", []string{"!there is no security group none"}},
		{"ec2.security.group.id sg-2 ec2.subnet subnet-nat", []string{"!there is no security group sg-2"}},
		{"ec2.subnet subnet-9", []string{"!subnet-9"}},
		{"ec2.subnet subnet-closed", []string{"has no route to the internet"}},
		{"ec2.subnet subnet-public", []string{"gives no public addresses"}},
		{"ec2.subnet subnet-nat address public", []string{"public addresses do not work"}},
		{"connect ssh ec2.subnet subnet-closed", []string{"!has no route out of its network"}},
		{"connect ssh ec2.subnet subnet-nat", []string{"needs a VPN"}},
		{"connect ssh address public", []string{"only each other's published ports"}},
		{"connect ssh machine.ports 9:9/sctp", []string{"9/sctp opens all ports"}},
	} {
		r, err := newHandler(t).Review(t.Context(), spec("/vm", a.with(strings.Fields(c.keys)...)))
		fits := func(line, want string) bool { return strings.Contains(line, strings.TrimPrefix(want, "!")) }
		blocked := len(c.want) > 0 && c.want[0][0] == '!'
		own := strings.Contains(c.keys, "ssh") && !strings.Contains(c.keys, "group")
		if err != nil || !slices.EqualFunc(i18n.Strings(slices.Concat(r.Refusals, r.Cautions)), c.want, fits) ||
			blocked != (r.Refusals != nil) || r.OwnFirewall != own || own != (r.Created != nil) {
			t.Errorf("%s: %+v, %v", c.keys, r, err)
		}
	}

	if left := a.Left(t); left != nil {
		t.Errorf("a review has created %q", left)
	}
}

// Only default subnets give a public address by themselves. The price has it exactly when the machine does.
func TestPublicAddress(t *testing.T) {
	t.Parallel()

	service := newAccount(t, nil).Account
	for keys, want := range map[string]bool{
		"": true, "connect ssh": true, "ec2.subnet subnet-b": true, "ec2.subnet subnet-public": false,
		"connect ssh ec2.subnet subnet-public": true, "connect ssh ec2.subnet subnet-nat": false,
		"address public ec2.subnet subnet-public ec2.security.group default": true,
		"connect ssh ec2.security.group web":                                 true,
	} {
		a := accountOf(t, nil, service)

		s := spec("/vm", a.with(strings.Fields(keys)...))
		m := up(t, s)
		parts, err := newHandler(t).ReadParts(t.Context(), s.Properties)
		priced := slices.ContainsFunc(parts, func(p target.Part) bool { return p.Kind == target.PartAddress })
		if err != nil || strings.HasPrefix(m.Address, "203.0.113.") != want || priced != want {
			t.Errorf("%s: the address is %s, the parts are %+v, %v", keys, m.Address, parts, err)
		}

		if err := newHandler(t).Relabel(t.Context(), s); err != nil {
			t.Error(err)
		}

		if groups := a.View(t).Groups; strings.Contains(keys, "group") && len(groups) > 0 {
			t.Errorf("%s: it has created %+v", keys, groups)
		}
	}
}

func TestWithoutADefaultNetwork(t *testing.T) {
	t.Parallel()

	a := newAccount(t, set{"NoDefaultVPC": true})
	h := newHandler(t)
	for _, connect := range []string{"join", "ssh"} {
		s := spec("/vm", a.with("connect", connect))
		wants(t, h.Probe(t.Context(), s.Properties), target.NotFound, "or run: aws ec2 create-default-vpc")
		if r, err := h.Review(t.Context(), s); err != nil || len(r.Refusals) != 1 {
			t.Errorf("%s: %+v, %v", connect, r, err)
		}
	}

	up(t, spec("/vm", a.with("connect", "ssh", "ec2.subnet", "subnet-public")))
}

// Machines that are created at once share one group, which lets only its members in.
func TestMembers(t *testing.T) {
	t.Parallel()

	a := newAccount(t, nil)
	properties := a.with("connect", "ssh")
	var all sync.WaitGroup
	for n := range 4 {
		all.Go(func() {
			s := spec(fmt.Sprintf("/vm%d", n), properties)
			if _, err := target.Converge(t.Context(), newHandler(t), s, target.Up, options()); err != nil {
				t.Error(err)
			}
		})
	}

	all.Wait()

	v := a.View(t)
	if len(v.Groups) != 5 || len(v.Instances) != 4 {
		t.Fatalf("%+v", v)
	}

	members := v.Groups[0]
	p := members.IPPermissions
	if len(p) != 1 || p[0].IPProtocol != "-1" || p[0].UserIDGroupPairs[0].GroupID != members.GroupID {
		t.Errorf("the group of the members is %+v", members)
	}

	for _, i := range v.Instances {
		if len(i.SecurityGroups) != 2 || i.SecurityGroups[0].GroupID != members.GroupID {
			t.Errorf("%+v", i)
		}
	}

	h := newHandler(t)
	l := target.Leftover{Key: target.Key{Domain: "d", App: "shop"}, Kind: "security group", ID: members.GroupID}
	if err := h.Remove(t.Context(), properties, l); !target.MayRetry(err) {
		t.Errorf("remove a group that is in use: %v", err)
	}

	before := len(a.View(t).Calls)

	for _, l.ID = range []string{members.GroupID, "sg-2"} { // of another deployment, and of the user
		l.Key.Domain = "another"
		if err := h.Remove(t.Context(), properties, l); err != nil {
			t.Error(err)
		}
	}

	if calls := a.View(t).Calls[before:]; slices.Contains(calls, "DeleteSecurityGroup") {
		t.Errorf("it tried to delete the group of others: %q", calls)
	}
}
