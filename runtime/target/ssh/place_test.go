package ssh

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/target"
)

func leasedTo(domain, scope string) hostAnswer {
	origin := target.Origin{Manager: "laptop", Environment: "staging"}
	return hostAnswer{
		state: hostState{leased: true, lease: lease{target.Key{Domain: domain, App: "shop", Scope: scope}, origin}},
	}
}

func TestChoiceOfHosts(t *testing.T) {
	for _, tt := range []struct {
		machines string // scopes, each with a property
		answers  map[string]hostAnswer
		want     string
	}{
		{"/a /b", nil, "map[/a:{two true} /b:{three true}] []"},
		{"/a /b /c,embedded.labels=ssd", nil, "map[/a:{two true} /b:{three true} /c:{one true}] []"},
		{"/a /b,embedded.host=two", nil, "map[/a:{three true} /b:{two true}] []"},
		{"/a,embedded.host./z=me@two:22", nil, "map[/a:{three true}] []"},
		{"/a,embedded.host=four", nil, "map[] [no host for /a: embedded.ip does not have its host four]"},
		{"/a", map[string]hostAnswer{"three": leasedTo("here", "/a")}, "map[/a:{three true}] []"},
		{
			"/a /b /c",
			map[string]hostAnswer{"two": {err: errLost}, "three": leasedTo("here", "/old")},
			"map[/a:{one true} /b:{three true} /c:{two false}] []",
		},
		{
			"/a /b",
			map[string]hostAnswer{"one": leasedTo("other", "/a"), "two": leasedTo("here", "/db")},
			"map[/a:{three true}] [no free host for /b; one serves /a of another deployment of shop, in staging, " +
				"managed on laptop; three is planned for /a; two serves /db; " +
				"add a host to embedded.ip, or remove what uses one; " +
				"with one-server = true, a new environment runs all machines on one host]",
		},
	} {
		var requests []hostRequest
		for machine := range strings.FieldsSeq(tt.machines) {
			scope, property, _ := strings.Cut(machine, ",")
			key, value, _ := strings.Cut(property, "=")
			s, _ := New().readSettings(map[string]string{keyHosts: "one[ssd], two, three", key: value})
			requests = append(requests, s.hostRequestFor(scope))
		}

		p := Placement{Domain: "here", App: "shop", Leaving: []string{"/old"}}
		choices, shortages := p.assignHosts(requests, tt.answers)
		hosts := map[string]string{}
		for scope, c := range choices {
			hosts[scope] = fmt.Sprintf("{%s %t}", c.Host, c.Certain)
		}

		if got := fmt.Sprint(hosts, shortages); got != tt.want {
			t.Errorf("%s:\n got %s\nwant %s", tt.machines, got, tt.want)
		}
	}
}

// Machines are created concurrently, so each leaves the hosts that the plan has promised to others.
func TestCandidatesFollowThePlan(t *testing.T) {
	s, _ := New().readSettings(map[string]string{keyHosts: "one, two, three, four", "embedded.host./c": "four"})
	for scope, want := range map[string]string{"/b": "two three one", "/c": "four", "/new": "three one two"} {
		var got []string
		planned := map[string]string{"/a": "one", "/b": "two"}
		for _, on := range s.candidateHosts(make([]hostAnswer, 4), target.Key{Scope: scope}, planned) {
			got = append(got, on.ID())
		}

		if strings.Join(got, " ") != want {
			t.Errorf("%s tries %q, want %s", scope, got, want)
		}
	}
}
