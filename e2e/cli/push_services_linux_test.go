//go:build e2e

package cli

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/ssh"
)

// tinyPackage makes a repository with the package tiny the only source of apt. Its server overwrites its environment
// with its title, as Redis does, and answers each line with its pid, its account and its arguments.
const tinyPackage = `set -e
mkdir -p /srv/tiny/DEBIAN /srv/tiny/usr/bin /srv/tiny/etc/init.d /srv/tiny/usr/lib/systemd/system; cd /srv
printf 'Package: tiny\nVersion: 1\nArchitecture: all\nMaintainer: a <a@example.org>\nDescription: a server\n' >tiny/DEBIAN/control
printf '#!/bin/sh\ndeb-systemd-helper enable tiny.service\ninvoke-rc.d tiny start\ntrue\n' >tiny/DEBIAN/postinst
printf '#!/bin/sh\ntouch /srv/started\n' >tiny/etc/init.d/tiny
printf '[Service]\nExecStart=/etc/init.d/tiny\n[Install]\nWantedBy=multi-user.target\nAlias=small.service\n' \
  >tiny/usr/lib/systemd/system/tiny.service
cat >tiny/usr/bin/tiny <<'END'
#!/usr/bin/perl
use IO::Socket::INET;
$| = 1; $0 = "tiny";
my $server = IO::Socket::INET->new(LocalPort => 7000, Listen => 8, ReuseAddr => 1) or die "listen: $!";
print "listens: @ARGV\n";
while (my $client = $server->accept) {
	while (<$client>) { print "asked for $_"; print $client "$$ ", scalar getpwuid($<), " @ARGV\n" }
}
END
chmod 755 tiny/DEBIAN/postinst tiny/etc/init.d/tiny tiny/usr/bin/tiny
dpkg-deb -Znone -b tiny tiny.deb
{ cat tiny/DEBIAN/control; echo "Filename: ./tiny.deb"; echo "Size: $(stat -c %s tiny.deb)"
  echo "SHA256: $(sha256sum <tiny.deb | cut -c 1-64)"; } >Packages
rm -f /etc/apt/sources.list.d/* /usr/sbin/policy-rc.d
echo 'deb [trusted=yes] file:/srv ./' >/etc/apt/sources.list
echo done`

// lockDpkg takes the lock of dpkg (F_SETLK, F_WRLCK), and prints the pid of the process that keeps it.
const lockDpkg = `perl -e 'pipe R, W; if (my $pid = fork) { close W; <R>; print $pid; exit }
open F, ">/var/lib/dpkg/lock-frontend"; fcntl F, 6, my $lock = pack "s x62", 1 or die; close $_ for W, STDOUT, STDERR; sleep'`

// tinyHost is an application with the instance /vm/tiny on one host.
type tinyHost struct{ *staging }

func newTinyHost(t *testing.T, packages ...string) tinyHost {
	t.Helper()

	p := tinyHost{&staging{dir: filepath.Join(t.TempDir(), "tiny"), Hosts: hosttest.Start(t, 1, packages...)}}
	p.user = newUser(t)
	t.Cleanup(func() { p.explain(t) })

	p.serveOn(t, 1)

	p.write(t, map[string]string{
		".roboconf/environments/staging.properties": "target = three\n",
		"descriptor/application.properties": "name = tiny\nversion = 1.0\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph": "VM {\n\tinstaller: target;\n\tchildren: Tiny;\n}\n\n" +
			"Tiny {\n\tinstaller: script;\n\texports: ip, port = 7000;\n}\n",
		"instances/main.instances": "instance of VM {\n\tname: vm;\n\tinstance of Tiny {\n\t\tname: tiny;\n\t}\n}\n",
	})

	if said := p.run(t, tinyPackage); !strings.HasSuffix(said, "done") {
		t.Fatal(said)
	}

	return p
}

// tinyService is a recipe whose server gets a file, a rendered template and the number of its starts as arguments.
var tinyService = map[string]string{
	"graph/Tiny/recipe.properties": "packages = tiny\nuser = tiny\n",
	"graph/Tiny/scripts/run.sh": "#!/bin/sh\nset -e\necho >>\"$ROBOCONF_DATA_DIR/starts\"\n" +
		"exec tiny $(cat version \"$ROBOCONF_CONFIG_DIR/conf\") \"start $(wc -l <\"$ROBOCONF_DATA_DIR/starts\")\"\n",
	"graph/Tiny/files/version":  "v1\n",
	"graph/Tiny/templates/conf": "port {{port}}\n",
}

func (p tinyHost) write(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		clitest.Write(t, filepath.Join(p.dir, name), text)
	}
}

func (p tinyHost) run(t *testing.T, command string) string {
	t.Helper()
	return strings.TrimSpace(p.Run(t, p.Addresses[0], command))
}

// push applies the plan by its digest, which it needs if it stops something. It returns the plan.
func (p tinyHost) push(t *testing.T, want string) string {
	t.Helper()
	plan := p.roboconf(t, "--apply ", "plan", "--to", "staging", p.dir)
	_, digest, _ := strings.Cut(plan, "--apply ")
	p.roboconf(t, want, "push", "--apply", strings.Fields(digest)[0], "--to", "staging", p.dir)
	return plan
}

func (p tinyHost) agentPid(t *testing.T) string { return p.run(t, "cat .roboconf/machine/pid") }

// connect opens a connection to the server. ask returns its answer to a line.
func (p tinyHost) connect(t *testing.T) (ask func(line string) string, hangUp func() error) {
	t.Helper()

	c, err := (&net.Dialer{Timeout: wait.Limit}).DialContext(t.Context(),
		"tcp", net.JoinHostPort(p.Addresses[0], "7000"))
	if err != nil {
		t.Fatal(err)
	}

	answers := bufio.NewReader(c)
	return func(line string) string {
		t.Helper()

		_ = c.SetDeadline(time.Now().Add(wait.Limit))
		_, _ = fmt.Fprintln(c, line) // the read fails too

		answer, err := answers.ReadString('\n')
		if err != nil {
			t.Fatalf("ask the server for %s: %v", line, err)
		}

		return strings.TrimSpace(answer)
	}, c.Close
}

// answers checks the answer of the server after its pid.
func (p tinyHost) answers(t *testing.T, want string) {
	t.Helper()
	ask, hangUp := p.connect(t)
	defer hangUp()
	if _, got, _ := strings.Cut(ask("its arguments"), " "); got != want {
		t.Fatalf("the server answers %q, want %q", got, want)
	}
}

func (p tinyHost) awaitOutput(t *testing.T, want string) {
	t.Helper()
	wait.Until(t, "the output "+want, func() error {
		if said, _ := p.try(t, "logs", "--at", "staging", "--site", p.dir, "/vm/tiny"); !strings.Contains(said, want) {
			return fmt.Errorf("the output is:\n%s", said)
		}
		return nil
	})
}

// destroy removes the deployment. Nothing of it may be left on the host.
func (p tinyHost) destroy(t *testing.T) {
	t.Helper()
	p.roboconf(t, "Stopped and removed", "destroy", "--at", "staging", p.dir)
	p.CheckNoLeftovers(t)
	if left := p.run(t, "pgrep -a -r D,R,S tiny; ls /var/lib /etc/systemd/system | grep roboconf"); left != "" {
		t.Errorf("left on the host:\n%s", left)
	}
}

// A service gets its package, account, configuration and data on a host, and outlives its agents.
func TestServiceOnAHost(t *testing.T) {
	t.Parallel()

	const kill = "kill -9 $(cat .roboconf/machine/pid)"
	for name, tt := range map[string]struct{ packages, ends []string }{
		"plain":   {nil, []string{"kill $(cat .roboconf/machine/pid)"}},
		"systemd": {[]string{"systemd", "sudo"}, []string{kill, "systemctl restart roboconf-agent"}},
	} {
		t.Run(name, func(t *testing.T) {
			parallel(t, busy)

			p := newTinyHost(t, tt.packages...)
			p.write(t, tinyService)
			p.installs(t)
			p.outlivesAgents(t, tt.ends)

			p.write(t, map[string]string{"graph/Tiny/files/version": "v2\n"})
			p.push(t, "2 of 2 started")
			p.answers(t, "tiny v2 port 7000 start 2")
			p.roboconf(t, "", "fault", "--at", "staging", "--site", p.dir, "crash", "/vm/tiny")
			p.awaitOutput(t, "listens: v2 port 7000 start 3")
			p.roboconf(t, "", "status", "--wait", "60s", "--at", "staging", p.dir)
			p.answers(t, "tiny v2 port 7000 start 3")
			p.roboconf(t, "", "do", "--at", "staging", "--site", p.dir, "undeploy", "/vm/tiny")

			wait.True(t, "the undeployment", func() bool {
				said, _ := p.try(t, "status", "--at", "staging", p.dir) // exits with 1 then
				return strings.Contains(said, "not deployed")
			})

			// The daemon of this script has neither the session nor the environment of the agent. Under systemd it also
			// drops its mark, so only its control group tells whose it is.
			p.write(t, map[string]string{"graph/Tiny/scripts/deploy.sh": "#!/bin/bash\n" +
				"[ ! -d /run/systemd/system ] || ulimit -S -x unlimited\n" +
				"setsid perl -e '$0 = \"tiny daemon\"; sleep' >/dev/null 2>&1 &\n"})
			p.push(t, "2 of 2 started")
			p.answers(t, "tiny v2 port 7000 start 4")
			wait.True(t, "the daemon", func() bool { return p.run(t, "pgrep -cx 'tiny daemon'") == "1" })
			p.destroy(t)
		})
	}
}

// installs pushes while another program has the lock of dpkg.
func (p tinyHost) installs(t *testing.T) {
	t.Helper()

	holder := p.run(t, lockDpkg)
	push := p.start(t, "push", "--yes", "--to", "staging", p.dir)
	p.awaitOutput(t, "Could not get lock")
	p.run(t, "kill "+holder)
	if said, err := push.result(t); err != nil || !strings.Contains(said, "2 of 2 started") {
		t.Fatalf("push: %v\n%s", err, said)
	}

	p.answers(t, "tiny v1 port 7000 start 1")
	const traces = "ls -d /srv/started /usr/sbin/policy-rc.d 2>/dev/null; find /etc/systemd -lname '*/tiny.service'"
	if left := p.run(t, traces); left != "" {
		t.Errorf("the installation has left %s", left)
	}
}

// outlivesAgents ends the agent with each command, then upgrades it. One connection to the server stays open.
func (p tinyHost) outlivesAgents(t *testing.T, ends []string) {
	t.Helper()

	ask, hangUp := p.connect(t)
	defer hangUp()

	first := ask("its pid")
	pid, _, _ := strings.Cut(first, " ")
	for n := range len(ends) + 1 {
		agent := p.agentPid(t)

		if n < len(ends) {
			p.run(t, ends[n])
		} else {
			p.upgradeAgent(t)
		}

		ask(fmt.Sprint("round ", n))
		wait.True(t, "the next agent", func() bool { return p.agentPid(t) != agent })
		if now := ask(fmt.Sprint("the end of round ", n)); now != first {
			t.Fatalf("round %d: the server answered %q, and now %q", n, first, now)
		}

		p.awaitOutput(t, fmt.Sprintf("asked for the end of round %d", n))
		p.awaitOutput(t, fmt.Sprintf("asked for round %d", n))
		p.roboconf(t, "2 of 2 started", "status", "--wait", "60s", "--at", "staging", p.dir)
		if all := p.run(t, "pgrep -x tiny"); all != pid {
			t.Fatalf("round %d: the server was process %s, and is %q", n, pid, all)
		}
	}
}

// upgradeAgent gives the host an agent with another digest. A push only does that for an agent of an earlier protocol.
func (p tinyHost) upgradeAgent(t *testing.T) {
	t.Helper()

	properties := p.Target(1)
	properties["embedded.agent"] = filepath.Join(t.TempDir(), "agent")

	text, err := os.ReadFile(e2e.Program(t, "roboconf-agent"))
	if err != nil {
		t.Fatal(err)
	}

	clitest.Write(t, properties["embedded.agent"], string(text)+"newer")
	h := ssh.New()
	defer h.Close()

	machines, err := h.List(t.Context(), properties, "")
	if err != nil || len(machines) != 1 {
		t.Fatalf("the host has %v, %v", machines, err)
	}

	if err := h.UpgradeAgent(t.Context(), target.Spec{Key: machines[0].Key, Properties: properties}); err != nil {
		t.Fatal(err)
	}

	wait.True(t, "the moment when the newer agent runs, and is the only one stored", func() bool {
		return p.run(t, "tail -q -c 5 /proc/$(cat .roboconf/machine/pid)/exe .roboconf/agents/*") == "newernewer"
	})
}

// What the released program has deployed with scripts keeps running under today's. Its agent is upgraded when a recipe
// needs that.
func TestReleasedAgentOnAHost(t *testing.T) {
	parallel(t, busy)
	e2e.History.Require(t)
	p := newTinyHost(t)
	p.write(t, map[string]string{
		"graph/Tiny/scripts/start.sh": "#!/bin/sh\n/srv/tiny/usr/bin/tiny by script >../output 2>&1 &\necho $! >../pid\n",
		"graph/Tiny/scripts/stop.sh":  "#!/bin/sh\nkill \"$(cat ../pid)\"\n",
	})
	p.released(t).roboconf(t, "2 of 2 started", "push", "--yes", "--to", "staging", p.dir)
	wait.True(t, "the server", func() bool {
		return p.run(t, "cat .roboconf/machine/data/instances/script/*/output") == "listens: by script"
	})
	ask, hangUp := p.connect(t)
	server := ask("its pid")
	agent := p.agentPid(t)
	p.roboconf(t, "nothing to do", "push", "--yes", "--to", "staging", p.dir)
	if now := p.agentPid(t); now != agent || ask("its pid") != server {
		t.Fatalf("the agent %s is now %s", agent, now)
	}

	p.write(t, map[string]string{
		"graph/main.graph": "VM {\n\tinstaller: target;\n\tchildren: Tiny, Idle;\n}\n\n" +
			"Tiny {\n\tinstaller: script;\n\texports: ip, port = 7000;\n}\n\nIdle {\n\tinstaller: script;\n}\n",
		"graph/Idle/recipe.properties": "run = sleep infinity\n",
		"instances/main.instances": "instance of VM {\n\tname: vm;\n\tinstance of Tiny {\n\t\tname: tiny;\n\t}\n" +
			"\tinstance of Idle {\n\t\tname: idle;\n\t}\n}\n",
	})
	if plan := p.push(t, "3 of 3 started"); !strings.Contains(plan, "upgrade the agent of /vm first") {
		t.Errorf("the plan does not name the agent:\n%s", plan)
	}
	if now := p.agentPid(t); now == agent || ask("its pid") != server ||
		p.run(t, "pgrep -cfx 'sleep infinity'") != "1" {
		t.Fatalf("the agent %s is now %s, and these processes run:\n%s", agent, now, p.run(t, "ps -ef"))
	}
	_ = hangUp()

	if err := os.RemoveAll(filepath.Join(p.dir, "graph", "Tiny")); err != nil {
		t.Fatal(err)
	}
	p.write(t, tinyService)
	p.push(t, "3 of 3 started")
	p.answers(t, "tiny v1 port 7000 start 1")
	p.destroy(t)
}
