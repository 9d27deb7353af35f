package operate

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

func TestGiveUpTakesHostsAndServices(t *testing.T) {
	var st api.Status
	for _, row := range [][3]string{
		{"/db", "one", "postgresql"}, {"/web1", "two", "web"}, {"/web2", "cache", "web"}, {"/store", "four", "cache"},
	} {
		machine, host, service := row[0], row[1], row[2]
		st.Instances = append(st.Instances,
			api.Instance{Path: machine, Machine: true, MachineID: host},
			api.Instance{Path: machine + "/main", ServiceName: service, Replica: machine + "/main"})
	}

	for word, want := range map[string]string{
		"one": "one", "/db": "/db", "postgresql": "/db", "web-2": "/web2", "spare": "spare",
		"cache": "cache", // the host, and not the service with the same name
		"web":   "web is ambiguous; use one of: web-1, web-2",
	} {
		got, err := hostToGiveUp(st, word)
		if err != nil {
			got = err.Error()
		}

		if got != want {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}
