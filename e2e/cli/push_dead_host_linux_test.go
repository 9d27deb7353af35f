//go:build e2e && soak

package cli

import (
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// addData gives the shop a database with a volume, a migration on the web machines, and a rule that repairs.
func (p *staging) addData(t *testing.T) {
	t.Helper()

	for name, text := range map[string]string{
		"instances/model.instances": strings.Replace(shopWith(2), "name: db;",
			"name: db;\n\tdata.machine.volumes: data:/srv/db;", 1),
		"graph/Db/scripts/start.sh":   "#!/bin/sh\nsetsid sleep 7777 >/dev/null 2>&1 &\n",
		"graph/Web/recipe.properties": "job = true\n",
		"graph/Web/scripts/start.sh":  "#!/bin/sh\necho \"$Db_0_ip\" >>/var/migrated\n",
		"rules.autonomic/heal.drl":    "rule \"heal\"\nwhen\n\t@machine-dead-for(5s)\nthen\n\t@repair\nend\n",
	} {
		clitest.Write(t, filepath.Join(p.dir, name), text)
	}
}

// says runs a command in the environment, and checks its exit code and its output.
func (p *staging) says(t *testing.T, exit int, want string, args ...string) string {
	t.Helper()

	said, err := p.try(t, append(args, "--site", p.dir, "--at", "staging")...)
	t.Logf("%s\n%s", args, said)
	if exitCode(err) != exit || !strings.Contains(said, want) {
		t.Fatalf("%v, want %d and %q", err, exit, want)
	}

	return said
}

// awaits repeats a command in the environment until it prints something.
func (p *staging) awaits(t *testing.T, command, want string) {
	t.Helper()

	wait.Until(t, want, func() error {
		said, _ := p.try(t, append(strings.Fields(command), "--site", p.dir, "--at", "staging")...)
		if !strings.Contains(said, want) {
			return errors.New(said)
		}

		t.Log(said)
		return nil
	})
}

// The host of a database dies, is given up, and returns. The database is never empty without consent.
func TestDeadHost(t *testing.T) {
	parallel(t, waiting)
	p := newStaging(t, 1)
	first := p.Addresses[0]
	spare := p.Addresses[3]
	dump := filepath.Join(t.TempDir(), "dump.tar.gz")
	p.serveOn(t, 4)
	p.addData(t)
	p.push(t)
	p.Run(t, first, "echo precious >/srv/db/rows")
	p.says(t, 0, "exported", "volume", "export", "/db", "/srv/db", dump)
	p.says(t, 2, "/srv/none", "volume", "export", "/db", "/srv/none", dump)
	p.says(t, 2, "it answers", "give-up", first)
	p.says(t, 2, "/db = "+first, "give-up", spare)
	p.says(t, 0, "", "do", "accept", "rules", "heal")

	p.Unplug(t, first)
	p.awaits(t, "status", "roboconf give-up "+first)
	p.awaits(t, "rules", "failed")
	p.awaits(t, "why /db/data", "unreachable")
	p.awaits(t, "status", "unreachable")
	p.says(t, 0, "its data remains on that host: /srv/db", "give-up", first)
	p.awaits(t, "status", "not created without its data") // the repair has gone on
	p.says(t, 2, "can lose data", "push", "--upgrade")
	said := p.says(t, 2, "! /db: its data are on "+first, "push", "--yes")
	digest := regexp.MustCompile(`--apply ([0-9a-f]+)`).FindStringSubmatch(said)[1]
	p.says(t, 0, "6 of 6 started", "push", "--apply", digest)
	if got := p.Run(t, p.Addresses[1], "cat /var/migrated"); got != first+"\n"+spare+"\n" {
		t.Errorf("the migration has run on %q", got)
	}
	p.says(t, 0, "imported", "volume", "import", "/db", "/srv/db", dump)
	p.Run(t, spare, "echo newer >>/srv/db/rows")
	p.says(t, 1, "another content: ./rows", "volume", "import", "/db", "/srv/db", dump)

	p.Plug(t, first)
	wait.True(t, "the end of the former machine", func() bool {
		const left = "ps -e -o args | grep -c '[r]oboconf/agents\\|[s]leep 7777'; cat /srv/db/rows"
		return p.Run(t, first, left) == "0\nprecious\n"
	})
	clone := *p
	clone.user = newUser(t)
	clone.says(t, 1, "roboconf clean -e staging --lost", "plan")
	p.says(t, 0, "The volume "+spare+":/srv/db of db is kept", "destroy")
	p.says(t, 0, "removed", "volume", "remove", first+":/srv/db")
	clone.says(t, 0, "/db returns to its data on "+spare, "push", "--yes")
	if got := p.Run(t, spare, "cat /srv/db/rows"); got != "precious\nnewer\n" {
		t.Errorf("the rows are %q", got)
	}
	clone.says(t, 0, "removed the volume "+spare+":/srv/db", "destroy", "--volumes")
	if left := p.Run(t, spare, "ls -A /srv/db; ls /var/lib | grep roboconf"); left != "" {
		t.Errorf("left: %s", left)
	}
	p.CheckNoLeftovers(t)
}
