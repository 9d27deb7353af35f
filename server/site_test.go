package server

import (
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/server/web"
)

// team is a started deployment whose requests pass the checks of a port, in virtual time.
type team struct {
	script
	owner *served
	site  *web.Site
}

func newTeam(t *testing.T) team {
	d := started(t, ordinary)
	m := managerServer{
		firstApp: d.Running,
		program:  Program{Options: d.Options},
	}.withSite(slog.New(slog.DiscardHandler))
	site, err := m.site.getOrOpen()
	d.Must(err)
	d.script = newScript(t, m)

	return team{newScript(t, http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		req.Host = "localhost"
		site.ServeHTTP(w, req)
	})), d, site}
}

func bearing(secret string) string { return "Authorization: Bearer " + secret }

// token returns the header with a new token that has the name of its role, and lasts an hour.
func (d team) token(role api.Role) string {
	c, err := d.site.Tokens.AddToken(api.Grant{Name: string(role), Role: role, Expires: time.Now().Add(time.Hour)})
	d.owner.Must(err)
	return bearing(c.Secret)
}

func loggingIn(secret string) string { return `POST /v1/session {"secret": "` + secret + `"}` }

func (s script) credential(request string, headers ...string) api.Credential {
	s.t.Helper()
	return decode[api.Credential](s.t, s.ok(request, headers...).lines[0])
}

// RA-85. An unknown parameter ends each admitted request before it does anything.
func TestEachRouteWithEachRoleAndWithNone(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		order := []api.Role{"anyone", "reader", "operator", "author", "admin"}
		for rank, role := range order {
			header := "Accept: */*"
			refusal := api.ErrUnauthorized
			if role != api.Anyone {
				header = d.token(role)
				refusal = api.ErrForbidden
			}

			for _, e := range api.Routes() {
				for _, application := range []string{"", "shop"} {
					a := d.send(e.Method+" "+api.JoinPath(application, e.Path)+"?unknown=1", header)
					switch allowed := rank >= slices.Index(order, e.Role); {
					case !allowed && (a.failure.Code != refusal.Code || a.status != refusal.Status()):
						t.Errorf("%s is not refused for %s", a, role)
					case allowed && e.Traits&api.GatewayOnly == 0 && a.failure.Code != api.ErrBadRequest.Code:
						t.Errorf("%s is not admitted for %s", a, role)
					}
				}

				if role == api.Anyone {
					time.Sleep(5 * time.Second) // below the limit of refusals
				}
			}
		}
	})
}

func TestReadersChangeNothingAndStrangersSeeNothing(t *testing.T) {
	public := []string{"POST /v1/session", "GET /v1/health", "GET /v1/openapi.json"}
	own := []string{"/v1/session", "/v1/session/removal", "/v1/links"}
	for _, e := range api.Routes() {
		if (e.Role == api.Anyone && !slices.Contains(public, e.String())) ||
			(e.Method != http.MethodGet && api.Reader.Includes(e.Role) && !slices.Contains(own, e.Path)) {
			t.Errorf("%s only needs the role %s", e, e.Role)
		}
	}
}

// refusedAtThePort are requests that only fail over TCP. prepare returns their header.
var refusedAtThePort = []struct {
	failure
	prepare func(team) string
}{
	{failure{"GET /v1/status", 401, "unauthorized", nil}, func(d team) string { return d.token(api.Admin) + "X" }},
	{failure{"GET /v1/status", 401, "expired", nil}, func(d team) string {
		c, _ := d.site.Tokens.AddToken(api.Grant{Name: "old", Role: api.Admin, Expires: time.Now()})
		return bearing(c.Secret)
	}},
	{failure{operating("delete target x"), 403, "forbidden", nil}, func(d team) string { return d.token(api.Author) }},
	{
		failure{`POST /v1/operations {"add": {"instance": {}}}`, 403, "forbidden", nil},
		func(d team) string { return d.token(api.Operator) },
	},
	{
		failure{`POST /v1/links {"role": "operator"}`, 403, "forbidden", nil},
		func(d team) string { return d.token(api.Reader) },
	},
	{
		failure{`POST /v1/removal {"volumes": true}`, 501, "needs_host", nil},
		func(d team) string { return d.token(api.Admin) },
	},
	{failure{loggingIn("x"), 403, "foreign_origin", nil}, func(team) string { return "Origin: http://localhost:8080" }},
	{failure{loggingIn("x"), 429, "too_many_requests", nil}, func(d team) string {
		for range 30 {
			d.refused(401, "unauthorized", loggingIn("x"))
		}
		d.ok("GET /v1/status", d.token(api.Reader))
		return "Accept: */*"
	}},
	{
		failure{loggingIn(strings.Repeat("x", 4100)), 400, "bad_request", nil},
		func(team) string { return "Accept: */*" },
	},
}

func TestRequestsThatThePortRefuses(t *testing.T) {
	for _, c := range refusedAtThePort {
		t.Run(string(c.code), func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				d := newTeam(t)
				c.check(d.script, c.prepare(d))
				time.Sleep(time.Second) // net/http lingers after a body that is too large
				synctest.Wait()
			})
		})
	}
}

func TestALinkLogsInOnce(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		link := d.owner.credential(`POST /v1/links {"tunnel": true}`, "Roboconf-By: ada@laptop")
		d.refused(401, "unauthorized", "GET /v1/status", bearing(link.Secret))

		session := bearing(d.credential(loggingIn(link.Secret)).Secret)
		if g := d.credential("GET /v1/session", session); g.Name != "ada@laptop" || g.Role != api.Author {
			t.Errorf("the session is %+v", g)
		}

		if e := d.refused(401, "unauthorized", loggingIn(link.Secret)); !strings.Contains(e.Error(), "used already") {
			t.Error(e.Message)
		}

		d.ok("POST /v1/session/removal", session)
		d.refused(401, "unauthorized", "GET /v1/status", session)
		if l := d.site.Listening(); l.Address != "" {
			t.Errorf("a link for a tunnel opened %s", l.Address)
		}
	})
}

func TestAReadersLinkShowsOneApplication(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		d.owner.Must(d.owner.Join(fixture.App(t, "blog", nil)))

		link := d.owner.credential(`POST /v1/applications/blog/links {"tunnel": true, "role": "reader"}`)
		session := bearing(d.credential(loggingIn(link.Secret)).Secret)
		for _, request := range []string{"GET /v1/applications", "GET /v1/status", `POST /v1/links {"tunnel": true}`} {
			if line := d.ok(request, session).lines[0]; !strings.Contains(line, `"blog"`) ||
				strings.Contains(line, `"shop"`) {
				t.Errorf("%s: %s", request, line)
			}
		}

		d.refused(403, "forbidden", "GET /v1/applications/shop/status", session)
	})
}

// RA-86.
func TestActionsAndAuditNameTheToken(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		d.ok(operating("stop /vm/server"), d.token(api.Operator), "Roboconf-By: ada")
		d.refused(403, "forbidden", operating("stop /vm/server"), d.token(api.Reader))

		lines := d.owner.ok("GET /v1/logs?actions=true").lines
		if l := decode[api.LogLine](t, lines[len(lines)-1]); l.Op != "token:operator" || l.Text != "stop /vm/server" {
			t.Errorf("the last action is %+v", l)
		}

		audit := strings.Join(d.owner.ok("GET /v1/audit").lines, "\n")
		for _, want := range []string{
			`"name":"operator","role":"operator","request":"POST /v1/operations","status":200`,
			`"name":"reader","role":"reader","request":"POST /v1/operations","status":403`,
		} {
			if !strings.Contains(audit, want) {
				t.Errorf("%s is missing in\n%s", want, audit)
			}
		}
	})
}

func TestAStreamEndsWithItsToken(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		time.AfterFunc(time.Second, func() { d.owner.ok(`POST /v1/tokens/removal {"names": ["reader"]}`) })
		d.refused(200, "unauthorized", "GET /v1/events?state=true", d.token(api.Reader))

		c, _ := d.site.Tokens.AddToken(api.Grant{
			Name:    "short",
			Role:    api.Reader,
			Expires: time.Now().Add(2 * time.Second),
		})

		d.refused(200, "expired", "GET /v1/events?state=true", bearing(c.Secret))
	})
}
