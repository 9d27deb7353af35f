//go:build e2e

package projects

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/roboconf/workbench/e2e"
)

const handWrittenDotenv = `# A comment
PLAIN=a b  c
export EXPORTED=1
  SPACED = around  
EMPTY=
COMMENT=a # b
HASH=a#b
COLOUR=#fff
SINGLE='$PLAIN \n "x"' # c
DOUBLE="$PLAIN \n \"x\" \$y \\"
APOSTROPHE=it's
DEFAULT=${NONE:-${EXPORTED}}/${EMPTY-x}/${PLAIN:+y}
DOLLARS=a$$b$NONE
JSON={"a": [1, "b"]}
LINES="one
two"
YAML: value
EQUALS=a=b==
WINDOWS=C:\new\table
dotted.name-1=été
TWICE=1
TWICE=2
SEMICOLON=a;
OF_SHELL
`

func TestDotenvGivesTheValuesOfCompose(t *testing.T) {
	t.Parallel()

	e2e.Compose.Require(t)
	p := newEmptyProject(t, "dotenv")
	p.environ = append(p.environ, "OF_SHELL=shell")
	p.write("compose.yaml", "services: {web: {image: x, env_file: .env, environment: {USED: '${DOUBLE}${TWICE}'}}}")
	p.run("roboconf", "init")

	decode := func(to any, program string, args ...string) {
		out, err := p.command(program, args...).Output()
		p.must(err)
		p.must(json.Unmarshal(out, to))
	}

	for name, text := range map[string]string{
		"as typed":    handWrittenDotenv,
		"Notepad":     "\ufeff" + strings.ReplaceAll(handWrittenDotenv, "\n", "\r\n"),
		"no last end": strings.ReplaceAll(handWrittenDotenv, "\n", "\n\n") + "LAST='x'",
	} {
		p.write(".env", text)
		var theirs struct {
			Services map[string]struct{ Environment map[string]string }
		}
		var ours []struct{ Name, Value string }
		decode(&theirs, "docker", "compose", "config", "--format=json")
		decode(&ours, "roboconf", "config", "list", "--json")

		got := map[string]string{}
		for _, v := range ours {
			got[v.Name] = strings.ReplaceAll(v.Value, "$", "$$") // Compose prints a Compose file
		}

		if difference := cmp.Diff(theirs.Services["web"].Environment, got); difference != "" {
			t.Errorf("%s (-Compose +roboconf):\n%s", name, difference)
		}
	}
}

// The project has committed its .env, and its program prints its secrets.
func TestVariablesRollOutAndSecretsStayHidden(t *testing.T) {
	t.Parallel()
	p := newSource(t, "config", map[string]string{
		".env":         "MODE=one\nAPI_KEY=hunter2-of-the-file\n",
		"package.json": `{"engines": {"node": "22"}, "scripts": {"start": "node server.js"}}`,
		"server.js": `const page = ["MODE", "API_KEY", "PEM"].map((name) => process.env[name]).join("|");
console.log(page);
require("http").createServer((_, response) => response.end(page)).listen(process.env.PORT);`,
	})
	said := p.generate() + p.up()
	apply := func(page string) {
		t.Helper()
		p.withVisitor(func() {
			out := p.up()
			p.expect(out, "its variables changed")
			said += out
		})
		p.expect(p.get("/"), page)
	}
	p.write(".env", "MODE=two\nAPI_KEY=hunter2-of-the-file\n")
	apply(`^two\|hunter2-of-the-file\|$`)
	said += p.run("roboconf", "config", "set", "MODE={\"a\": \"$(ip) {{ip}}\"}\n")
	store := func(value string) {
		set := p.command("roboconf", "config", "set", "--secret", "PEM")
		set.Stdin = strings.NewReader(value)
		p.must(set.Run())
	}
	store("hunter2-first\nhunter2-second\n")
	apply(`^\Q{"a": "$(ip) {{ip}}"}\E\n\|hunter2-of-the-file\|hunter2-first\nhunter2-second$`)
	store("hunter2-next")
	p.withVisitor(func() { said += p.up() })
	p.expect(p.get("/"), `\|hunter2-next$`)

	image := strings.TrimSpace(p.run("docker", "inspect", "--format={{.Image}}", p.container("web")))
	said += p.run("docker", "inspect", image) + p.run("roboconf", "logs") +
		p.run("roboconf", "status", "--format", "json") +
		p.run("docker", "run", "--rm", "--network=none", "--entrypoint=grep", image, "-r", ".", "/app")
	p.expect(said, `\|\*{8}\|\*{8}`)
	if strings.Contains(said, "hunter2") {
		t.Errorf("a secret is in:\n%s", said)
	}
	if out, code := p.try("sh", "-c", `grep -rlD skip hunter2 roboconf "${XDG_STATE_HOME:?}"`); code != 1 {
		t.Errorf("the search for a secret in the model, the releases and the logs found: %s", out)
	}
}
