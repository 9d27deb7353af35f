//go:build e2e

package cli

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// staging is an application with an environment of hosts that only have Debian and an SSH server.
type staging struct {
	*user
	dir     string
	manager string // address of its host; "" for this one
	*hosttest.Hosts
}

// newStaging starts the hosts, and more for other uses. The application runs on the first three.
func newStaging(t *testing.T, more int) *staging {
	t.Helper()

	e2e.Docker.Require(t)
	p := &staging{dir: filepath.Join(t.TempDir(), "shop"), Hosts: hosttest.Start(t, 3+more)}
	p.user = newUser(t) // after the hosts, because its cleanup needs them
	writeShop(t, p.dir)
	t.Cleanup(func() { p.explain(t) })

	p.serveOn(t, 3)
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"), "target = three\n")
	return p
}

// explain prints the last lines of the logs of the agents, if the test has failed.
func (p *staging) explain(t *testing.T) {
	if !t.Failed() {
		return
	}

	for _, address := range p.Addresses { // the context of the test has ended
		said, _ := exec.Command("ssh", append(p.SSHOptions(), "-o", "ConnectTimeout=5",
			"root@"+address, "tail -n 3 .roboconf/machine/agent.log")...).CombinedOutput()
		t.Logf("the agent on %s:\n%s", address, said)
	}
}

// serveOn makes the first n hosts the target of the environment.
func (p *staging) serveOn(t *testing.T, n int) {
	t.Helper()
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "targets", "three.properties"), p.targetText(n))
}

func (p *staging) targetText(n int) (text string) {
	for key, value := range p.Target(n) {
		text += key + " = " + value + "\n"
	}
	return text
}

// push pushes the application, which must start everything.
func (p *staging) push(t *testing.T) {
	t.Helper()
	p.roboconf(t, "6 of 6 started", "push", "--yes", "--to", "staging", p.dir)
}

// An application runs on three hosts with SSH. Manager and hosts end and return, and nothing is left at the end.
func TestPush(t *testing.T) {
	parallel(t, busy)
	p := newStaging(t, 0)
	on := deployment.In(p.dir, "staging")
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"),
		"target = three\ntarget./db = data\n")
	last := strings.ReplaceAll(p.targetText(3), strings.Join(p.Addresses[:2], ", ")+", ", "")
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "targets", "data.properties"), last)
	p.addPages(t)
	p.roboconf(t, "create machine /db", "push", "--plan", "--to", "staging", p.dir)
	p.push(t)
	database := regexp.MustCompile(`/db +VM .* ([0-9.]+)\n`).
		FindStringSubmatch(p.roboconf(t, "6 of 6 started", "status", on))
	if database == nil || database[1] != p.Addresses[2] {
		t.Fatalf("the database runs on %q, not on %q", database, p.Addresses[2])
	}
	p.roboconf(t, "the database is "+database[1], "logs", "--site", on, "/web1")
	p.roboconf(t, "root", "shell", "--site", p.dir, "--at", "staging", "/db", "whoami")

	p.refusesAWrongAccount(t)
	p.fails(t)
	p.killManagerOf(t, on)
	p.roboconf(t, "nothing to do", "push", "--yes", "--to", "staging", p.dir)
	p.roboconf(t, "6 of 6 started", "status", "--wait", "60s", on)
	p.restarts(t, 1)
	p.roboconf(t, "6 of 6 started", "status", "--wait", "120s", on)
	p.shrinks(t)

	p.roboconf(t, "Stopped and removed", "down", on)
	p.CheckNoLeftovers(t)
}

// restarts restarts a host. The manager reports that its machine has a problem, and starts a new agent there.
func (p *staging) restarts(t *testing.T, host int) {
	t.Helper()

	f, st := p.managed(t, deployment.In(p.dir, "staging"))
	n := slices.IndexFunc(st.Instances, func(i api.Instance) bool {
		return i.Machine &&
			i.Address == p.Addresses[host]
	})
	if n < 0 {
		t.Fatalf("no machine is on %s", p.Addresses[host])
	}

	machine := st.Instances[n].Path
	agentLog := func() string { return p.Run(t, p.Addresses[host], "cat .roboconf/machine/agent.log") }
	starts := strings.Count(agentLog(), "agent started")
	events := follow(t, f, st.Revision)
	events.Expect(machine)
	p.Restart(t, host)

	lost, at := events.For(t, 0, "the problem of "+machine, reaches(machine, lifecycle.Problem))
	t.Log(lost)
	events.For(t, at, "the return of "+machine, reaches(machine, lifecycle.DeployedStarted))

	said := agentLog()
	runs := strings.Split(said, "agent started")[1:]
	if len(runs) <= starts || !strings.Contains(runs[len(runs)-1], "connected to the broker") {
		t.Errorf("no new agent has connected:\n%s", said)
	}
}

// shrinks removes a machine from the files. Its host stays, so its stop and undeploy recipes run first, children first.
func (p *staging) shrinks(t *testing.T) {
	t.Helper()

	instances := filepath.Join(p.dir, "instances", "model.instances")
	withPage := strings.NewReplacer("name: site;", "name: site;\n\t\tinstance of Page {\n\t\t\tname: page;\n\t\t}")
	clitest.Write(t, instances, withPage.Replace(shopWith(2)))
	p.roboconf(t, "8 of 8 started", "push", "--yes", "--to", "staging", p.dir)

	status := p.roboconf(t, "", "status", "--at", "staging", p.dir)
	host := regexp.MustCompile(`/web2 +VM .* ([0-9.]+)\n`).FindStringSubmatch(status)
	clitest.Write(t, instances, withPage.Replace(shopWith(1)))

	plan := p.roboconf(t, "", "plan", "--to", "staging", p.dir)
	digest := regexp.MustCompile(`--apply ([0-9a-f]+)`).FindStringSubmatch(plan)
	if host == nil || digest == nil {
		t.Fatalf("the host of /web2 or the digest is missing:\n%s%s", status, plan)
	}

	p.Run(t, host[1], "rm -f "+endsFile) // the host may have restarted
	p.roboconf(t, "5 of 5 started", "push", "--apply", digest[1], "--to", "staging", p.dir)
	wait.True(t, "the release of the host", func() bool {
		return p.Run(t, host[1], "test -e .roboconf/machine || echo free") == "free\n"
	})
	if got := p.Run(t, host[1], "cat "+endsFile); got != "stop Page\nstop Web\nundeploy Page\nundeploy Web\n" {
		t.Errorf("these recipes ran on the host of /web2:\n%s", got)
	}
}

// endsFile is where the stop and undeploy recipes of addPages record on their host that they ran.
const endsFile = "/var/ends"

// addPages gives Web the child Page, and both a stop and an undeploy recipe.
func (p *staging) addPages(t *testing.T) {
	t.Helper()

	graph := filepath.Join(p.dir, "graph")
	deploymenttest.Edit(t, filepath.Join(graph, "main.graph"),
		"Web {\n", "Page {\n\tinstaller: script;\n}\n\nWeb {\n\tchildren: Page;\n")
	for _, component := range []string{"Web", "Page"} {
		for _, recipe := range []string{"stop", "undeploy"} {
			clitest.Write(t, filepath.Join(graph, component, "scripts", recipe+".sh"),
				fmt.Sprintf("#!/bin/sh\necho %s %s >>%s\n", recipe, component, endsFile))
		}
	}
}

// fails pushes something that does not start. The application returns to what it was.
func (p *staging) fails(t *testing.T) {
	t.Helper()

	file := filepath.Join(p.dir, "instances", "model.instances")
	good, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	clitest.Write(t, file, strings.Replace(string(good), "name: data;\n\t}",
		"name: data;\n\t}\n\tinstance of Client {\n\t\tname: client;\n\t}", 1))
	p.finds(t, "6 of 7 started", "push", "--yes", "--or-back", "--to", "staging", p.dir)
	p.roboconf(t, "6 of 6 started", "status", deployment.In(p.dir, "staging"))
	clitest.Write(t, file, string(good))
}

// The manager runs on a host of its own. The folder of the application can be on any host.
func TestPushToAManager(t *testing.T) {
	parallel(t, busy)
	p := newStaging(t, 1)
	own := t.TempDir() // upgrades changes the time of the program
	copyPrograms(t, own, "roboconf", "roboconf-agent")
	p.program = filepath.Join(own, "roboconf")
	p.manageOn(t, p.Addresses[3])
	p.roboconf(t, "no orphans found", "orphans", "--at", "staging", p.dir) // also on a host that has no roboconf yet
	p.roboconf(t, "everything answers", "doctor", "--at", "staging", p.dir)
	p.roboconf(t, "is not checked: the manager gets access", "plan", "--to", "staging", p.dir)
	p.needsPermission(t)
	p.usesItsEngine(t)
	p.keepsSecrets(t)
	clitest.Write(t, filepath.Join(p.dir, ".env"), "PASSWORD=secret\n")
	p.Run(t, p.manager, "sed -i '1i printf welcome' .bashrc")
	p.push(t)
	if said := p.roboconf(t, "", "status", "--format=json", "--at", "staging", p.dir); !strings.HasPrefix(said, "{") {
		t.Errorf("the status is no JSON: %s", said)
	}
	p.Run(t, p.manager, "sed -i 1d .bashrc")
	if copied := p.Run(t, p.manager, "find .local -name .env"); copied != "" {
		t.Errorf("the host of the manager has %s", copied)
	}
	p.roboconf(t, "everything answers", "doctor", "--at", "staging", p.dir) // the manager keeps its access
	t.Log(p.roboconf(t, "+ VM ", "calibrate", "--at", "staging", p.dir))
	if _, err := os.Stat(filepath.Join(p.dir, ".roboconf", "profile")); err != nil {
		t.Error(err)
	}
	p.looksWithoutChange(t)
	p.servesATeam(t)
	p.upgrades(t)
	p.servesAColleague(t)
	p.roboconf(t, "nothing to do", "diff", "--to", "staging", p.dir)
	if list, err := clitest.Host(p.root).List(); len(list) > 0 || err != nil {
		t.Errorf("this host has a deployment: %v, %v", list, err)
	}

	elsewhere := filepath.Join(t.TempDir(), "clone")
	if err := os.CopyFS(elsewhere, os.DirFS(p.dir)); err != nil {
		t.Fatal(err)
	}
	p.roboconfIn(t, elsewhere, "6 of 6 started", "status", "--at", "staging")
	p.roboconfIn(t, elsewhere, "the database is ", "logs", "--at", "staging", "/web1")
	p.roboconfIn(t, elsewhere, "root", "shell", "--at", "staging", "/db", "--", "whoami")
	p.roboconfIn(t, elsewhere, "ROBOCONF_INSTANCE_PATH=/db/", "exec", "--at", "staging", "db", "--", "env")
	instances := filepath.Join(elsewhere, "instances", "model.instances")
	text, err := os.ReadFile(instances)
	if err != nil {
		t.Fatal(err)
	}
	clitest.Write(t, instances, strings.Replace(string(text), "count: 2", "count: 1", 1))
	push := p.command(t, "push", "--yes", "--to", "staging")
	push.Dir = elsewhere
	said, err := push.CombinedOutput()
	digest := regexp.MustCompile(`--apply ([0-9a-f]+) instead of --yes`).FindStringSubmatch(string(said))
	if err == nil || digest == nil {
		t.Fatalf("a machine is removed without a question: %v\n%s", err, said)
	}
	p.roboconfIn(t, elsewhere, "4 of 4 started", "push", "--apply", digest[1], "--to", "staging")
	p.roboconfIn(t, elsewhere, "6 of 6 started", "back", "--yes", "--at", "staging")
	p.inTheTerminal(t, elsewhere)
	if said, err := p.try(t, "status", "--at", "staging", p.dir); err == nil {
		t.Errorf("the application has a status after its end: %s", said)
	}
	p.CheckNoLeftovers(t)
}

// needsPermission holds that a target runs no command on the host of the manager until that is allowed there.
func (p *staging) needsPermission(t *testing.T) {
	t.Helper()

	const user = "scp.user = ${exec:touch /var/tmp/ran; echo root}"
	ran := func() bool { return p.Run(t, p.manager, "rm /var/tmp/ran && echo yes") == "yes\n" }
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "targets", "three.properties"),
		strings.Replace(p.targetText(3), "scp.user = root", user, 1))
	refused := func() {
		t.Helper()
		said, err := p.try(t, "plan", "--to", "staging", p.dir)
		if err == nil || !strings.Contains(said, "run roboconf trust add "+p.dir+" -e staging") || ran() {
			t.Errorf("without a permission: %v\n%s", err, said)
		}
	}

	refused()
	p.roboconf(t, "! run on this host: touch", "trust", "add", "--at", "staging", p.dir)
	p.roboconf(t, "create machine /db", "plan", "--to", "staging", p.dir)
	if !ran() {
		t.Error("the command did not run with a permission")
	}

	p.roboconf(t, "", "trust", "remove", "--at", "staging", p.dir)
	refused()
	p.serveOn(t, 3)
}

// keepsSecrets stores a secret on the host of the manager, not on this one.
func (p *staging) keepsSecrets(t *testing.T) {
	t.Helper()

	at := []string{"--at", "staging", "--site", p.dir}
	set := p.commandIn(t.Context(), append([]string{"secret", "set", "db-password"}, at...)...)
	set.Stdin = strings.NewReader("s3cret\n")
	if said, err := set.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, said)
	}

	if said := p.roboconf(t, "", "secret", "list"); strings.Contains(said, "db-password") {
		t.Error("this host has the secret")
	}

	p.roboconf(t, "db-password", append([]string{"secret", "list"}, at...)...)
	p.roboconf(t, "", append([]string{"secret", "remove", "db-password"}, at...)...)

	// The key of the store outlasts deployments.
	p.Run(t, p.manager, "cd && rm .local/state/roboconf/application-secrets.key")
}

// usesItsEngine asks for volumes. The manager's host has no container engine, unlike this one.
func (p *staging) usesItsEngine(t *testing.T) {
	t.Helper()

	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "targets", "three.properties"), "handler = docker\n")
	said, err := p.try(t, "volume", "remove", "--at", "staging", "--site", p.dir, "data")
	if err == nil || !strings.Contains(said, "container engine") || strings.Contains(said, "remove the volume") {
		t.Errorf("%v\n%s", err, said)
	}

	p.serveOn(t, 3)
}

// refusesAWrongAccount changes a target so that the manager would lose the machines that exist.
func (p *staging) refusesAWrongAccount(t *testing.T) {
	t.Helper()

	file := filepath.Join(p.dir, ".roboconf", "targets", "three.properties")
	right, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	before := p.managerPid(t, "--at", "staging", p.dir)
	clitest.Write(t, file, regexp.MustCompile(`scp.user = .*`).ReplaceAllString(string(right), "scp.user = rot"))

	said, err := p.try(t, "push", "--yes", "--to", "staging", p.dir)
	if now := p.managerPid(t, "--at", "staging", p.dir); err == nil ||
		!strings.Contains(said, "refused: ") || now != before {
		t.Errorf("the manager was process %d, and is %d: %v\n%s", before, now, err, said)
	}

	clitest.Write(t, file, string(right))
}

// upgrades pushes with a newer program. It replaces the manager, and the agents keep running.
func (p *staging) upgrades(t *testing.T) {
	t.Helper()

	agent := func() string { return p.Run(t, p.Addresses[0], "cat .roboconf/machine/pid") }
	before := agent()
	makeNewer(t, p.program)

	said := p.roboconf(t, "the manager is an older version: starting this one",
		"push", "--yes", "--to", "staging", p.dir)
	if !strings.Contains(said, "copying roboconf") || !strings.Contains(said, "6 of 6 started") || agent() != before {
		t.Errorf("the agent was process %s, and is %s\n%s", before, agent(), said)
	}
}

// manageOn lets the manager run on a host.
func (p *staging) manageOn(t *testing.T, address string) {
	t.Helper()

	ssh, err := exec.LookPath("ssh")
	if err != nil {
		t.Fatal(err)
	}

	// The home folder of the account decides what ssh uses, so its configuration comes from a program of that name.
	tools := t.TempDir()
	clitest.Write(t, filepath.Join(tools, "ssh"),
		fmt.Sprintf("#!/bin/sh\nexec %s %s \"$@\"\n", ssh, strings.Join(p.SSHOptions(), " ")))
	if err := os.Chmod(filepath.Join(tools, "ssh"), 0o700); err != nil {
		t.Fatal(err)
	}

	p.env = append(p.env, "PATH="+tools+string(os.PathListSeparator)+os.Getenv("PATH"))
	p.manager = address
	clitest.Write(t, filepath.Join(p.dir, ".roboconf", "environments", "staging.properties"),
		"target = three\nmanager = ssh://root@"+address+"\nmanager.programs = "+filepath.Dir(p.program)+"\n")
}

// inTheTerminal opens the deployment in the terminal, changes it, and removes it.
func (p *staging) inTheTerminal(t *testing.T, dir string) {
	t.Helper()

	term := p.workbench(t, dir, "Already deployed: 6 of 6 instances started")
	term.Press("\r")
	term.Shows("●6/6", "Enter: deploy")
	term.Press("\x0b2\x10#/db/data") // ^K 2, ^P
	term.Shows("/db/data  Db")
	term.Press("\r")
	term.Hides("/db/data  Db")
	term.Press("i\x1b[B\x1b[B") // by machine, then down to /web1/site
	term.Press("t")
	term.Shows("Do this in staging?")
	term.Press("staging\r")
	term.Shows("●5/6", "■ site")
	term.Press("\x1b[15~e") // F5, then the plan
	term.Shows("Do this in")
	term.Press("staging\r")
	term.Shows("applied ", "●4/4") // there is one web server less in the files
	term.Press("\x1b[15;2~")       // Shift+F5
	destroys(term, "2 machines will be removed")
	term.Quit()
}

// writeShop writes a database and two sites that use it.
func writeShop(t *testing.T, dir string) {
	t.Helper()

	recipe := func(text string) string { return "#!/bin/sh\n" + text + "\n" }
	for name, text := range map[string]string{
		"descriptor/application.properties": "" +
			"name = shop\nversion = 1.0\ndsl-id = roboconf-1.0\ngraph-entry-point = main.graph\ninstance-entry-point = model.instances\n",
		"graph/main.graph": "VM {\n\tinstaller: target;\n\tchildren: Db, Web, Client, Lock;\n}\n\nDb {\n" +
			"\tinstaller: script;\n\texports: ip;\n}\n\n" +
			"Web {\n\tinstaller: script;\n\timports: Db.ip;\n}\n\nClient {\n\tinstaller: script;\n" +
			"\timports: Lock.ip;\n}\n\nLock {\n\tinstaller: script;\n\texports: ip;\n}\n",
		"graph/Db/scripts/start.sh":  recipe("true"),
		"graph/Web/scripts/start.sh": recipe(`echo "the database is $Db_0_ip"`),
		"instances/model.instances":  shopWith(2),
	} {
		clitest.Write(t, filepath.Join(dir, name), text)
	}
}

// shopWith returns the instances of the shop, with a number of web servers.
func shopWith(webs int) string {
	return "instance of VM {\n\tname: db;\n\tinstance of Db {\n\t\tname: data;\n\t}\n}\n\n" +
		fmt.Sprintf("instance of VM {\n\tname: web;\n\tcount: %d;\n\tinstance of Web {\n\t\tname: site;\n\t}\n}\n",
			webs)
}

// makeNewer replaces a program with one from a commit of the next year, see server.Committed.
func makeNewer(t testing.TB, program string) {
	t.Helper()

	text, err := os.ReadFile(program)
	stamp := regexp.MustCompile(`vcs\.time=(\d{4})`).FindSubmatch(text)
	if err != nil || stamp == nil {
		t.Fatalf("%s does not have the time of its commit: %v", program, err)
	}

	year, _ := strconv.Atoi(string(stamp[1]))
	text = bytes.ReplaceAll(text, stamp[0], fmt.Appendf(nil, "vcs.time=%d", year+1))
	if err := atomicfile.Write(program, text, 0o755); err != nil {
		t.Fatal(err)
	}
}
