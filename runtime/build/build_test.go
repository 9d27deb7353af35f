package build

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/docker/dockerfile"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plugin/program"
)

func same[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if difference := cmp.Diff(want, got); difference != "" {
		t.Errorf("%s (-want +got):\n%s", what, difference)
	}
}

func TestTheCommandIsMergedWithTheImage(t *testing.T) {
	for keys, want := range map[string]struct {
		args    []string
		exposed bool
	}{
		"":                               {[]string{"entry", "serve"}, true},
		"command = --port 'a b'":         {[]string{"entry", "--port", "a b"}, true},
		"command = serve -v":             {[]string{"entry", "serve", "-v"}, true},
		`command = ["sh", "$$A ${B-b}"]`: {[]string{"entry", "sh", "$A b"}, false},
		"command = []":                   {[]string{"entry"}, true},
		"entrypoint = other":             {[]string{"other"}, false},
		"entrypoint = []\ncommand = x":   {[]string{"x"}, false},
		"entrypoint = []":                {[]string{"serve"}, false},
	} {
		f := newFixture(t, texts{"web": "image = a\n" + keys}, nil)
		f.engine.config.Entrypoint = []string{"entry"}
		f.engine.config.Exposed = []string{"53/udp", "80/tcp"}
		p, sealed := f.program()
		if !slices.Equal(p.Args, want.args) || slices.Equal(p.Ports, []uint16{80}) != want.exposed || sealed {
			t.Errorf("%q: %q, ports %v, sealed %v", keys, p.Args, p.Ports, sealed)
		}
	}
}

func TestVariablesComeFromAllSourcesAndAreSealed(t *testing.T) {
	f := newFixture(t, texts{
		"web": "image = a\nenv.A = $A\nenv.B = ${B}\nenv.C = ${NONE}${OTHER:-c}\nenv-pass = GONE, D\n" +
			"env-files = a.env, optional:none.env, raw:b.env\n" +
			"file./run/secrets/db = file:db\nfile-mode./run/secrets/db = 0400\n",
	}, texts{
		".env": "A=dotenv\nB=dotenv\nD=d\n", "a.env": "A=lost\nAPI_TOKEN=\"long-$B\"\n",
		"b.env": "RAW=\"$B\"\n", "db": "password1\n",
	})

	f.shell["A"] = "shell"
	f.engine.config.Env = []string{"GONE=1", "PATH=/bin"}

	p, sealed := f.program()
	same(t, "program", p, program.Program{
		Args: []string{"serve"}, Unset: []string{"GONE"}, Secrets: []string{"long-dotenv", "password1"},
		Env:   []string{"A=shell", "API_TOKEN=long-dotenv", "B=dotenv", "C=c", "D=d", "PATH=/bin", `RAW="$B"`},
		Files: []program.File{{Path: "/run/secrets/db", Content: []byte("password1\n"), Mode: 0o400}},
	})

	same(t, "sealed", sealed, true)
	same(t, "a second lock", f.lock(), f.lock())
	same(t, "notes", f.lock().Notes,
		[]string{"the variable NONE is not set, so it is empty  roboconf/graph/web/recipe.properties:4"})
	f.Environment = "prod"

	if p, _ := f.program(); !slices.Contains(p.Env, "B=") {
		t.Errorf("an environment has read .env: %q", p.Env)
	}
}

func TestFilesOfVariablesAsEditorsSaveThem(t *testing.T) {
	for form, text := range map[string]string{
		"CR":           "A=1\rB=é\r",
		"Windows-1252": "A=1\r\nB=\xe9\r\n",
		"UTF-16":       "\xff\xfeA\x00=\x001\x00\n\x00B\x00=\x00\xe9\x00",
	} {
		f := newFixture(t, texts{"web": "image = web\nenv.L = $A$B\nenv-files = .env"}, texts{".env": text})
		p, err := loadProject(f.Request)
		if err != nil {
			t.Fatal(form, err)
		}
		same(t, form, fmt.Sprint(p.components["web"].env), "map[A:1 B:é L:1é]")
	}
}

func TestTheHealthCheckIsMergedByField(t *testing.T) {
	for keys, want := range map[string][]string{
		"": {"bash", "-c", "own"}, "health = a || b": {"/bin/sh", "-c", "a || b"},
		`health = ["a"]`: {"a"}, "health = none": nil,
	} {
		f := newFixture(t, texts{"web": "image = a\nhealth.timeout = 7s\n" + keys}, nil)
		f.engine.config.Shell = []string{"bash", "-c"}
		f.engine.config.Health = docker.HealthCheck{
			Test: []string{"CMD-SHELL", "own"}, Interval: time.Second, Timeout: time.Second,
		}

		check := &program.Health{
			Args: want, Interval: time.Second, Timeout: 7 * time.Second, Retries: 3, StartInterval: 5 * time.Second,
		}
		if want == nil {
			check = nil
		}

		p, _ := f.program()
		same(t, keys, p.Health, check)
	}
}

func TestTheWebPort(t *testing.T) {
	for keys, want := range map[string]*program.Web{
		"": nil, "web = 80": {Port: 80, Path: "/", Host: "127.0.0.1:80"},
		"web = 80/up\nweb.host = ${H:-shop.example.com}": {Port: 80, Path: "/up", Host: "shop.example.com"},
	} {
		p, _ := newFixture(t, texts{"web": "image = a\n" + keys}, nil).program()
		same(t, keys, p.Web, want)
	}
}

func TestThePropertiesOfAMachine(t *testing.T) {
	f := newFixture(t, texts{"web": "image = a\nports = ${P:-8080}:80, 53/udp\nhostname = h\naliases = y, x\n" +
		"label.a.b = c\nvolumes = ./src:/app:ro, /app/node_modules, data:/db:nocopy\noption.tmpfs = /tmp\n"}, nil)
	f.engine.config.Volumes = []string{"/db/", "/logs", "/tmp"}

	got := f.lock().Components["web"].Properties
	delete(got, variablePrefix+program.Variable("web"))
	same(t, "properties", got, texts{
		"docker.image": "a", "docker.image-id": "a", "docker.ports": "8080:80, 0:53/udp", "docker.hostname": "h",
		"docker.aliases": "x, y", "docker.label.a.b": "c", "docker.option.run.tmpfs": "/tmp",
		"docker.mount./app": f.Project + "/src:/app:ro", "docker.mount./db": "data:/db:nocopy",
		variablePrefix + program.OptionalPortsVariable: "true",

		"docker.volumes": slug("app/node_modules") + ":/app/node_modules, logs:/logs",
	})
}

func TestBuildsAreSharedAndOrdered(t *testing.T) {
	const keys = "build = .\nbuild.context.base = component:unused-base\n"
	f := newFixture(t, texts{
		"web":         keys + "image = shop",
		"worker":      keys,
		"cron":        "image = docker.io/library/shop:latest",
		"db":          "image = db",
		"unused-base": "build = .\nbuild.target = base",
		"unused-tool": "build = .\nbuild.target = ${A:?}",
	}, nil)

	lock := f.lock()

	e := f.engine
	if len(e.builds) != 2 || e.builds[0].Target != "base" ||
		e.builds[1].Contexts["base"] != "docker-image://"+e.tags[0] {
		t.Fatalf("builds: %+v", e.builds)
	}

	same(t, "pulls", e.pulls, []string{"db"})
	same(t, "components", len(lock.Components), 4)
	same(t, "image of cron", lock.Components["cron"].Properties[model.DockerImage],
		"roboconf/shop.web:lab-e3b0c44298fc")

	own := strings.TrimPrefix(e.tags[3], "roboconf/shop.web")
	same(t, "tags", e.tags[2:], []string{
		"roboconf/shop.web:lab-e3b0c44298fc", "roboconf/shop.web" + own, "shop",
		"roboconf/shop.worker:lab-e3b0c44298fc", "roboconf/shop.worker" + own,
	})

	prefixes := map[string]bool{}
	for _, q := range []Request{
		{Source: "/a", Cache: "/ann"}, {Source: "/b", Cache: "/ann"}, {Source: "/a", Cache: "/bob"},
	} {
		q.Template = f.Template
		prefixes[(&component{project: &project{Request: q}}).privateTagPrefix()] = true
	}

	same(t, "prefixes of folders and users", len(prefixes), 3)
	same(t, "may have images", MayHaveImages(f.Source), true)
}

func TestAMistakeHasItsLine(t *testing.T) {
	for key, want := range map[string]string{
		"env.A = ${A:?ask Ann}":    "ask Ann",
		"ports = ${P:-x}:80":       `"x:80" is not`,
		"web = ${P:-x}":            `"x" is not PORT`,
		"web.host = a/b\nweb = 80": "not a valid host name",
		"env-files = .env":         "cp .env.example .env",
		"build.dockerfile = other": "other does not exist",
		"health.retries = ${N:-x}": "invalid syntax",
		"file./a = env:NONE":       "NONE is not set",
		"option.memory = ${M:-x}":  "option.memory",
	} {
		f := newFixture(t, texts{"web": "build = .\n" + key}, texts{".env.example": ""})
		_, err := Run(t.Context(), f.engine, f.Request)
		if err == nil || !strings.HasPrefix(err.Error(), "roboconf/graph/web/recipe.properties:2: ") ||
			!strings.Contains(err.Error(), want) || len(f.engine.builds) > 0 {
			t.Errorf("%s: %v, after %d builds", key, err, len(f.engine.builds))
		}
	}
}

func TestFailuresAreSaidInWords(t *testing.T) {
	f := newFixture(t, texts{"web": "build = ."}, nil)
	f.engine.during = func(context.Context) error { return &docker.BuildError{Line: 2, Reason: "it failed"} }

	if _, err := Run(t.Context(), f.engine, f.Request); err == nil ||
		err.Error() != "Dockerfile:2: build web: it failed" {
		t.Errorf("a failed step: %v", err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	f.engine.during = func(ctx context.Context) error {
		cancel()
		return ctx.Err()
	}

	if _, err := Run(ctx, f.engine, f.Request); !errors.Is(err, ErrInterrupted) {
		t.Errorf("Ctrl-C: %v", err)
	}
}

func TestABuildOutsideOfTheProjectNeedsTrust(t *testing.T) {
	f := newFixture(t, texts{"web": "build = .\nbuild.secret.a = file:link\nenv-files = ../b.env"},
		texts{"../a": "", "../b.env": ""})
	around := filepath.Dir(f.Project)
	if err := os.Symlink("../a", filepath.Join(f.Project, "link")); err != nil {
		t.Fatal(err)
	}

	_, err := Run(t.Context(), f.engine, f.Request)
	needed, ok := errors.AsType[*trust.Needed](err)
	if !ok || len(f.engine.builds) > 0 {
		t.Fatalf("%v, after %d builds", err, len(f.engine.builds))
	}

	f.Allow = func([]trust.Use) error { return nil }
	reads := f.lock().Components["web"].Properties[model.DockerReads]
	same(t, "reads", reads, around+"/a\n"+around+"/b.env")
	same(t, "the line of the permission", needed.Uses[0].Line, model.DockerReads+" = "+reads)
	if err := os.Mkdir(filepath.Join(around, ".git"), 0o700); err != nil {
		t.Fatal(err)
	}

	same(t, "reads in a work tree", f.lock().Components["web"].Properties[model.DockerReads], "")
}

func TestABuildInTheNetworkOfTheHostNeedsTrust(t *testing.T) {
	f := newFixture(t, texts{"web": "build = .\nbuild.network = host"}, nil)
	_, err := Run(t.Context(), f.engine, f.Request)
	if _, ok := errors.AsType[*trust.Needed](err); !ok || len(f.engine.builds) > 0 {
		t.Fatalf("%v, after %d builds", err, len(f.engine.builds))
	}
}

func TestIgnoredFilesThatAnImageTakes(t *testing.T) {
	f := newFixture(t, texts{"web": "build = ."}, texts{
		".dockerignore": "logs/*",
		".env":          "",
		"logs/a":        "",
		"dist/a":        "",
	})

	files, err := dockerfile.Open(f.Project, filepath.Join(f.Project, "Dockerfile"), f.Source)
	if err != nil {
		t.Fatal(err)
	}

	same(t, "taken", filterCopiedPaths(files, []string{".env", "dist/", "logs/", "roboconf/"}),
		[]string{".env", "dist"})
}

func TestVariableFilesComeAfterDotenv(t *testing.T) {
	f := newFixture(t, texts{"web": "image = a\nvariable-files = a.env, b.env\nenv.X = $A $B $C\n"},
		texts{".env": "A=dotenv\n", "a.env": "A=a\nB=a\n", "b.env": "B=b\nC=b\nD=unused\n"})
	p, sealed := f.program()
	same(t, "variables", p.Env, []string{"X=dotenv a b"})
	same(t, "sealed", sealed, true)
}

// Any file of variables is read or refused, in both formats.
func FuzzVariableFiles(f *testing.F) {
	f.Add("\ufeff# a\nA=1\r\nexport B=\"${A:-x}\\n\" # b\nC='$A'\nD\nE=${F:?}\n")

	f.Fuzz(func(t *testing.T, text string) {
		for name, value := range parseRawEnvFile(text, func(string) (string, bool) { return "", true }) {
			if name == "" || strings.Contains(name, "=") || strings.Contains(name+value, "\n") {
				t.Errorf("%q has the value %q", name, value)
			}
		}

		p := &project{Request: Request{Project: t.TempDir(), Shell: func(string) (string, bool) { return "", false }}}
		if err := os.WriteFile(filepath.Join(p.Project, dotenvFile), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		if err := p.readDotenv(); err != nil && !strings.HasPrefix(err.Error(), "read .env: ") {
			t.Errorf("the error does not name the file: %v", err)
		}

		secretsIn(p.dotenv)
	})
}
