//go:build e2e

package projects

import (
	"testing"
)

const isolatedServices = `
x-server: &server
  image: busybox
  command: httpd -f -p 8000 -h /etc
  stop_grace_period: 1s
services:
  web: {<<: *server, networks: [front], post_start: [{command: touch /etc/hooked}]}
  db: {<<: *server, networks: {back: {aliases: [store]}}}
  api: {<<: *server, networks: [front, back]}
  side: {<<: *server, command: sleep infinity, network_mode: "service:web"}
  sealed:
    <<: *server
    network_mode: none
    cap_drop: [ALL]
    read_only: true
    user: "1234"
    environment: {COLOUR: red}
networks:
  front:
  back: {internal: true}
`

func TestIsolationOfAComposeFileIsKept(t *testing.T) {
	t.Parallel()
	p := newProject(t, "shop")
	p.write("compose.yaml", isolatedServices)
	p.run("roboconf", "init")
	p.up()

	in := func(service, script string) string {
		return p.run("roboconf", "exec", service, "--", "sh", "-c", script)
	}

	p.expect(in("api", "wget -qO- store:8000/hostname"), "db")
	p.expect(in("side", "wget -qO- 127.0.0.1:8000/hostname"), "web")
	p.expect(in("web", "ls /etc/hooked"), "hooked")
	p.expect(in("web", "ls /sys/class/net | grep -c eth"), `^1\b`)
	p.expect(in("db", "ls /sys/class/net | grep -c eth"), `^1\b`)
	p.expect(in("sealed", "ls /sys/class/net | grep eth || echo none"), "none")
	p.expect(in("sealed", "grep CapBnd /proc/self/status"), `0{16}`)
	p.expect(in("sealed", `echo hello >/proc/1/fd/1 && tr '\0' '\n' </proc/1/environ`), "COLOUR=red")
}
