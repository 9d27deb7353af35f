//go:build e2e

package projects

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// busyboxServer begins the Compose files of this file.
const busyboxServer = `
x-server: &server
  image: busybox
  command: httpd -f -p 8000 -h /etc
  stop_signal: SIGKILL
services:`

// newComposeProject returns a project with the given services, before init. ${PORT} is its free port.
func newComposeProject(t *testing.T, name, services string) *project {
	p := newEmptyProject(t, name)
	p.write("compose.yaml", busyboxServer+strings.ReplaceAll(services, "${PORT}", fmt.Sprint(p.port)))

	return p
}

// script runs a shell script in a service, and returns its output.
func (p *project) script(service, script string) string {
	p.t.Helper()
	return p.run("roboconf", "exec", service, "--", "sh", "-c", script)
}

// deploymentOf returns the name of the deployment of a machine, which is part of the names of its networks.
func (p *project) deploymentOf(machine string) string {
	format := fmt.Sprintf("--format={{index .Config.Labels %q}}", docker.LabelDeployment)
	return strings.TrimSpace(p.run("docker", "inspect", format, p.container(machine)))
}

// expectUnreachable fails if a service gets an answer from any address of another one.
func (p *project) expectUnreachable(from, to string) {
	p.t.Helper()

	addresses := p.run("docker", "inspect", "--format={{range .NetworkSettings.Networks}}{{.IPAddress}} {{end}}",
		p.container(to))
	p.expect(addresses, `\d`)

	for address := range strings.FieldsSeq(addresses) {
		p.expect(p.script(from, "timeout 1 wget -qO- "+address+":8000/hostname || echo unreachable"), "unreachable")
	}
}

// The port of gate belongs to side, as that of a VPN container belongs to its client.
const isolatedServices = `
  web: {<<: *server, networks: [front], post_start: [{command: touch /etc/hooked}]}
  db: {<<: *server, networks: {back: {aliases: [store]}}}
  api: {<<: *server, networks: [front, back]}
  gate:
    <<: *server
    command: sleep 1000
    ports: ["127.0.0.1:${PORT}:8000"]
    environment: {EDITION: one}
  side: {<<: *server, network_mode: "service:gate"}
  sealed: {<<: *server, network_mode: none, cap_drop: [ALL], read_only: true, user: "1234"}
networks:
  front:
  back: {internal: true}
`

func TestIsolationOfAComposeFileIsKept(t *testing.T) {
	t.Parallel()
	p := newComposeProject(t, "isolated", isolatedServices)
	p.run("roboconf", "init")
	p.up()

	deployment := p.deploymentOf("web")

	p.expect(p.script("api", "wget -qO- store:8000/hostname; wget -qO- web:8000/hooked && echo hooked"), "db", "hooked")
	p.expectUnreachable("web", "db")
	p.expectUnreachable("gate", "web")
	p.expect(p.run("docker", "network", "ls", "--format={{.Name}} {{.Internal}}"), deployment+`-back-\w+ true`)
	p.expect(p.script("sealed", "ls /sys/class/net | grep eth || echo none; grep CapBnd /proc/self/status"),
		"none", "0{16}")
	p.expect(p.get("/hostname"), "gate")

	p.replace("compose.yaml", "EDITION: one", "EDITION: two")
	p.expect(p.up(), "replace /gate", "replace /side")
	p.expect(p.get("/hostname"), "gate")

	p.run("roboconf", "down", "--volumes")
	for _, kind := range []string{"container", "network", "volume"} {
		if all := p.run("docker", kind, "ls"); strings.Contains(all, deployment) {
			t.Errorf("down has left a %s:\n%s", kind, all)
		}
	}
}

// The program first exits unless it is process 1, as s6-overlay does.
const demandingServices = `
  first:
    build: .
    restart: always
    ports: ["127.0.0.1:${PORT}:8000"]
  cron:
    <<: *server
    user: "1234"
    environment: {COLOUR: red}
    command: sh -ec 'echo through process 1 >/proc/1/fd/1; exec httpd -f -p 8000'
  limited:
    <<: *server
    pids_limit: 12
    mem_limit: 16m
    command: sh -ec 'for n in 1 2 3 4 5 6 7 8 9 10; do sleep 1000 & done; exec httpd -f -p 8000'
`

const initScript = `#!/bin/sh
test $$ = 1 || { echo can only run as pid 1; exit 100; }
trap exit TERM
echo start >>/tmp/starts
httpd -f -p 8000 -h /tmp &
wait
`

func TestProgramsGetProcessOneAndTheirLimits(t *testing.T) {
	t.Parallel()
	p := newComposeProject(t, "first", demandingServices)
	p.write("init", initScript)
	p.write("Dockerfile", "FROM busybox\nCOPY init /init\nRUN chmod +x /init\nENTRYPOINT [\"/init\"]\n")
	p.run("roboconf", "init")
	p.up()

	p.expect(p.get("/starts"), "^start$")
	p.expect(p.script("cron", `tr '\0' '\n' </proc/1/environ`), "COLOUR=red")
	p.expect(p.run("roboconf", "logs", "cron"), "through process 1")
	p.expect(p.script("limited", "pidof sleep | wc -w"), `^10\b`)

	_, _ = p.try("docker", "exec", p.container("first"), "kill", "1") // The end of the container may kill this command.
	wait.Until(t, "the second start", func() error {
		starts, err := p.request("/starts")
		if err == nil && starts != "start\nstart" {
			err = fmt.Errorf("the starts are %q", starts)
		}
		return err
	})
}

const inspectedService = `
  web:
    <<: *server
    command: sh -c 'echo from the program; exec httpd -f -p 8000'
    environment: {VIRTUAL_HOST: shop.localhost, DB_PASSWORD: hidden}
    healthcheck: {test: "test ! -e /tmp/sick", interval: 1s, retries: 1}
`

func TestToolsOfTheEngineSeeTheService(t *testing.T) {
	t.Parallel()
	p := newComposeProject(t, "seen", inspectedService)
	p.run("roboconf", "init")
	p.up()

	web := p.container("web")
	variables := p.run("docker", "inspect", "--format={{.Config.Env}}", web)
	if !strings.Contains(variables, "VIRTUAL_HOST=shop.localhost") || strings.Contains(variables, "DB_PASSWORD") {
		t.Errorf("the engine shows %s", variables)
	}

	p.expect(p.run("sh", "-c", "docker logs "+web+" 2>/dev/null"), "^from the program\n$")

	awaitHealth := func(want string) {
		wait.Until(t, "the health "+want, func() error {
			if got := p.run("docker", "inspect", "--format={{.State.Health.Status}}", web); got != want+"\n" {
				return fmt.Errorf("it is %s", got)
			}
			return nil
		})
	}

	awaitHealth("healthy")
	p.script("web", "touch /tmp/sick")
	awaitHealth("unhealthy")
}

// linkID returns the id of the container through which separated agents reach the broker.
func (p *project) linkID() string {
	id := p.run("docker", "ps", "--quiet", "--filter", "name="+p.deploymentOf("db")+"-link$")
	p.expect(id, `^\w+\n$`)

	return id
}

// A request to web only succeeds if web reaches db.
const balancedServices = `
  web:
    <<: *server
    command: >
      sh -c 'mkdir -p /www/cgi-bin; cd /www;
      printf "#!/bin/sh\nwget -qO/dev/null db:8000/hostname || echo Status: 500; echo; echo $$EDITION" >cgi-bin/index.cgi;
      chmod +x cgi-bin/index.cgi; exec httpd -f -p 8000'
    environment: {EDITION: one}
    ports: ["127.0.0.1:${PORT}:8000"]
    networks: [front, back]
    depends_on: [db]
  db: {<<: *server, networks: [back]}
networks:
  front:
  back: {internal: true}
`

func TestSeparateNetworksLoseNoRequest(t *testing.T) {
	t.Parallel()
	p := newComposeProject(t, "balanced", balancedServices)
	p.run("roboconf", "init", "--balancer", "haproxy")
	p.up()
	p.expect(p.get("/"), "^one$")

	link := p.linkID()
	for _, edition := range []string{"two", "three"} {
		p.replace("compose.yaml", `EDITION: \w+`, "EDITION: "+edition)
		p.withVisitor(func() { p.up() })
		p.expect(p.get("/"), "^"+edition+"$")
	}

	if p.linkID() != link {
		t.Error("the link was replaced, which disconnects all agents")
	}

	networks := p.run("docker", "inspect", "--format={{range $name, $_ := .NetworkSettings.Networks}}{{$name}} {{end}}",
		p.container("balancer"))
	p.expect(networks, `^\S+-front-\w+ \n$`)
}
