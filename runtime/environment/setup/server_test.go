package setup_test

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/target"
)

func TestOneServerInACloud(t *testing.T) {
	u := newUser(t)
	u.Machines = func(p map[string]string) ([]map[string]string, error) {
		return slices.Repeat([]map[string]string{p}, 10), nil
	}

	answers := target.Answers{"domain": "https://Shop.example.org/ www.example.org."}
	contains(t, strings.Join(u.propose(nil).Summary, "\n"), "219.00 USD", "With one-server: 66.20 USD")
	d := u.Propose(t.Context(), u.propose(nil), answers)
	contains(t, strings.Join(d.Summary, "\n"), "One server: ", "66.20 USD", "With machine-each: 219.00 USD", "never expires")
	u.add(answers)
	contains(t, u.files()[environmentFile], "domain = shop.example.org, www.example.org\n")

	e, err := environment.Read(u.Dir, "staging")
	if err != nil || !e.Manager.InCloud() || e.Server["ec2.instance.type"] != "t3.large" {
		t.Fatalf("%v, %v", e, err)
	}

	contains(t, u.ServerOf(e).Words().String(), "one server, https://shop.example.org, more than 58.90 USD a month")
	if c, err := u.FetchPrices(t.Context(), "staging"); err != nil || !strings.Contains(c.Notes[0], "66.20") {
		t.Errorf("%v, %v", c, err)
	}

	u.cloud.Left = []setup.Leftover{{ID: "vol-1"}}

	if _, err := u.Remove(t.Context(), "staging"); !errors.Is(err, setup.ErrLeftovers) {
		t.Errorf("removed before its volume: %v", err)
	}

	setup.Answer(answers, setup.TopicLayout, setup.MachineEach)
	if d := u.Propose(t.Context(), d, answers); d.Err != nil || d.Value("size") != "t3.small" {
		t.Errorf("after another layout: %v, %v", d.Fields, d.Err)
	}
}

func TestWrongPlaceForBackups(t *testing.T) {
	for place, want := range map[string]string{
		"me@host:dir": "write sftp://me@host/dir", "me@host:~/dir": "write sftp://me@host/dir",
		"me@host:/srv": "write sftp://me@host//srv", "dir": "s3://HOST", "sftp://me:hunter2@host/dir": "s3://HOST",
	} {
		err := newUser(t).propose(target.Answers{"backup": place}).Err
		m, ok := errors.AsType[*setup.Mistake](err)
		if !ok || m.Topic != setup.TopicBackup || !strings.Contains(m.Error(), want) {
			t.Errorf("%s: %v", place, err)
		}
	}
}

type hostList struct{}

func (hostList) Propose(_ context.Context, answers target.Answers) (target.Proposal, error) {
	return target.Proposal{
		Questions: []target.Question{{Topic: target.TopicHosts, Value: answers["hosts"]}},
		Settings:  []target.Setting{{Key: "embedded.ip", Value: answers["hosts"]}},
	}, nil
}

func TestLayoutAndManagerOfHosts(t *testing.T) {
	for _, c := range []struct {
		answers  target.Answers
		reviewed bool
		want     string // layout and manager, or the topic of the mistake
	}{
		{target.Answers{"hosts": "a"}, true, "one-server "},
		{target.Answers{"hosts": "a,b"}, false, "machine-each local"},
		{target.Answers{"hosts": "a,b"}, true, "machine-each ssh://a"},
		{target.Answers{"hosts": "me@[2001:db8::1]:2222[ssd],b"}, true, "machine-each ssh://me@[2001:db8::1]:2222"},
		{target.Answers{"hosts": "a", "manager": "local"}, true, "machine-each local"},
		{target.Answers{"hosts": "a,b", "domain": "example.org"}, false, "hosts"},
		{target.Answers{"hosts": "a", "layout": "one-server", "manager": "b"}, false, "manager"},
		{target.Answers{"hosts": "a", "layout": "machine-each", "backup": "/srv"}, false, "backup"},
	} {
		u := newUser(t)
		u.Open = func(string) target.Proposer { return hostList{} }

		kind, _ := setup.FindKind("ssh")
		d := u.Propose(t.Context(), setup.Draft{Kind: kind, Reviewed: c.reviewed}, c.answers)
		got := d.Value("layout") + " " + d.Value("manager")
		if m, ok := errors.AsType[*setup.Mistake](d.Err); ok {
			got = cmp.Or(string(m.Topic), m.Error())
		}

		if got != c.want {
			t.Errorf("%v: %q, %v", c.answers, got, d.Err)
		}
	}
}
