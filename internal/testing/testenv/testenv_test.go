package testenv

import (
	"fmt"
	"strings"
	"testing"
)

func TestUnknownNeedsAreRefused(t *testing.T) {
	if err := CheckNeeds("docker, corpus,"); err != nil {
		t.Error(err)
	}

	if err := CheckNeeds("docker,corpsu"); !strings.Contains(fmt.Sprint(err),
		`the need "corpsu": use all, cgroups, chromium`) {
		t.Errorf("got %v", err)
	}
}

func TestDemandedReadsAList(t *testing.T) {
	for _, c := range []struct {
		list, need string
		want       bool
	}{
		{"", "docker", false},
		{"docker,rabbitmq", "rabbitmq", true},
		{"docker, rabbitmq", "rabbitmq", true},
		{"all", "docker", true},
		{"all", "corpus", false},
		{"all,corpus", "corpus", true},
		{"dockers", "docker", false},
	} {
		if got := Demanded(c.list, c.need); got != c.want {
			t.Errorf("Demanded(%q, %q) = %v", c.list, c.need, got)
		}
	}
}
