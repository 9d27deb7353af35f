package historical_test

import (
	"context"
	"maps"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/server/historical"
)

func TestManualHasEachRouteWithItsRole(t *testing.T) {
	text, err := os.ReadFile("../../docs/reference/historical-api.md")
	listed := map[string]api.Role{}
	rows := regexp.MustCompile("(?m)^\\| `(.+?)` \\| ([a-z]+) \\|")
	for _, row := range rows.FindAllStringSubmatch(string(text), -1) {
		listed[row[1]] = api.Role(row[2])
	}

	if err != nil || !maps.Equal(listed, historical.Roles()) {
		t.Errorf("the manual has %v (%v), the code %v", listed, err, historical.Roles())
	}
}

func TestEachRouteWithEachRole(t *testing.T) { // RA-10, RA-12, RA-85
	run(t, func(s *site) {
		try := func(has api.Role) {
			for request, needs := range historical.Roles() {
				w := s.send(regexp.MustCompile(`{\w+}`).ReplaceAllString(request, "x"))
				denied := w.Code == http.StatusForbidden && strings.Contains(w.Body.String(), "REST_AUTH_FAILED")
				if denied == has.Includes(needs) && request != "POST /auth/e" {
					s.t.Errorf("%s as %s: %d %s", request, has, w.Code, w.Body)
				}
			}
		}

		for _, role := range api.Roles() {
			s.use(api.Grant{Name: "a-" + string(role), Role: role})
			try(role)
		}

		s.expect(404, "GET /nothing", "…")
		s.expect(405, "PUT /applications", "…")
		s.use(api.Grant{Name: "projector", Role: api.Reader, Application: "first"})
		try(api.Anyone)
		s.header = http.Header{}
		try(api.Anyone)
		s.ok("OPTIONS /applications", "")
		s.ok("GET /preferences?key=user.language", `[{"name":"user.language","value":"EN","category":"web"}]`) // RA-50

		for _, path := range []string{"/preferences?key=test", "/preferences?key=&key=user.language", "/nothing"} {
			s.fails(403, "GET "+path, "")
		}
	})
}

func TestSessions(t *testing.T) { // RA-11, RA-12
	run(t, func(s *site) {
		token := s.use(api.Grant{Name: "ci", Role: api.Reader})
		login := func(scheme string) (marker, session http.Header) {
			s.header = http.Header{"U": {"anybody"}, "P": {token}, "Origin": {scheme + "://localhost"}}

			c := s.expect(200, "POST "+scheme+"://localhost/roboconf-dm/auth/e", "").Result().Cookies()
			if len(c) != 2 || c[0].Name != "roboconf-sid" || c[0].HttpOnly || !c[1].HttpOnly || c[1].Path != "/" ||
				c[1].SameSite != http.SameSiteStrictMode || c[1].Secure != (scheme == "https") {
				s.t.Fatalf("cookies: %v", c)
			}

			return http.Header{"Cookie": {c[0].Name + "=" + c[0].Value}},
				http.Header{"Cookie": {c[1].Name + "=" + c[1].Value}}
		}

		marker, one := login("http")
		_, two := login("https")
		s.header = http.Header{"U": {"ci"}, "P": {"wrong"}}
		s.fails(403, "POST /auth/e", "")
		s.header = marker
		s.fails(403, "GET /preferences?key=test", "")
		s.header = one
		s.ok("GET /preferences?key=test", "[]")
		s.fails(403, "POST /app/first/stop-all", "needs the role operator")
		s.ok("POST /auth/s", "")
		s.ok("POST /auth/s", "")
		s.fails(403, "GET /applications", "")
		s.header = two
		s.ok("GET /applications", "[{…}]")
		advance(time.Minute)
		s.fails(403, "GET /applications", "has ended")
	})
}

// WsClient of the platform keeps one cookie, and its tests deploy to a target in memory.
func TestTheClientOfThePlatform(t *testing.T) {
	run(t, func(s *site) {
		token := s.use(api.Grant{Name: "java", Role: api.Admin})
		s.header = http.Header{"U": {"me"}, "P": {token}}

		sid := s.expect(200, "POST /auth/e", "").Result().Cookies()[0]
		if !sid.HttpOnly {
			s.t.Error("a page could read the session")
		}

		s.header = http.Header{"Cookie": {"$Version=1;roboconf-sid=" + sid.Value}}
		s.shop(nil)
		s.ok("POST /targets\nid: tid\nhandler: in-memory", "tid")
		s.ok("POST /targets/tid/associations?bind=true&name=shop", "")
		s.ok("POST /app/shop/deploy-all", "")
		s.await("shop", "/vm/server", lifecycle.DeployedStarted)
		s.ok("POST /auth/s", "")
		s.fails(403, "GET /applications", "")
	})
}

func TestProtectedEnvironment(t *testing.T) {
	const file, target = ".roboconf/environments/production.properties", ".roboconf/targets/here.properties"
	run(t, func(s *site) {
		s.ok(s.upload("lifts", fixture.Files{file: "target = here", target: "handler = local"}), "{…}")
		s.fails(403, create("lifts", "lifts"), "these files change …protected")
		s.shop(fixture.Files{"commands/stop.commands": "stop all /vm\n"})
		s.ok("POST /app/shop/deploy-all", "")

		for _, request := range []string{
			"POST /app/shop/stop-all", "POST /app/shop/undeploy-all", "POST /applications/shop/shutdown",
			"POST /app/shop/change-state?instance-path=/vm&new-state=NOT_DEPLOYED", "DELETE /applications/shop",
			"POST /app/shop/commands/execute?command-name=stop", "POST /app/first/stop-all",
			"POST /scheduler?job-name=j&app-name=shop&cmd-name=stop&cron=0 0 * * * ?",
		} {
			s.expect(403, request, `{"reason":"production is protected…"help":"…Roboconf-Confirm"}`)
		}

		s.await("shop", "/vm/server", lifecycle.DeployedStarted)
		s.ok("POST /targets\nid = big\nhandler = fake", "big")
		s.fails(403, "POST /targets/big/associations?name=shop&bind=true", "the file of the environment")
		s.header.Set(api.HeaderConfirm, "staging")
		s.fails(403, "POST /app/shop/stop-all", "not the name")
		s.header.Set(api.HeaderConfirm, "production")
		s.ok("POST /app/shop/stop-all", "")
		s.await("shop", "/vm/server", lifecycle.DeployedStopped)
	}, func(d *fixture.Deployment) {
		d.Options.Environment = "production"
		d.Write(fixture.Files{file: "target = here\nprotected = true\n", target: "handler = local"})
	})
}

func TestTheHostNeedsTrust(t *testing.T) {
	run(t, func(s *site) {
		s.shop(fixture.Files{fixture.Graph: "VM { installer: target; children: Server; }\n" +
			"Server { installer: logger; exports: key = \"${secret:bank}\"; }\n"})
		s.expect(403, "POST /app/shop/deploy-all", `{"reason":"…is not trusted…"help":"…roboconf trust …"}`)

		folder, uses, err := s.Host().Uses(s.app("shop").Source)
		s.Must(err)
		s.Must(s.Options.Trust.Allow(folder, uses, time.Now()))
		s.ok("POST /app/shop/deploy-all", "")
		s.await("shop", "/vm/server", lifecycle.DeployedStarted)
		s.ok("GET /app/shop/instances?instance-path=/vm", `[{…"exports":{"Server.key":"${secret:bank}"}}]`)
		s.use(api.Grant{Name: "ci", Role: api.Author})
		s.fails(403, s.upload("other", nil), "would run on the host of the manager")
		s.fails(403, create("other", "web"), "would run on the host of the manager")
	}, func(d *fixture.Deployment) {
		d.Options.Recipes = platform.Run
		d.Options.Secret = func(string) (string, error) { return "gold", nil }
	})
}

// oneMachine is a cloud with the budget for one machine of each application.
type oneMachine struct {
	platform.Provider
	platform.Estimator // only Estimate is called
}

func (oneMachine) Estimate(
	_ context.Context, _ string, t *template.Template, _ func(string) bool,
) (e platform.Estimate, _ error) {
	if len(slices.Collect(platform.Machines(t.App))) > 1 {
		e.Expenses = &api.Expenses{Refused: []i18n.Text{"over the budget"}}
	}
	return e, nil
}

func TestBudget(t *testing.T) {
	run(t, func(s *site) {
		s.shop(nil)
		s.ok(add("", "more", "VM"), "")
		s.fails(403, "POST /app/shop/deploy-all", "over the budget")
		s.ok("POST /app/shop/deploy-all?instance-path=/vm", "")
		s.fails(403, "POST /app/shop/change-state?instance-path=/more&new-state=DEPLOYED_STARTED", "over the budget")
	}, func(d *fixture.Deployment) {
		open := d.Options.Platforms[0].Open
		d.Options.Platforms[0].Open = func(d platform.Deployment) platform.Provider { return oneMachine{open(d), nil} }
	})
}
