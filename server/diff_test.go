package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

func TestDiffOfAPlanAndOfItsRelease(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		author := d.token(api.Author)
		reader := d.token(api.Reader)

		plan := func(flour, password string) api.Plan {
			d.owner.Write(fixture.Files{
				"graph/main.graph": "VM {\n installer: target;\n children: Server;\n}\nServer {\n installer: script;\n" +
					" exports: flour = " + flour + ";\n exports: password = " + password + ";\n}\n",
			})
			return d.owner.plan()
		}

		const apply = `POST /v1/apply {"started": true, "digest": %q}`
		d.owner.ok(fmt.Sprintf(apply, plan("rye", "hunter1").Digest))
		p := plan("wheat", "hunter2")

		has := func(text string, parts ...string) {
			t.Helper()
			for _, part := range parts {
				if !strings.Contains(text, part) || strings.Contains(text, "hunter") {
					t.Errorf("want %q and no password in %s", part, text)
				}
			}
		}

		has(fmt.Sprint(p), "Server.flour: rye -> wheat (/vm/server)", "Server.password: (hidden) -> (hidden)")
		has(d.owner.ok("GET /v1/diff?digest=" + p.Digest).lines[0], `"from":2,"to":0`, "+ exports: flour = wheat;")
		o := api.Origin{Commit: strings.Repeat("a", 40), Subject: "Use wheat", Folder: "roboconf"}
		d.owner.ok(fmt.Sprintf(apply, p.Digest), api.HeaderOrigin+": "+o.Encode())
		has(d.ok("GET /v1/releases", reader).lines[0], "Use wheat")
		has(d.ok("GET /v1/diff", author).lines[0], `"roboconf/graph/main.graph"`, "- exports: flour = rye;")

		seen := decode[api.Diff](t, d.ok("GET /v1/diff?release=3", reader).lines[0])
		if len(seen.Values) != 2 || len(seen.Files) != 1 ||
			seen.Files[0].Hunks != "" || seen.Files[0].Omitted != api.OmitRole {
			t.Errorf("a reader gets %+v", seen)
		}

		has(d.ok("GET /v1/diff?release=1", reader).lines[0], `"from":0,"to":1`)
		has(d.ok("GET /v1/gate", reader).lines[0], "{}")
		d.refused(404, api.ErrNoRelease.Code, "GET /v1/diff?from=9", reader)
		d.refused(409, api.ErrOtherPlan.Code, "GET /v1/diff?digest=1", reader)
	})
}
