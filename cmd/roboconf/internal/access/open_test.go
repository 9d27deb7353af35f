package access

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api"
)

// Scripts that read the link of the console keep getting it.
func TestOpenChoosesTheApplicationOnlyForPeople(t *testing.T) {
	for name, tt := range map[string]struct {
		options  openOptions
		path     string
		terminal bool
		want     bool
	}{
		"in a terminal": {terminal: true, want: true},
		"in a pipe":     {},
		"--app":         {options: openOptions{app: true, printOnly: true}, want: true},
		"--console":     {options: openOptions{console: true}, terminal: true},
		"--print":       {options: openOptions{printOnly: true}, terminal: true},
		"--view":        {options: openOptions{view: "logs"}, terminal: true},
		"--role":        {options: openOptions{role: "reader"}, terminal: true},
		"--direct":      {options: openOptions{direct: true}, terminal: true},
		"a path":        {path: "/web", terminal: true},
		"a service":     {options: openOptions{printOnly: true}, path: "web", want: true},
		"its logs":      {options: openOptions{view: "logs"}, path: "web", terminal: true},
	} {
		if got := tt.options.wantsApplication(tt.path, tt.terminal); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestWebAddressOfAService(t *testing.T) {
	var st api.Status
	add := func(name string, endpoints ...string) api.Service {
		host := api.Instance{Path: "/" + name, Machine: true}
		host.Endpoints = endpoints
		program := api.Instance{Path: host.Path + "/main", ServiceName: name, Replica: host.Path + "/main"}
		st.Instances = append(st.Instances, host, program)

		return api.Service{Name: name, Replicas: []api.Replica{{Instance: program, Host: host}}}
	}

	add("haproxy", "http://127.0.0.1:8000/")
	web := add("web")
	admin := add("admin", "127.0.0.1:9229", "http://127.0.0.1:8080/")
	db := add("db", "127.0.0.1:5432")

	for _, tt := range []struct {
		service   api.Service
		balancers []string
		want      string
	}{
		{web, []string{"haproxy"}, "http://127.0.0.1:8000/"},
		{admin, []string{"haproxy"}, "http://127.0.0.1:8080/"},
		{web, nil, ""},
		{db, nil, ""},
	} {
		if got := webAddressOf(st, tt.service, tt.balancers); got != tt.want {
			t.Errorf("%s behind %v: got %q, want %q", tt.service.Name, tt.balancers, got, tt.want)
		}
	}
}
