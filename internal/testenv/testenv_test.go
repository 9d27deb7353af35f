package testenv

import "testing"

func TestDemandedReadsAList(t *testing.T) {
	for _, c := range []struct {
		list, need string
		want       bool
	}{
		{"", "docker", false},
		{"docker,rabbitmq", "rabbitmq", true},
		{"docker, rabbitmq", "rabbitmq", true},
		{"all", "docker", true},
		{"dockers", "docker", false},
	} {
		if got := Demanded(c.list, c.need); got != c.want {
			t.Errorf("Demanded(%q, %q) = %v", c.list, c.need, got)
		}
	}
}
