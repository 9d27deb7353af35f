package services

import (
	"strings"
	"testing"
)

func TestWithNeeds(t *testing.T) {
	backend := []string{backendPrefix}
	m := &Map{Dependencies: []Dependency{
		{From: "haproxy", To: "web", Prefixes: backend, Optional: true},
		{From: "haproxy", To: "api", Prefixes: backend, Optional: true},
		{From: "haproxy", To: "certs"},
		{From: "web", To: "release"},
		{From: "release", To: "db"},
		{From: "worker", To: "db"},
		{From: "worker", To: "queue", Optional: true},
		{From: "queue", To: "worker"},
	}}
	for name := range strings.FieldsSeq("haproxy certs web api release worker queue db") {
		m.Services = append(m.Services, Service{Name: name})
	}

	for named, want := range map[string]string{
		"db":         "db",
		"worker":     "worker queue db",
		"web":        "haproxy certs web release db",
		"api worker": "haproxy certs api worker queue db",
		"haproxy":    "haproxy certs web api release db",
	} {
		if got := strings.Join(m.WithNeeds(strings.Fields(named)...), " "); got != want {
			t.Errorf("%s needs %s, want %s", named, got, want)
		}
	}
}
