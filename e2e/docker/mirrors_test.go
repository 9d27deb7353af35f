//go:build e2e

package docker_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/build/mirrors"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// generated builds the project as init describes one, and returns the id of its image with the notes for the plan.
func (p dockerfileProject) generated(instructions string, env ...string) (id string, notes []i18n.Text, err error) {
	for name, text := range map[string]string{
		"Dockerfile": instructions,
		"graph/web/recipe.properties": "build = .\nbuild.dockerfile = roboconf/Dockerfile\nbuild.files = git\n" +
			"build.mirrors = true\nbuild.network = host\ncommand = true\n",
		"graph/main.graph":         "vm {\n installer: target;\n children: web;\n}\nweb {\n installer: script;\n}\n",
		"instances/main.instances": "instance of vm {\n name: vm;\n instance of web {\n name: it;\n }\n}\n",
		"descriptor/application.properties": "name = " + filepath.Base(p.name) +
			"\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
	} {
		p.write("roboconf/"+name, text)
	}

	q := build.Request{
		Project: p.dir, Source: filepath.Join(p.dir, "roboconf"), Cache: p.t.TempDir(), Mirrors: mirrors.ThisHost(),
		Shell: func(string) (string, bool) { return "", false }, Allow: func([]trust.Use) error { return nil },
		Progress: func(text i18n.Text) { p.t.Log(text) },
	}

	q.Mirrors.Env = append(q.Mirrors.Env, env...)

	q.Template, err = template.Read(q.Source)
	if err != nil {
		p.t.Fatal(err)
	}

	lock, err := build.Run(p.t.Context(), p.builder, q)
	made := lock.Components["web"].Properties
	p.t.Cleanup(func() { // a failed build has no image
		_, _ = p.builder.Client().ImageRemove(context.Background(), made[model.DockerImage], client.ImageRemoveOptions{
			PruneChildren: true,
		})
	})

	return made[model.DockerImageID], i18n.RawAll(lock.Notes), err
}

func TestMirrorsApplyAndStayInNoImage(t *testing.T) {
	t.Parallel()

	p := newDockerfileProject(t, "mirrors")
	base, err := p.builder.Prepare(t.Context(), docker.Base(), nil)
	if err != nil {
		t.Fatal(err)
	}

	if p.builder.IsClassic(t.Context()) {
		testenv.Missing(t, "buildx", errors.New("the classic builder has no secrets"))
	}

	const password = "password-of-the-team"
	mirror := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, got, _ := r.BasicAuth(); got == password {
			_, _ = io.WriteString(w, "a package\n")
		}
	}))

	defer mirror.Close()

	p.write("ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: mirror.Certificate().Raw})))
	p.write(".netrc", "machine 127.0.0.1 login ann password "+password)
	p.write(".gitignore", "ca.pem\n.netrc\n")
	p.write(".dockerignore", "*\n")
	p.write("! a*[b]", "")

	env := []string{"HOME=" + p.dir, "NODE_EXTRA_CA_CERTS=" + filepath.Join(p.dir, "ca.pem"), "no_proxy=127.0.0.1"}
	steps := "FROM " + base + "\nCOPY . /app\nUSER nobody\nRUN curl -sS --netrc-file $NETRC $PIP_INDEX_URL >/tmp/got\n"
	id, _, err := p.generated(steps, append(env, "PIP_INDEX_URL="+mirror.URL)...)
	if err != nil {
		t.Fatal(err)
	}

	const want = "a package\n! a*[b]\n.dockerignore\n.gitignore\n"
	if got := run(t, p.builder.Engine, id, "sh", "-c", "cat /tmp/got; ls -A /app"); got != want {
		t.Errorf("the image has %q", got)
	}

	saved, err := p.builder.Client().ImageSave(t.Context(), []string{id})
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()

	all, err := io.ReadAll(saved)
	certificate := base64.StdEncoding.EncodeToString(mirror.Certificate().Raw)[:64]
	for _, text := range []string{password, mirror.Listener.Addr().String(), certificate} {
		if err != nil || bytes.Contains(all, []byte(text)) {
			t.Errorf("the saved image has %q; %v", text, err)
		}
	}

	if again, _, err := p.generated(steps, append(env, "PIP_INDEX_URL="+mirror.URL+"/other")...); again != id {
		t.Errorf("another mirror gives %s, not %s; %v", again, id, err)
	}

	_, _, err = p.generated(steps+"RUN cat $NETRC; false\n", append(env, "PIP_INDEX_URL="+mirror.URL)...)
	const failure = "roboconf/Dockerfile:5: build web: the step "
	if err == nil || !strings.HasPrefix(err.Error(), failure) ||
		!strings.Contains(err.Error(), "RUN cat $NETRC; false") ||
		!strings.Contains(err.Error(), "password ***") {
		t.Errorf("a failing step: %v", err)
	}
}

func TestATagThatTheRegistryLacksHasNoFallback(t *testing.T) {
	t.Parallel()

	p := newDockerfileProject(t, "unknown")

	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path != "/v2/" {
			w.WriteHeader(http.StatusNotFound)
			_, _ = io.WriteString(w, `{"errors":[{"code":"MANIFEST_UNKNOWN","message":"manifest unknown"}]}`)
		}
	}))

	defer registry.Close()

	_, _, err := p.generated("# fallback: python3\nFROM " + registry.Listener.Addr().String() + "/python:3.99\n")
	if err == nil || !strings.HasPrefix(err.Error(), "roboconf/Dockerfile:2: build web: the registry does not have") {
		t.Error(err)
	}
}
