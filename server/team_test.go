package server

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/backup"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/environment"
)

func (s script) planOf(files string, headers ...string) string {
	s.t.Helper()
	return strings.Join(decode[api.Plan](s.t, s.ok("GET /v1/plan?files="+files, headers...).lines[0]).English, "\n")
}

func TestOnlyAPushEndsTheProtection(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t).trustingAuthors()
		author := d.token(api.Author)
		isProtected := func() {
			t.Helper()
			d.refused(428, "confirmation_needed", operating("stop all"), author)
		}

		d.owner.Write(fixture.Files{stagingFile: "target = memory\nprotected = true\n"})
		isProtected()
		d.owner.ok(applyAndWait)

		clone := d.checkout(fixture.Files{"commands/one.commands": "stop all /vm\n"})

		d.owner.Write(fixture.Files{stagingFile: "target = memory\n"})
		isProtected()
		d.ok(withFiles("POST /v1/apply", d.upload(clone)), author)
		d.ok("POST /v1/apply", author)
		d.owner.ok(`POST /v1/apply {"back": true}`)
		isProtected()

		var packed bytes.Buffer
		d.owner.Must(d.owner.Backup(t.Context(), &packed))

		dir := t.TempDir()
		_, err := backup.Unpack(&packed, dir)
		if err != nil || !environment.IsProtected(filepath.Join(dir, backup.Files, "shop"), ordinary) {
			t.Errorf("the backup has the draft: %v", err)
		}

		if p := d.owner.plan(); !p.Settings || !strings.Contains(fmt.Sprint(p.English), "! this removes the protection") {
			t.Errorf("the plan is %q", p.English)
		}

		d.owner.ok(applyAndWait)
		d.ok(operating("stop all"), author)

		actions := fmt.Sprint(d.owner.ok("GET /v1/logs?actions=true").lines)
		if strings.Count(actions, "end the protection of staging") != 1 || d.owner.plan().Settings {
			t.Error(actions)
		}
	})
}

func TestAColleagueNeitherAppliesNorMeetsDrafts(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t).trustingAuthors()
		author := d.token(api.Author)
		without := d.checkout(fixture.Files{"commands/one.commands": "stop all /vm\n"})
		d.owner.Write(fixture.Files{preferencesFile: "autonomic.maximum.vm.number = 5\n"})
		d.owner.ok(applyAndWait)

		unchanged := d.checkout(nil)
		push := func() {
			for _, dir := range []string{without, unchanged} {
				d.ok(withFiles("POST /v1/apply", d.upload(dir)), author)
				if limits := d.owner.Present().Automation.Limits; limits.Machines != 5 {
					t.Errorf("the limits are %+v", limits)
				}
			}
		}

		d.owner.Write(fixture.Files{
			preferencesFile: "autonomic.maximum.vm.number = 1\n",
			stagingFile:     "target = memory\nprotected = true\nmanager.listen = 127.0.0.1:8443\n",
		})

		push()
		d.owner.Must(os.Rename(d.owner.Source, filepath.Join(t.TempDir(), "moved")))
		push()
	})
}

func TestAStaleCloneIsWarned(t *testing.T) {
	for _, way := range []string{"two tokens", "one token", "ssh"} {
		t.Run(way, func(t *testing.T) {
			fixture.Run(t, func(t *testing.T) {
				d := newTeam(t).trustingAuthors()
				clone := func(names ...string) string {
					files := fixture.Files{}
					for _, name := range names {
						files["commands/"+name+".commands"] = "stop all /vm\n"
					}
					return d.upload(d.checkout(files))
				}

				one := clone("one")
				two := clone("two")
				both := clone("one", "two")

				author := d.token(api.Author)
				a := []string{author, "Roboconf-Folder: a"}
				b := []string{author, "Roboconf-Folder: b"}
				switch way {
				case "two tokens":
					a = a[:1]
					b = []string{d.token(api.Admin)}
				case "ssh": // the folder of the manager is a copy
					d.owner.Must(os.Rename(filepath.Join(d.owner.Dir, "uploads"), d.owner.Source+"%draft"))
					m := Handler(d.owner.Running, "test").(managerServer)
					m.program.Copies = filepath.Dir(d.owner.Source)
					d.script = newScript(t, m)
					a = a[1:]
					b = b[1:]
				}

				d.ok(withFiles("POST /v1/apply", one), a...)
				const warning = "deployed release 2 from another folder"
				if p := d.planOf(two, b...); !strings.Contains(p, warning) ||
					!strings.Contains(p, "commands/two.commands changed; commands/one.commands removed") {
					t.Errorf("the plan of the colleague is %s", p)
				}

				if p := d.planOf(both, a...) + d.planOf(one, b...); strings.Contains(p, warning) {
					t.Errorf("the sender, or the same files: %s", p)
				}

				d.ok(fmt.Sprintf(`POST /v1/apply {"files": %q, "upgrade": true}`, both), b...) // as a CI job does
			})
		})
	}
}

func TestAPushAddsAnApplicationOnlyOnPurpose(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t).trustingAuthors()
		author := d.token(api.Author)
		adding := withFiles("POST /v1/applications", d.upload(fixture.App(t, "blog", nil)))
		d.ok(adding, author)

		p := decode[api.Plan](t, d.ok("GET /v1/applications/blog/plan", author).lines[0])
		if !strings.Contains(fmt.Sprint(p.English), "! this adds the application blog beside shop") {
			t.Errorf("the plan is %q", p.English)
		}

		const apply = "POST /v1/applications/blog/apply "
		d.refused(428, "confirmation_needed", apply+`{"shown": "`+p.Digest+`"}`, author)
		d.refused(428, "confirmation_needed", apply+`{"upgrade": true}`, author)
		d.ok("POST /v1/applications/blog/removal", author) // as a refused push does
		d.ok(adding, author)
		d.ok(apply+`{"digest": "`+p.Digest+`", "started": true}`, author)
	})
}

func TestAnUnknownLogLevelIsRefused(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := started(t, onThisHost)
		d.refused(400, "bad_request", operating("log level FINE"))
		d.ok(operating("log level debug"))
	})
}
