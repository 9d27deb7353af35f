//go:build e2e

package projects

import (
	"fmt"
	"testing"
)

func TestAProgramKnowsItsAddressFromTheFirstUp(t *testing.T) {
	t.Parallel()

	p := newProject(t, "shop")
	p.write("compose.yaml", fmt.Sprintf(`services:
  web: {image: busybox, command: httpd -f -p 8000, ports: ["%d:8000"]}
`, p.port))
	p.run("roboconf", "init")
	p.write(webRecipe, p.read(webRecipe)+"env.SITE_URL = {{ROBOCONF_PUBLIC_URL}}\n")

	p.up()
	p.expect(p.run("roboconf", "exec", "web", "--", "env"), fmt.Sprintf("SITE_URL=http://127.0.0.1:%d\n", p.port))
	p.expect(p.up(), "up to date")

	byName := fmt.Sprintf("http://localhost:%d", p.port)
	p.write(webRecipe, p.read(webRecipe)+"web = 8000\nweb.host = localhost\n")
	p.up()
	p.expect(p.run("roboconf", "status", "--services"), byName)
	p.expect(p.run("roboconf", "status", "--json"), `"endpoint": ?"`+byName+`/"`)
	p.expect(p.run("roboconf", "exec", "web", "--", "env"), "SITE_URL="+byName+"\n")
}
