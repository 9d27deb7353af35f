//go:build e2e

package ec2_test

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/roboconf/workbench/e2e/ec2test"
	"github.com/roboconf/workbench/runtime/target"
)

func propertiesOf(p target.Proposal) map[string]string {
	all := map[string]string{}
	for _, s := range p.Settings {
		all[s.Key] = s.Value
	}
	return all
}

func lastQuestion(p target.Proposal) target.Question { return p.Questions[len(p.Questions)-1] }

// The files of the aws command are enough for a machine.
func TestProposal(t *testing.T) {
	a := newAccount(t, set{"Throttled": 2, "Page": 2})
	a.login(t)
	p, err := newHandler(t).Propose(t.Context(), nil)
	want := map[string]string{
		"ec2.profile": "default", "ec2.region": "eu-west-1", "ec2.instance.type": "t3.small", "ec2.ami": ec2test.Image,
	}
	if err != nil || !maps.Equal(propertiesOf(p), want) {
		t.Fatalf("%+v, %v", p, err)
	}
	if !slices.Contains(p.Questions[2].Choices, target.Choice{Value: "t4g.small", Detail: "2 vCPU, 2 GiB, arm64"}) {
		t.Errorf("sizes: %+v", p.Questions[2])
	}
	want["connect"] = "ssh"
	if m := up(t, spec("/vm", want)); m.Address != a.View(t).Instances[0].PublicIPAddress {
		t.Errorf("the machine is %+v", m)
	}

	a.Set(t, set{"Unfiltered": true}) // the image of another owner is newer
	p, err = newHandler(t).Propose(t.Context(),
		target.Answers{target.TopicSize: "t4g.small", target.TopicRegion: "eu-west-3"})
	got := propertiesOf(p)
	if err != nil || got["ec2.ami"] != "ami-00000000000000003" || got["ec2.region"] != "eu-west-3" {
		t.Errorf("%v, %v", got, err)
	}
	if p, err = newHandler(t).Propose(t.Context(), nil); err != nil || propertiesOf(p)["ec2.ami"] != ec2test.Image {
		t.Errorf("%+v, %v", p, err)
	}
}

// A wrong answer is the last question, so that it can be corrected.
func TestWrongAnswers(t *testing.T) {
	newAccount(t, nil).login(t)

	for _, c := range []struct {
		topic        target.Topic
		value, words string
		class        target.Class
	}{
		{target.TopicProfile, "work", "run aws configure --profile work", target.Credentials},
		{target.TopicRegion, "mars-1", "there is no region mars-1", target.NotFound},
		{target.TopicSize, "c5.large", "do not exist: [c5.large]", target.Invalid},
		{target.TopicImage, "ami-9", "does not exist", target.NotFound},
		{target.TopicImage, "ami-00000000000000003", "is for arm64, the size t3.small for amd64", target.Invalid},
		{target.TopicPublicNetwork, "subnet-9", "does not exist", target.NotFound},
	} {
		p, err := newHandler(t).Propose(t.Context(), target.Answers{c.topic: c.value})
		wants(t, err, c.class, c.words)
		if lastQuestion(p).Topic != c.topic {
			t.Errorf("%s: the last question is %+v", c.topic, lastQuestion(p))
		}
	}
}

func TestProposalWithoutDefaults(t *testing.T) {
	a := newAccount(t, set{"NoDefaultVPC": true})
	dir := a.login(t)
	h := newHandler(t)
	if p, err := h.Propose(t.Context(), nil); err != nil || propertiesOf(p)["ec2.subnet"] != "subnet-public" {
		t.Errorf("without a default network: %+v, %v", p, err)
	}
	a.Set(t, set{"NoOtherVPC": true})
	_, err := h.Propose(t.Context(), nil)
	wants(t, err, target.NotFound, "aws ec2 create-default-vpc --region eu-west-1")

	t.Setenv("AWS_ENDPOINT_URL", a.Address)
	if err := os.Remove(filepath.Join(dir, "config")); err != nil {
		t.Fatal(err)
	}
	p, err := h.Propose(t.Context(), nil)
	if q := lastQuestion(p); err != nil || q.Topic != target.TopicRegion || q.Value != "" || len(q.Choices) != 4 {
		t.Errorf("without a region: %+v, %v", p, err)
	}
	if err := os.Remove(filepath.Join(dir, "credentials")); err != nil {
		t.Fatal(err)
	}
	_, err = h.Propose(t.Context(), nil)
	wants(t, err, target.Credentials, "no valid login for the profile default; run aws configure")
}
