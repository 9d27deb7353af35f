package server

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

// Every value with "hunter" in it is one that plans hide.
var filesWithPasswords = fixture.Files{
	fixture.Graph: `VM { installer: target; children: Server, Client; }
facet Account { exports: token = hunter-facet; }
Server { installer: script; facets: Account; exports: flour = rye; exports: password = hunter-default; ` +
		`exports: phrase = "say $(password)"; }
Client { installer: script; imports: Server.flour, Server.phrase; }
`,
	fixture.Instances: `instance of VM { name: vm; ` +
		`instance of Server { name: server; data.api-key: hunter-data; password: hunter-own; } instance of Client { name: client; } }
`,
	".roboconf/environments/" + ordinary + ".properties": `target = memory
env.@Server.PLAIN_TOKEN = hunter-variable
env.@Server.DATABASE = postgres://u:hunter-address@db/x
env.@Server.MODE = production
`,
}

func TestOnlyAuthorsGetTheValuesThatPlansHide(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		d.owner.Write(filesWithPasswords)
		d.owner.ok(fmt.Sprintf(`POST /v1/apply {"started": true, "digest": %q}`, d.owner.plan().Digest))

		// Some streams never end, so this reads up to their first state.
		get := func(path, token string) string {
			hasState := func(line string) bool {
				return strings.Contains(line, `"STATE"`) ||
					strings.Contains(path, "console")
			}
			return strings.Join(d.sendUntil(hasState, "GET "+path, token).lines, "")
		}

		const state = "/v1/events?state=true&history=100"

		for _, role := range []api.Role{api.Reader, api.Operator} {
			token := d.token(role)
			paths := []string{state, "/v1/why?path=/vm/client"}
			for _, route := range api.Routes() {
				isSilent := route.Path == api.GetEvents.Path || route.Path == api.GetAttend.Path
				if route.Method == http.MethodGet && role.Includes(route.Role) && !isSilent {
					paths = append(paths, route.Path)
				}
			}

			for _, path := range paths {
				if text := get(path, token); strings.Contains(text, "hunter") {
					t.Errorf("%s gives a password to the role %s: %s", path, role, text)
				}
			}

			wantParts(t, get(state, token), "MODE=production", "PLAIN_TOKEN=••••", `"rye"`, "Server.phrase")
		}

		wantParts(t, get(state, d.token(api.Author)), "hunter-facet", "hunter-default", "say hunter-own", "hunter-data",
			"hunter-variable", "hunter-address")
	})
}

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()

	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in %s", part, text)
		}
	}
}
