//go:build e2e

package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
)

// application is a folder in which the program runs, with a state of its own.
type application struct {
	t         testing.TB
	dir, home string
}

func newApplication(t testing.TB, dir string) application {
	e2e.Chromium.Require(t)
	a := application{t, dir, t.TempDir()}
	testenv.KeepLogs(t, a.home)
	return a
}

// roboconf runs the program, and returns its output.
func (a application) roboconf(args ...string) string {
	a.t.Helper()

	var messages strings.Builder
	cmd := exec.Command(e2e.Program(a.t, "roboconf"), args...)
	cmd.Dir = a.dir
	cmd.Stderr = &messages

	cmd.Env = append(os.Environ(), "LC_ALL=C", "ROBOCONF_BY=ops")
	for _, kind := range []string{"STATE", "CONFIG", "CACHE", "DATA"} {
		cmd.Env = append(cmd.Env, "XDG_"+kind+"_HOME="+filepath.Join(a.home, kind))
	}

	out, err := cmd.Output()
	if err != nil {
		a.t.Fatalf("roboconf %q: %v\n%s%s", args, err, out, &messages)
	}

	return strings.TrimSpace(string(out))
}

// link returns a new link to the console.
func (a application) link(args ...string) *url.URL {
	u, err := url.Parse(a.roboconf(append([]string{"open", "--print"}, args...)...))
	must(a.t, err)
	return u
}

// markup must stay text wherever users write it.
const markup = `<img src=x onerror="alert('x')"> &amp;`

// newLamp pushes the model of the lamp to processes in the environment staging. Its recipes only print.
func newLamp(t *testing.T) application {
	a := newApplication(t, t.TempDir())
	must(t, os.CopyFS(a.dir, os.DirFS(testenv.Path(t, "samples", "lamp"))))

	var checks atomic.Int64
	load := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"sessions": %d}`, 100+checks.Add(7)%50)
	}))
	t.Cleanup(load.Close)

	const escapes = "\x1b[31mred\x1b[0m \x1b]0;title\a"
	files := fixture.Files{
		".roboconf/environments/staging.properties": "target = here\n",
		".roboconf/targets/here.properties":         "handler = local\n",
		"descriptor/application.rollout":            "canary GuestBook at 10%, 50%\n",
		"probes/HAProxy.measures":                   "[VALUE rest sessions]\nCheck " + load.URL + " THAT sessions\n",
		"graph/MySQL/scripts/stop.sh":               "#!/bin/sh\ncat <<'END'\n" + escapes + markup + "\nEND\n",
	}

	for _, component := range []string{"HAProxy", "Tomcat", "GuestBook", "MySQL"} {
		must(t, os.RemoveAll(filepath.Join(a.dir, "graph", component)))
		files["graph/"+component+"/scripts/start.sh"] = "#!/bin/sh\necho " + component + " is ready\n"
	}

	fixture.Write(t, a.dir, files)
	a.roboconf("trust", "add", "--at", "staging")
	t.Cleanup(func() { a.roboconf("destroy", "--at", "staging", "--confirm", "staging") })

	a.roboconf("push", "--to", "staging", "--yes")
	return a
}
