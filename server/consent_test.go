package server

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

const upgradeAndWait = `POST /v1/apply {"upgrade": true, "started": true}`

func TestUpgradeAllowsAllButTheLossOfData(t *testing.T) {
	edit := func(old, text string) func(*served) {
		return func(d *served) { d.Edit(fixture.Instances, old, text) }
	}
	rename := edit("name: vm;", "name: main;")
	value := edit("name: server;", "name: server;\nport: 81;")
	for name, tt := range map[string]struct {
		change           func(*served)
		disposable, lost string
	}{
		"higher count":              {change: edit("count: 2", "count: 3")},
		"restart":                   {change: func(d *served) { d.change("") }},
		"surge":                     {change: func(d *served) { d.change("surge Server by 1\n") }},
		"lower count":               {change: edit("count: 2", "count: 1"), lost: "/vm2"},
		"renamed machines":          {change: rename, lost: "/vm1 /vm2"},
		"removed instances":         {change: edit(serverInstance, ""), lost: "/vm1/server /vm2/server"},
		"value that undeploys":      {change: value, lost: "/vm1/server /vm2/server"},
		"disposable software":       {change: rename, disposable: "Other, Server"},
		"only a disposable machine": {change: rename, disposable: "VM", lost: "/vm1 /vm2"},
	} {
		t.Run(name, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				d := prepare(t, protected)
				d.Must(os.RemoveAll(filepath.Join(d.Options.Source, "commands"))) // they name /vm
				d.Edit(fixture.Instances, "name: vm;", "name: vm;\ncount: 2;")
				d.serve().ok(upgradeAndWait)
				d.Edit(".roboconf/environments/production.properties", "\n", "\ndisposable = "+tt.disposable+"\n")
				tt.change(d)

				p := d.plan()
				before := d.states()

				var lost []string
				for _, s := range p.Steps {
					if s.Loss != "" {
						lost = append(lost, s.Path)
					}
				}

				if p.Empty || strings.Join(lost, " ") != tt.lost || p.LosesData != (tt.lost != "") {
					t.Fatalf("it loses %q, want %q: %+v", lost, tt.lost, p)
				}

				if !p.LosesData {
					d.ok(upgradeAndWait)
					return
				}

				digest := `POST /v1/apply {"started": true, "digest": "` + p.Digest + `"`
				for _, request := range []string{upgradeAndWait, digest + `, "upgrade": true}`} {
					e := d.refused(http.StatusPreconditionFailed, "loses_data", request, confirming(protected))
					if e.Args["digest"].String() != p.Digest ||
						!strings.HasPrefix(e.Args["losses"].String(), lost[0]) ||
						d.states() != before {
						t.Errorf("%s: %v, then %s", request, e.Args, d.states())
					}
				}

				d.ok(digest + "}")
			})
		})
	}
}

func TestJobWithATokenBringsItsDisposableComponents(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t).trustingAuthors()
		author := d.token(api.Author)
		dir := d.checkout(fixture.Files{
			fixture.Instances: "instance of VM { name: vm; }\n",
		})
		upgrade := func() string { return `POST /v1/apply {"upgrade": true, "files": "` + d.upload(dir) + `"}` }
		d.refused(http.StatusPreconditionFailed, "loses_data", upgrade(), author)
		fixture.Write(t, dir, fixture.Files{stagingFile: "target = memory\ndisposable = Server\n"})
		d.ok(upgrade(), author)
	})
}

func TestWayBackNeedsTheSameConsent(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		const back = `POST /v1/apply {"back": true, "restart": true, "upgrade": true, "started": true}`
		d := started(t, ordinary)
		d.change("")
		d.ok(upgradeAndWait)
		d.ok(back)
		addMachine(t, d.Source, "more")
		d.ok(upgradeAndWait)
		d.refused(http.StatusPreconditionFailed, "loses_data", back)
	})
}
