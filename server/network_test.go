package server

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const (
	stagingFile     = ".roboconf/environments/staging.properties"
	targetFile      = ".roboconf/targets/memory.properties"
	preferencesFile = ".roboconf/preferences.properties"
)

// upload sends the files of a folder to the manager, and returns their digest.
func (d team) upload(dir string) string {
	near, far := net.Pipe()
	defer near.Close()

	go serveHTTP2(far, Handler(d.owner.Running, "test"))
	digest, err := (&client.Client{Transport: client.Over(near)}).SendFiles(context.Background(), os.DirFS(dir))
	d.owner.Must(err)

	return digest
}

// trustingAuthors lets authors run recipes on the fake platform, whose machines share the host of the manager.
func (d team) trustingAuthors() team {
	_, err := d.owner.gateway().handleTrust(d.t.Context(), api.None{})
	d.owner.Must(err)
	return d
}

// checkout returns a copy of the application with other files.
func (d team) checkout(changed fixture.Files) string {
	dir := d.t.TempDir()
	d.owner.Must(os.CopyFS(dir, os.DirFS(d.owner.Source)))
	fixture.Write(d.t, dir, changed)
	return dir
}

func withFiles(request, digest string) string {
	return fmt.Sprintf(`%s {"files": %q}`, request, digest)
}

func TestATokenChangesNoSettings(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t).trustingAuthors()
		tokens := []string{d.token(api.Author), d.token(api.Admin)}
		for _, c := range []struct{ file, text, named string }{
			{stagingFile, "target = memory\nprotected = true\n", "protected"},
			{stagingFile, "target = memory\nmanager.listen = 127.0.0.1:8443\n", "listens"},
			{targetFile, "handler = local\ndocker.endpoint = ${exec:date}\n", "docker.endpoint"},
			{preferencesFile, "mail.password = ${exec:date}\n", preferencesFile},
			{".roboconf/prices/iaas-ec2.properties", "currency = EUR\n", "prices"},
		} {
			files := d.upload(d.checkout(fixture.Files{c.file: c.text}))
			for _, token := range tokens {
				for _, request := range []string{"GET /v1/plan?files=" + files, withFiles("POST /v1/apply", files)} {
					if e := d.refused(403, "forbidden", request, token); !strings.Contains(e.Error(), c.named) {
						t.Errorf("%q does not name %s", e.Message, c.named)
					}
				}
			}
		}

		other := d.upload(fixture.App(t, "blog", nil))
		d.refused(400, "bad_request", withFiles("POST /v1/apply", other), tokens[1])
	})
}

func TestOnlyAnAdministratorTrusts(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		author := d.token(api.Author)
		adding := withFiles("POST /v1/applications", d.upload(fixture.App(t, "blog", nil)))
		d.refused(403, "untrusted", adding, author)
		d.trustingAuthors().ok(adding, author)
		d.owner.uses = []trust.Use{{What: "run on this host: date", Line: "day = ${exec:date}"}}

		p := decode[api.Plan](t, d.ok("GET /v1/applications/blog/plan", author).lines[0])
		trusting, _ := json.Marshal(api.ApplyRequest{Trust: p.HostUses})
		d.refused(403, "untrusted", "POST /v1/applications/blog/apply", author)
		d.refused(403, "forbidden", "POST /v1/applications/blog/apply "+string(trusting), author)
		d.ok("POST /v1/applications/blog/apply "+string(trusting), d.token(api.Admin))
	})
}

func TestAPlanWithoutFilesKnowsWhatWasUploaded(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t).trustingAuthors()
		author := d.token(api.Author)
		dir := d.checkout(nil)
		deploymenttest.Edit(t, filepath.Join(dir, "instances/main.instances"), serverInstance, "")

		files := d.upload(dir)
		d.ok(withFiles("POST /v1/apply", files), author, "Roboconf-Confirm: staging")
		for _, request := range []string{"GET /v1/plan", "GET /v1/plan?files=" + files} {
			if p := decode[api.Plan](t, d.ok(request, author).lines[0]); !p.Empty || p.Settings {
				t.Errorf("%s offers %q", request, p.Lines)
			}
		}

		const warning = "! token:author deployed release 2 from another folder"
		if p := d.owner.plan(); p.Empty || !strings.Contains(strings.Join(planline.Strings(p.Lines), "\n"), warning) {
			t.Errorf("the plan for the folder of the owner is %q", p.Lines)
		}
	})
}

func TestAnAuthorAddsAndRemovesAnApplication(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t).trustingAuthors()
		fixture.Write(t, d.owner.Source, fixture.Files{stagingFile: "target = memory\nprotected = true\n"})
		d.owner.ok(applyAndWait)

		author := d.token(api.Author)
		dir := fixture.App(t, "blog", nil)
		d.refused(400, "bad_request", "POST /v1/applications", author)
		d.refused(403, "forbidden", fmt.Sprintf(`POST /v1/applications {"source": %q}`, dir), author)
		d.refused(422, "invalid_files", withFiles("POST /v1/applications", d.upload(t.TempDir())), author)
		d.ok(withFiles("POST /v1/applications", d.upload(dir)), author)
		d.refused(409, "refused", withFiles("POST /v1/applications", d.upload(dir)), author)
		d.ok(`POST /v1/applications/blog/apply {"started": true}`, author)

		fixture.Write(t, dir, fixture.Files{"commands/rest.commands": "stop all /vm\n"})
		d.ok(withFiles("POST /v1/applications/blog/apply", d.upload(dir)), author)

		st := decode[api.Status](t, d.ok("GET /v1/applications/blog/status", author).lines[0])
		_, err := os.Stat(filepath.Join(st.Source, "commands/rest.commands"))
		if started, _ := st.Started(); started != 2 || err != nil || !environment.IsProtected(st.Source, ordinary) {
			t.Errorf("its copy lacks the new files or the former settings: %v, %+v", err, st)
		}

		const confirmed = "Roboconf-Confirm: staging"
		d.refused(403, "forbidden", "POST /v1/removal", author, confirmed)
		d.refused(403, "forbidden", `POST /v1/applications/blog/removal {"volumes": true}`, author, confirmed)
		d.refused(428, "confirmation_needed", "POST /v1/applications/blog/removal", author)
		d.ok("POST /v1/applications/blog/removal", author, confirmed)
		d.refused(404, "no_application", "GET /v1/applications/blog/status", author)
		if _, err := os.Stat(st.Source); err == nil || d.owner.states() != allStarted {
			t.Errorf("its copy stays, or the first application has changed: %s", d.owner.states())
		}
	})
}

func TestATokenLeavesNoSilentMachineBehind(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t)
		d.owner.Expect("/vm")
		d.owner.Must(d.owner.Inject("kill /vm"))
		d.owner.Reach(lifecycle.Problem, "/vm")
		d.refused(501, "needs_host", "POST /v1/removal", d.token(api.Admin))
	})
}

func TestThePortAnswersSomeRoutesOfAGateway(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d := newTeam(t).trustingAuthors()
		admin := d.token(api.Admin)
		for _, e := range api.Routes() {
			if e.Traits&api.AlsoTCP != 0 {
				d.refused(400, "bad_request", e.String()+"?unknown=1", admin)
			} else if e.Traits&api.GatewayOnly != 0 {
				d.refused(501, "needs_host", e.String(), admin)
			}
		}
	})
}
