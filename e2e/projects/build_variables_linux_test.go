//go:build e2e

package projects

import (
	"strings"
	"testing"
)

// The build writes what it sees into a page, and the server adds what the running program gets.
func TestABuildGetsPublicVariablesAndNoSecret(t *testing.T) {
	t.Parallel()
	p := newSource(t, "pages", map[string]string{
		".gitignore":   ".env\n.env.local\n",
		".env":         "VITE_A=file\nAPI_KEY=hunter2-of-the-file\n",
		".env.local":   "VITE_C=local\n",
		".env.example": "VITE_C=sample\nVITE_D=sample\nTOKEN_EXPIRES_IN=7d\nTOKEN_SECRET=changeme\n",
		"package.json": `{"engines": {"node": "22"}, "scripts": {"build": "node build.js", "start": "node server.js"}}`,
		"build.js": `const { VITE_A, VITE_B, VITE_C, VITE_D, API_KEY, TOKEN_SECRET } = process.env;
require("fs").writeFileSync("page", [VITE_A, VITE_B, VITE_C, VITE_D, API_KEY, TOKEN_SECRET.length].map(String).join());`,
		"server.js": `const page = [require("fs").readFileSync("page"), process.env.TOKEN_EXPIRES_IN, process.env.TOKEN_SECRET];
require("http").createServer((_, response) => response.end(page.join(" "))).listen(process.env.PORT);`,
	})

	p.expect(p.generate("--balancer", "none"), "defaults come from here for VITE_C, VITE_D, TOKEN_EXPIRES_IN")
	p.up()
	p.expect(p.get("/"), `^file,undefined,local,sample,undefined,64 7d [A-Za-z0-9]{104}$`)

	p.run("roboconf", "config", "set", "VITE_B=set")
	p.up()
	p.expect(p.get("/"), `^file,set,local,sample,undefined,64 `)

	image := strings.TrimSpace(p.run("docker", "inspect", "--format={{.Image}}", p.container("web")))
	if variables := p.run("docker", "inspect", "--format={{.Config.Env}}", image); strings.Contains(variables, "TOKEN") {
		t.Errorf("the image keeps a placeholder: %s", variables)
	}

	content := p.run("docker", "history", "--no-trunc", image) +
		p.run("docker", "run", "--rm", "--network=none", "--entrypoint=grep", image, "-r", ".", "/app")
	if strings.Contains(content, "hunter2") {
		t.Errorf("a secret is in:\n%s", content)
	}
}
