package build

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/containerd/errdefs"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
)

const generated = "build = .\nbuild.dockerfile = roboconf/Dockerfile\nbuild.files = git\nbuild.mirrors = true\n"

func (f *fixture) write(name, text string) {
	file := filepath.Join(f.Project, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o644)); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) failure(want ...string) {
	f.t.Helper()
	_, err := Run(f.t.Context(), f.engine, f.Request)
	for _, part := range want {
		if err == nil || !strings.Contains(err.Error(), part) {
			f.t.Errorf("%v\nlacks %q", err, part)
		}
	}
}

func TestTheBuilderGetsWhatGitSees(t *testing.T) {
	for _, recipe := range []string{generated, generated + "build.builder = pack"} {
		f := newFixture(t, texts{"web": recipe}, texts{
			"roboconf/Dockerfile": "FROM scratch\n",
			".gitignore":          ".env\n",
			".env":                "",
			".dockerignore":       "*\n",
			"src/a":               "",
		})

		var names []string
		f.engine.inspect = func(b docker.Build) {
			same(t, "whole", b.Whole, true)
			names, _ = fs.Glob(os.DirFS(b.Context), "*")
		}

		f.lock()
		same(t, "the context", names, []string{".dockerignore", ".gitignore", "Dockerfile", "src"})
	}
}

func TestTheIgnoreFileOfTheApplicationCounts(t *testing.T) {
	f := newFixture(t, texts{"web": "build = web\nbuild.files = git"}, texts{
		"roboconf/.rbcignore": "*.pem\n", ".gitignore": ".env\n",
		"web/Dockerfile": "FROM scratch\n", "web/key.pem": "", "web/.env": "",
	})

	var names []string
	f.engine.inspect = func(b docker.Build) { names, _ = fs.Glob(os.DirFS(b.Context), "*") }
	f.lock()
	same(t, "the context", names, []string{"Dockerfile"})
}

func TestTheBuilderRunsOnlyAfterAChange(t *testing.T) {
	f := newFixture(t, texts{"web": generated + "build.arg.A = $A"}, texts{
		"roboconf/Dockerfile": "FROM base\n",
		".gitignore":          "log",
	})

	f.engine.images["base"] = "1"
	for _, c := range []struct {
		what   string
		change func()
		builds int
	}{
		{"the first time", func() {}, 1},
		{"nothing", func() {}, 0},
		{"the model", func() { f.write("roboconf/notes", "") }, 0},
		{"an ignored file", func() { f.write("log", "") }, 0},
		{"a mirror", func() { f.Mirrors.Env = []string{"GOPROXY=https://other"} }, 0},
		{"a new file", func() { f.write("a", "1") }, 1},
		{"its content", func() { f.write("a", "2") }, 1},
		{"an argument", func() { f.shell["A"] = "b" }, 1},
		{"the base", func() { f.engine.images["base"] = "2" }, 1},
		{"a removed image", func() { f.engine.images = texts{"base": "2"} }, 1},
		{"the Dockerfile", func() { f.write("roboconf/Dockerfile", "FROM base\nADD https://a/b /\n") }, 1},
		{"nothing, with a download", func() {}, 1},
		{"a base that only the builder has", func() { f.write("roboconf/Dockerfile", "FROM other\n") }, 1},
		{"nothing, with that base", func() {}, 1},
	} {
		f.engine.builds = nil
		f.engine.tags = nil
		c.change()
		f.lock()
		same(t, "builds and tags after "+c.what, []int{len(f.engine.builds), len(f.engine.tags)}, []int{c.builds, 2})
	}
}

const twoStages = "# fallback: python3 gcc\nFROM python:3 AS b\n# fallback: python3\nFROM python:3-slim\n# fallback:\nFROM debian\n"

func TestThePlanNamesTheBase(t *testing.T) {
	f := newFixture(t, texts{"web": "build = ."}, texts{"Dockerfile": twoStages})
	same(t, "notes", f.lock().Notes, []string{
		"web is built on debian", "web is built on python:3", "web is built on python:3-slim",
	})
	same(t, "the Dockerfile", f.engine.builds[0].Text, twoStages)
}

func TestDebianReplacesTheBaseWhereNoRegistryAnswers(t *testing.T) {
	f := newFixture(t, texts{"web": "build = ."}, texts{"Dockerfile": twoStages})
	f.engine.pullErr = errors.New("no such host")
	f.engine.images = texts{"python:3-slim": "1", "debian": "2"}

	same(t, "notes", f.lock().Notes, []string{
		"web is built on Debian python3 gcc in place of python:3, because no registry answers",
		"web is built on Debian python3 in place of python:3-slim, because no registry answers",
		"web is built on debian",
	})

	same(t, "the Dockerfile", f.engine.builds[0].Text,
		strings.NewReplacer("python:3-slim", "fallback:python3", "python:3", "fallback:python3").Replace(twoStages))
	f.engine.during = func(context.Context) error { return &docker.BuildError{Line: 3, Reason: "it failed"} }
	f.failure("Dockerfile:3: build web: it failed", "the build ran on the fallback, Debian python3")
	same(t, "pulls of two builds", f.engine.pulls, []string{"python:3"})
}

func TestPagesKeepTheirNodeIfOnlyNginxIsMissing(t *testing.T) {
	const pages = "# fallback: nodejs npm\nFROM node:24-slim AS b\n# fallback: nginx\nFROM nginx:stable\n"

	f := newFixture(t, texts{"web": "build = ."}, texts{"Dockerfile": pages})
	f.engine.pullErr = errors.New("no such host")
	f.engine.images = texts{"node:24-slim": "1"}

	same(t, "notes", f.lock().Notes, []string{
		"web is built on Debian nginx in place of nginx:stable, because no registry answers",
		"web is built on node:24-slim",
	})
	same(t, "the Dockerfile", f.engine.builds[0].Text, strings.ReplaceAll(pages, "nginx:stable", "fallback:nginx"))
}

func TestAVersionThatDoesNotExistHasNoFallback(t *testing.T) {
	f := newFixture(t, texts{"web": "build = ."}, texts{"Dockerfile": twoStages})
	f.engine.pullErr = errdefs.ErrNotFound
	f.failure("Dockerfile:2: build web: the registry does not have the base image python:3")
	same(t, "builds and fallbacks", len(f.engine.builds)+len(f.engine.fallbacks), 0)
}

func TestTheFallbackOfGoHasItsVersion(t *testing.T) {
	for image, want := range (texts{
		"golang:1.24-bookworm": `go1\.24\.[0-9]+\.linux`,
		"a.b:5/golang:1.24.3":  `go1\.24\.3\.linux`,
		"golang:1.25rc1":       `go1\.25rc1\.linux`,
		"golang:1.16.2":        `go1\.21\.[0-9]+\.linux`,
		"golang":               `go1\.[0-9]+\.[0-9]+\.linux`,
	}) {
		f := newFixture(t, texts{"web": "build = ."}, texts{"Dockerfile": "# fallback: git\nFROM " + image})
		f.engine.pullErr = errors.New("no such host")
		f.lock()
		if !strings.Contains(f.engine.fallbacks[0].Script, want) {
			t.Errorf("%s: no %s in %s", image, want, f.engine.fallbacks[0].Script)
		}
	}
}

func TestMirrorsAreOnlyInSecrets(t *testing.T) {
	f := newFixture(t, texts{"web": generated}, texts{"roboconf/Dockerfile": "FROM a\nRUN make\n"})
	f.Mirrors.Env = []string{"PIP_INDEX_URL=https://ann:password@127.0.0.1:8443/"}

	var file string
	f.engine.inspect = func(b docker.Build) {
		file = b.Secrets["roboconf-env"].File
		if script, _ := os.ReadFile(file); !strings.Contains(string(script), "password") || len(b.Args) > 0 {
			t.Errorf("the script is %q, the arguments are %q", script, b.Args)
		}
		same(t, "what the user reads",
			strings.NewReplacer(b.Replace...).Replace(b.Text+"password"), "FROM a\nRUN make\n***")
	}

	f.lock()
	if _, err := os.Stat(file); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the secret is left: %v", err)
	}

	f.engine.during = func(context.Context) error { return errors.New("it failed") }
	f.failure("127.0.0.1:8443 is on the loopback of this host, which a build only reaches with build.network = host")
}

func TestAFallbackShowsNoCredentials(t *testing.T) {
	f := newFixture(t, texts{"web": "build = ."}, texts{"Dockerfile": "# fallback: git\nFROM golang"})
	f.Mirrors.Env = []string{"GOPROXY=https://token@go.corp"}
	f.engine.pullErr = errors.New("no such host")
	f.engine.fallbackFailure = "reading https://token@go.corp/list: 401"

	f.Progress = func(text i18n.Text) {
		if strings.Contains(text.String(), "token") {
			t.Errorf("the progress is %q", text)
		}
	}

	f.failure("reading https://***@go.corp/list: 401")
}

func TestTheClassicBuilderGetsTheProxy(t *testing.T) {
	f := newFixture(t, texts{"web": generated}, texts{
		"roboconf/Dockerfile": "FROM a\nRUN --mount=type=cache,target=/c make\n",
	})
	f.engine.classic = true
	f.Mirrors.Env = []string{"https_proxy=http://proxy:1"}
	f.lock()

	b := f.engine.builds[0]
	same(t, "the build", []any{b.Text, b.Args, len(b.Secrets)},
		[]any{"FROM a\nRUN  make\n", texts{"https_proxy": "http://proxy:1", "HTTPS_PROXY": "http://proxy:1"}, 0})
	f.engine.during = func(context.Context) error { return errors.New("it failed") }
	f.failure("not your mirrors and certificates")
}

func TestKeysThatDoNotGoTogether(t *testing.T) {
	for recipe, want := range (texts{
		"build = .\nbuild.builder = railpack\nbuild.target = a": "recipe.properties:3: build.target: railpack cannot use this key",
		"build = https://a/b.git\nbuild.files = git":            "need a folder, not an address",
		"build = .\nbuild.files = ${A:-svn}":                    "build.files: write one of dockerignore, git",
	}) {
		newFixture(t, texts{"web": recipe}, nil).failure(want)
	}
}

// BenchmarkUnchangedProject measures what a plan does for a project without a repository, apart from the engine.
func BenchmarkUnchangedProject(b *testing.B) {
	for _, count := range []int{5_000, 50_000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			f := newFixture(b, texts{"web": generated}, texts{"roboconf/Dockerfile": "FROM scratch\n"})
			for n := range count {
				f.write(fmt.Sprintf("src/%d/%d.txt", n/50, n), fmt.Sprint(n))
			}

			f.lock()

			for b.Loop() {
				f.lock()
			}

			if len(f.engine.builds) != 1 {
				b.Errorf("%d builds", len(f.engine.builds))
			}
		})
	}
}

func TestAVolumeThatHidesSourceIsNamed(t *testing.T) {
	f := newFixture(t, texts{"web": generated + "volumes = db:/app/db, uploads:/app/uploads, new:/app/new"},
		texts{"roboconf/Dockerfile": "FROM scratch\n", "db/db.json": "", "db/store.js": "", "uploads/a.png": ""})
	f.engine.config.Dir = "/app"

	notes := strings.Join(f.lock().Notes, "\n")
	if strings.Count(notes, "hides") != 1 || !strings.Contains(notes, "the first version of db/store.js") {
		t.Errorf("the notes are: %s", notes)
	}
}

func TestABuildOnAnotherOneDoesNotUseItsSharedName(t *testing.T) {
	const text = "FROM shop/app\nCOPY --from=shop/app /a /\nRUN --mount=from=shop/app,target=/b x\nCOPY --from=c /c /\n"
	f := newFixture(t, texts{"app": "build = .\nimage = shop/app:latest", "proxy": "build = proxy\nbuild.after = app"},
		texts{"proxy/Dockerfile": text})
	f.lock()
	same(t, "the Dockerfile", f.engine.builds[1].Text, strings.ReplaceAll(text, "shop/app", f.engine.tags[0]))
}
