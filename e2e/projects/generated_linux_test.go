//go:build e2e

package projects

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

const (
	generatedDockerfile = "roboconf/Dockerfile"
	webRecipe           = "roboconf/graph/Web/recipe.properties"
	noMirror            = "http://127.0.0.1:1"
)

// newSource returns a project without a Dockerfile, whose files are committed unless git ignores them.
func newSource(t testing.TB, name string, files map[string]string) *project {
	e2e.Git.Require(t)
	p := newEmptyProject(t, name)
	p.must(os.Mkdir(filepath.Join(p.dir, "packages"), 0o755))
	p.write("packages/x", "committed")
	p.write(".gitignore", ".env.local\n")
	p.write(".env.local", "KEY=ignored\n")

	for name, text := range files {
		p.write(name, text)
	}

	p.run("git", "init", "--quiet")
	p.run("git", "add", ".")
	p.run("git", "-c", "user.name=Ann", "-c", "user.email=ann@example.com",
		"commit", "--quiet", "--no-gpg-sign", "-m", "first")

	return p
}

// generate runs init, and publishes the program at a free port.
func (p *project) generate(flags ...string) string {
	out := p.run("roboconf", append([]string{"init"}, flags...)...)
	p.balanced = strings.Contains(out, ", a load balancer ")
	if p.balanced {
		p.replace("roboconf/instances/main.instances", `ports: [\d-]+:`, fmt.Sprintf("ports: %d:", p.port))
	} else {
		p.replace(webRecipe, `ports = [\d-]+:`, fmt.Sprintf("ports = %d:", p.port))
	}

	return out
}

// replace replaces what matches a pattern in a file. There must be a match.
func (p *project) replace(name, pattern, with string) {
	p.t.Helper()
	p.expect(p.read(name), pattern)
	p.write(name, regexp.MustCompile(pattern).ReplaceAllString(p.read(name), with))
}

// checkEdits starts a project, then changes a line of its code while some variables keep its installer offline. pages
// are patterns for the page before and after that.
func (p *project) checkEdits(code, manifest string, pages [2]string, offline ...string) (firstUp string) {
	p.t.Helper()
	p.run("roboconf", "check", "--strict")
	firstUp = p.up()
	p.expect(firstUp, fmt.Sprintf("http://127.0.0.1:%d", p.port))
	p.expect(p.get("/"), pages[0])
	image := strings.TrimSpace(p.run("docker", "inspect", "--format={{.Image}}", p.container("web")))
	p.expect(p.run("docker", "run", "--rm", "--network=none", "--entrypoint=sh", image, "-c",
		"cat packages/x; test -e .env.local || test -e .git || echo , and nothing else"),
		"^committed, and nothing else\n$")

	p.environ = append(p.environ, offline...)
	p.replace(code, `"one"`, `"two"`)
	if p.balanced {
		p.withVisitor(func() { p.expect(p.up(), "no interruption", "add /web-surge") })
	} else {
		p.expect(p.up(), fmt.Sprintf("! port %d does not answer while web is replaced", p.port))
	}
	p.expect(p.get("/"), pages[1])

	original := p.read(manifest)
	// otherwise a later build would put the changed one into the cache of the engine
	defer p.write(manifest, original)
	p.write(manifest, original+"\n\n\n") // this shows that the installer is offline
	out, _ := p.try("roboconf", "up", "--until", "started")
	p.expect(out, generatedDockerfile+`:\d+: build Web`)
	p.expect(p.get("/"), "^two ")
	return firstUp
}

// notRoot matches the id of a user other than root.
const notRoot = ` as [1-9]\d*`

const flaskRequirements = `blinker==1.9.0
click==8.1.8
flask==3.1.0
gunicorn==23.0.0
itsdangerous==2.2.0
jinja2==3.1.6
markupsafe==3.0.2
packaging==24.2
werkzeug==3.1.3
`

// Nothing listens on port 1, so the base is the fallback.
func TestPythonWithItsDatabase(t *testing.T) {
	t.Parallel()
	testenv.NoRetry(t)
	p := newSource(t, "python", map[string]string{
		"requirements.txt": flaskRequirements + "psycopg2-binary==2.9.10\n",
		"schema.sql": "\uFEFFDROP DATABASE shop;\r\nCREATE DATABASE shop\r\n  OWNER ann;\r\n\\c shop\r\n" +
			"DROP TABLE IF EXISTS seen;\r\nCREATE TABLE seen (version text PRIMARY KEY);\r\nALTER TABLE seen OWNER TO ann;\r\n" +
			"CREATE TABLE starts (version text);\r\n",
		"app.py": `import os

import psycopg2
from flask import Flask

app = Flask(__name__)
VERSION = "one"

with psycopg2.connect(os.environ["DATABASE_URL"]) as db, db.cursor() as sql:
    sql.execute("INSERT INTO starts VALUES (%s)", [VERSION])


@app.get("/starts")
def starts() -> str:
    with psycopg2.connect(os.environ["DATABASE_URL"]) as db, db.cursor() as sql:
        sql.execute("SELECT string_agg(version, ' ' ORDER BY version) FROM starts")
        return sql.fetchone()[0]


@app.get("/")
def index() -> str:
    with psycopg2.connect(os.environ["DATABASE_URL"]) as db, db.cursor() as sql:
        sql.execute("INSERT INTO seen VALUES (%s) ON CONFLICT DO NOTHING", [VERSION])
        sql.execute("SELECT string_agg(version, ' ' ORDER BY version) FROM seen")
        return f"{VERSION} as {os.getuid()} has {sql.fetchone()[0]}"
`,
	})
	p.expect(p.generate(), "postgresql, for psycopg2-binary", "haproxy, a load balancer")
	p.replace(generatedDockerfile, "FROM python:", "FROM 127.0.0.1:1/python:")
	pages := [2]string{"^one" + notRoot + " has one$", "^two" + notRoot + " has one two$"}
	online := slices.Clone(p.environ)
	out := p.checkEdits("app.py", "requirements.txt", pages,
		"PIP_INDEX_URL="+noMirror, "PIP_EXTRA_INDEX_URL="+noMirror, "PIP_RETRIES=0")
	p.expect(out, "built on Debian 13 with python3")
	p.expect(p.get("/starts"), "^one two$") // the update has started the program once
	p.checkExec()

	p.environ = online
	p.write("schema.sql", p.read("schema.sql")+"-- the job runs again, and drops nothing\n")
	p.expect(p.up(), "replace /schema")
	p.expect(p.get("/"), pages[1])
}

// The program ignores PORT, listens on the loopback address, and looks for Redis there.
func TestNode(t *testing.T) {
	t.Parallel()
	const own = `"name": "shop", "engines": {"node": "22"}, "dependencies": {"ms": "2.1.3"}`
	p := newSource(t, "node", map[string]string{
		"package.json": `{` + own + `, "scripts": {"start": "node server.js"}}`,
		"package-lock.json": `{"name": "shop", "lockfileVersion": 3, "requires": true, "packages": {"": {` + own + `},
"node_modules/ms": {"version": "2.1.3",
"integrity": "sha512-6FlzubTLZG3J2a/NVCAleEhjzq5oxgHyaCU9yYXvcLsvoVaHJq/s5xXI6/XXP6tz7R9xAOtHnSO/tXtF3WRTlA=="}}}`,
		"server.js": `const http = require("node:http");
const ms = require("ms");

const fs = require("node:fs");
const starts = fs.mkdirSync("notes/all", { recursive: true }) ? 0 : fs.readdirSync("notes/all").length;
fs.writeFileSync("notes/all/" + starts, "");
fs.appendFileSync("starts.txt", "x");
const page = ["one", "as", process.getuid(), ms(60000), starts, fs.readFileSync("starts.txt")].join(" ");
const redis = require("node:net").connect(6379, "localhost");
redis.once("data", () => http.createServer((_, response) => response.end(page)).listen(5000, "127.0.0.1")).write("PING\r\n");
`,
		"compose.yaml": "services:\n  cache: {image: \"redis:7-alpine\"}\n",
		"app.json":     `{"addons": ["heroku-redis"]}`,
	})
	p.generate("--balancer=none")
	pages := [2]string{"^one" + notRoot + " 1m 0 x$", "^two" + notRoot + " 1m 1 xx$"} // what it wrote is kept
	online := slices.Clone(p.environ)
	out := p.checkEdits("server.js", "package.json", pages,
		"NPM_CONFIG_REGISTRY="+noMirror, "NPM_CONFIG_FETCH_RETRIES=0")
	p.expect(out, "built on node:22-slim", `listens on 127.0.0.1:5000; port \d+ is relayed to it`)

	p.environ = online
	p.expect(p.run("roboconf", "down"), "Its volumes are kept")
	p.up()
	p.expect(p.get("/"), " 2 xxx$")
	p.run("roboconf", "init", "--keep", "starts.txt", "--keep", "notes")
	p.up()
	p.expect(p.get("/"), " 3 xxxx$")
	p.expect(p.run("roboconf", "down"), "Its volumes are kept")
	p.up()
	p.expect(p.get("/"), " 4 xxxxx$")

	p.expect(p.run("roboconf", "down", "--rmi", "local"), `Removed \d+ built image`)
	if again := p.run("roboconf", "down", "--rmi", "all", "--dry-run"); strings.Contains(again, "built image") {
		t.Errorf("images are left:\n%s", again)
	}
}

// Two processes have each written their own copy of three files, which then move to one volume. The user saves a
// fourth.
func TestKeptFilesOfTwoProcesses(t *testing.T) {
	t.Parallel()

	p := newSource(t, "kept", map[string]string{
		"package.json": `{"engines": {"node": "22"}}`,
		"Procfile":     "web: node server.js\nworker: node server.js\n",
		"server.js":    `require("http").createServer((_, response) => response.end()).listen(process.env.PORT);`,
	})

	p.generate("--balancer=none")
	p.up()

	in := func(machine, script string) string {
		return p.run("docker", "exec", "--user=app", "--workdir=/app", p.container(machine), "sh", "-c", script)
	}
	in("web", "echo old >a.txt; touch -d '-1 hour' a.txt; echo new >b.txt; echo rows >c.txt; touch -d '-1 hour' c.txt")
	in("worker", "echo new >a.txt; echo old >b.txt; touch -d '-1 hour' b.txt; touch c.txt")
	in("web", "echo written >d.txt; touch -d 2020-01-01 d.txt")
	p.write("d.txt", "saved\n")
	p.run("roboconf", "init", "--keep", "a.txt", "--keep", "b.txt", "--keep", "c.txt")
	p.up()
	p.expect(in("web", "cat a.txt $(readlink a.txt).*.old b.txt $(readlink b.txt).*.old c.txt"),
		"^new\nold\nnew\nold\nrows\n$")
	p.expect(in("web", "cat d.txt d.txt.*.old"), "^saved\nwritten\n$")
}

// The program does without net/http, which takes long to compile.
func TestGo(t *testing.T) {
	t.Parallel()

	p := newSource(t, "go", map[string]string{
		"go.mod": "module example.com/shop\n\ngo 1.24\n\nrequire github.com/mitchellh/go-wordwrap v1.0.1\n",
		"go.sum": `github.com/mitchellh/go-wordwrap v1.0.1 h1:TLuKupo69TCn6TQSyGxwI1EblZZEsQ0vMlAFQflz0v0=
github.com/mitchellh/go-wordwrap v1.0.1/go.mod h1:R62XHJLzvMFRBbcrT7m7WgmE1eOyTSsCt+hzestvNj0=
`,
		"main.go": `package main

import (
	"fmt"
	"net"
	"os"

	"github.com/mitchellh/go-wordwrap"
)

func main() {
	l, err := net.Listen("tcp", ":"+os.Getenv("PORT"))
	for err == nil {
		var c net.Conn
		if c, err = l.Accept(); err == nil {
			c.Read(make([]byte, 4096))
			fmt.Fprint(c, "HTTP/1.0 200 OK\r\n\r\n", "one", " as ", os.Getuid(), wordwrap.WrapString(" a b", 2))
			c.Close()
		}
	}
	panic(err)
}
`,
	})

	p.generate("--balancer=none")
	p.replace(generatedDockerfile, `FROM golang:\S+`, "FROM "+p.hostGo())
	pages := [2]string{"^one" + notRoot + " a\nb$", "^two" + notRoot + " a\nb$"}
	p.checkEdits("main.go", "go.mod", pages, "GOPROXY="+noMirror)
}

// hostGo returns an image with the Go of this host. It is made much faster than a stand-in.
func (p *project) hostGo() string {
	tag := filepath.Base(p.dir) + "-base"
	cmd := p.command("docker", "build", "--tag", tag, "--file=-", strings.TrimSpace(p.run("go", "env", "GOROOT")))
	cmd.Stdin = strings.NewReader("FROM debian:trixie-slim\nCOPY . /usr/local/go\nENV PATH=/usr/local/go/bin:$PATH\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		p.t.Fatalf("%v\n%s", err, out)
	}

	return tag
}
