//go:build e2e && soak

package projects

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/testenv"
)

// clientFiles are an application whose only program idles, so that commands can use its variables.
var clientFiles = map[string]string{
	"descriptor/application.properties": "name = ledger\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
		"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
	"descriptor/application.rollout": "",
	"graph/main.graph": "Host {\n\tinstaller: target;\n\tchildren: Client;\n}\n\n" +
		"Client {\n\tinstaller: script;\n\timports: postgres.*;\n}\n",
	"graph/Host/target.properties":   "id = containers\nhandler = docker\n",
	"graph/Client/recipe.properties": "run = sleep infinity\n",
	"instances/main.instances":       "instance of Host {\n\tname: client;\n\n\tinstance of Client {\n\t\tname: client;\n\t}\n}\n",

	".roboconf/environments/staging.properties": "target = hosts\n",
}

// The hosts have Debian 12, whose Patroni has no quorum commit.
func TestFailoverOnHosts(t *testing.T) {
	testenv.NoRetry(t)

	hosts := hosttest.Start(t, 4, "curl", "etcd-client", "etcd-server", "openssl", "patroni", "postgresql", "python3-etcd")
	p := newEmptyProject(t, "hosts")

	target := "id = hosts\nembedded.host./postgresql = " + hosts.Addresses[0] + "\n"
	for key, value := range hosts.Target(4) {
		target += key + " = " + value + "\n"
	}

	for name, text := range clientFiles {
		p.must(os.MkdirAll(filepath.Dir(filepath.Join(p.dir, name)), 0o755))
		p.write(name, text)
	}

	p.must(os.Mkdir(filepath.Join(p.dir, ".roboconf/targets"), 0o755))
	p.write(".roboconf/targets/hosts.properties", target)

	sql := func(statement string) string {
		script := fmt.Sprintf(`psql "$postgres_0_url" --quiet --no-align --tuples-only --command %q`, statement)
		return strings.TrimSpace(p.run("roboconf", "exec", "-e", "staging", "client", "--", "sh", "-c", script))
	}

	p.run("roboconf", "add", "postgresql", "--yes")
	t.Cleanup(func() { p.try("roboconf", "destroy", "-e", "staging", "--yes", "--volumes") })
	p.run("roboconf", "deploy", "staging", "--yes")
	sql("CREATE TABLE entries AS SELECT 1 AS n")

	p.run("roboconf", "add", "postgresql-ha", "--yes")
	p.run("roboconf", "deploy", "staging", "--yes")
	sql("INSERT INTO entries VALUES (2)")

	// The INSERT finds the primary gone, and is held until there is another one.
	primary := sql("SELECT host(inet_server_addr())")
	hosts.Unplug(t, primary)
	sql("INSERT INTO entries VALUES (3)")

	if now := sql("SELECT host(inet_server_addr())"); now == primary {
		t.Errorf("%s is still the primary", now)
	}

	hosts.Plug(t, primary)
	p.run("roboconf", "status", "-e", "staging", "--wait=3m")

	if got := sql("SELECT string_agg(n::text, ' ' ORDER BY n) FROM entries"); got != "1 2 3" {
		t.Errorf("the entries are %q", got)
	}
}
