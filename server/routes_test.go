package server

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

func TestServersAnswerTheRoutesOfTheTable(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := prepare(t, onThisHost).serve()
		for _, c := range []struct {
			name   string
			routes router
			not    api.Traits
		}{
			{
				"manager",
				managerServer{firstApp: d.Running}.withSite(nil).newRouter(managedApp{Running: d.Running}),
				api.GatewayOnly,
			},
			{"gateway", d.gateway().newRouter(), api.ManagerOnly},
		} {
			var want []string
			for _, e := range api.Routes() {
				if e.Traits&c.not == 0 {
					want = append(want, e.String())
				}
			}

			slices.Sort(want)
			if diff := cmp.Diff(want, slices.Sorted(maps.Keys(c.routes))); diff != "" {
				t.Errorf("the routes of a %s (-table +served):\n%s", c.name, diff)
			}
		}
	})
}

// script.send validates each response.
func TestResponsesMatchTheOpenAPIDocument(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, ordinary)
		d.addStuckInstance()

		digest := d.plan().Digest
		queries := map[string]string{
			"/v1/why":       "?path=/vm/server",
			"/v1/rehearsal": "?digest=" + digest,
			"/v1/output":    "?path=/vm/server&op=start",
			"/v1/events":    "?since=" + strconv.FormatUint(d.Feed().First()+1, 10),
			"/v1/logs":      "?actions=true",
		}

		for _, e := range api.Routes() {
			if e.Method != http.MethodGet || e.Traits&api.GatewayOnly != 0 {
				continue
			}

			named := api.ApplicationPrefix + "shop/" + strings.TrimPrefix(e.Path, api.Prefix)
			for _, path := range []string{e.Path, named} {
				a := d.sendUntil(func(string) bool { return true }, "GET "+path+queries[e.Path])
				if queries[e.Path] != "" && a.status != http.StatusOK {
					t.Error(a)
				}
			}
		}

		parts := strings.Join(d.ok(`POST /v1/apply {"orBack": true}`).lines, "")
		for _, field := range []string{"plan", "stuck", "status", "back", "rehearsal"} {
			if !strings.Contains(parts, `"`+field+`":`) {
				t.Errorf("%s is missing in %s", field, parts)
			}
		}

		d.ok("GET /v1/history")
	})
}

func TestValidationFindsWrongResponses(t *testing.T) {
	req := httptest.NewRequest(http.MethodGet, "/v1/applications", nil)
	for _, a := range []answer{
		{status: http.StatusOK, lines: []string{`[{"name": 1, "source": ""}]`}},
		{status: http.StatusOK, lines: []string{`[{"name": "shop"}]`}},
		{status: http.StatusConflict, lines: []string{`{"error": "no", "code": "unheard_of"}`}},
	} {
		if validate(req, "application/x-ndjson", a) == nil {
			t.Errorf("%s passes", a)
		}
	}
}
