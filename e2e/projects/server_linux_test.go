//go:build e2e

package projects

import (
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
)

// An application gets from a bare host to HTTPS, and its good and broken updates lose no request.
func TestOneServer(t *testing.T) {
	t.Parallel()

	b := newBedWith(t, filesWithUploads(t))
	b.runSteps(b.firstPush, func() { b.brokenPushesLoseNothing("Second") })
}

// The life of an application on one server, from the bare host to its successor.
func TestLifeOfOneServer(t *testing.T) {
	t.Parallel()

	b := newBedWith(t, filesWithUploads(t))
	b.runSteps(b.firstPush, b.changesLoseNoRequest, b.secondApplication, b.failedPushes, b.reboots, b.lossOfTheServer)
}

func (b *bed) runSteps(steps ...func()) {
	for n, step := range steps {
		begun := time.Now()
		step()
		b.t.Logf("step %d took %s", n+1, time.Since(begun).Round(time.Second))
	}
}

func (b *bed) firstPush() {
	b.addProd(b.project, "notes.test", "--backup=sftp://admin@"+b.other+"/backups")
	b.run("ssh-keygen", "-R", b.other, "-f", b.tool("known_hosts"))
	b.refused("does not know .* the host of the backups", "push", prod, "--yes")
	b.run(b.tool("ssh"), "-o", "StrictHostKeyChecking=accept-new", "root@"+b.other, "true")
	b.on(b.server, "/usr/sbin/sshd -p 443 -o PidFile=/run/busy.pid")
	b.refused("another program has the port 443", "push", prod, "--yes")
	b.on(b.server, "kill $(cat /run/busy.pid)")

	plan := b.run("roboconf", "plan", prod)
	b.expect(plan, "~ install Docker", "MiB of memory", "443")
	b.on(b.server, "test ! -e /usr/bin/docker; test ! -e /usr/bin/crontab; test ! -e /home/admin/.local")
	digest := regexp.MustCompile(`--apply (\w+)`).FindStringSubmatch(plan)[1]
	b.expect(b.run("roboconf", "push", prod, "--apply", digest), `https://notes\.test/\n$`)
	b.expect(b.curl("notes.test"), "^Notes: ")
}

func (b *bed) changesLoseNoRequest() {
	b.brokenPushesLoseNothing("Second")

	b.useClone()
	const rollout = "roboconf/descriptor/application.rollout"
	b.write(rollout, "surge Web by 1\ncanary Web at 50%\nwatch Web for 3s\n")
	b.setTitle("Canary")
	if titles := b.underLoad(func() { b.expect(b.push(), "at 50%") }); len(titles) < 4 {
		b.t.Errorf("the versions did not share the requests: %q", titles)
	}
	b.expect(b.curl("notes.test"), "^Canary: ")
	b.underLoad(func() { b.run("roboconf", "back", prod, "--upgrade") })
	b.expect(b.curl("notes.test"), "^Second: ")
	b.run("git", "checkout", ".")

	b.t.Log("memory:", b.measureMemory())
}

const blogCompose = `services:
  web:
    image: busybox
    command: sh -c 'echo blog >/tmp/index.html; httpd -p 6379; exec httpd -f -p 8080 -h /tmp'
    stop_signal: SIGKILL
    ports: ["80:8080", "0.0.0.0:6379:6379"]
    networks: [front, back]
    cap_drop: [ALL]
networks:
  front:
  back: {internal: true}
`

// scan prints the ports of a host that accept a connection.
const scan = `perl -MIO::Socket::INET -e 'IO::Socket::INET->new("%s:$_") and print "$_ " for 1..65535'`

// expectTrustedGateway checks that web trusts the address from which the proxy calls it.
func (p *project) expectTrustedGateway(environment string) {
	const script = `ip route | grep "^default via $ROBOCONF_TRUSTED_PROXIES "`
	p.run("roboconf", "shell", environment, "/web", "--", "sh", "-c", script)
}

func (b *bed) secondApplication() {
	blog := newSource(b.t, "blog", map[string]string{"compose.yaml": blogCompose})
	b.equip(blog)
	blog.run("roboconf", "init")
	b.addProd(blog, "blog.test")
	b.underLoad(func() { blog.run("roboconf", "push", prod, "--yes") })
	b.expect(b.curl("blog.test"), "^blog\n")
	blog.expectTrustedGateway(prod)
	oneOff := b.run("roboconf", "run", "-e", "prod", "web", "sh", "-c", "echo $DATABASE_URL")
	b.expect(oneOff, `(?m)^postgresql://\w+:[^@$]+@`)
	b.expect(b.on(b.other, fmt.Sprintf(scan, b.server)), "^22 80 443 $")

	const address = `docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' $(docker ps -qf name=postgresql)`
	database := strings.TrimSpace(b.on(b.server, address))
	b.on(b.server, ": </dev/tcp/"+database+"/5432")
	out, _ := blog.try("roboconf", "shell", prod, "/web", "--", "nc", "-w", "2", database, "5432")
	b.expect(out, "timed out")

	b.underLoad(func() { blog.run("roboconf", "destroy", prod, "--volumes") })
	b.expect(b.curl("notes.test"), "^Second: r0")
	if left := b.on(b.server, "docker ps -a; docker images; docker network ls"); strings.Contains(left, "blog") {
		b.t.Errorf("left on the server:\n%s", left)
	}
}

// failedPushes leave the release that serves.
func (b *bed) failedPushes() {
	noise := make([]byte, 8<<20)
	environ := b.environ
	rand.Read(noise)
	b.write("noise", string(noise))
	b.setTitle("Failed")
	b.environ = append(slices.Clip(environ), "CUT=4000000")
	b.refused("send the image of .*connection", "push", prod, "--upgrade")
	b.environ = environ
	b.must(os.Remove(filepath.Join(b.dir, "noise")))
	b.setTitle("Second")

	b.pushIsRolledBack(refusesItsDomain)
	b.expect(b.curl("notes.test"), "^Second: r0")

	b.replace(prodFile, `domain = .*`, "domain = wrong.test")
	b.point("wrong.test", b.other, b.server, b.other)
	b.refused(`wrong\.test .*`+b.other, "push", prod, "--upgrade")
	b.point("wrong.test", b.server, b.server)
	b.refused("certificate", "push", prod, "--upgrade")
	b.expect(b.curl("notes.test"), "^Second: r0")
	b.replace(prodFile, `domain = .*`, "domain = notes.test\nbackup.schedule = * * * * *")
}

// awaitPage waits for the application after a start of its server, which no command has reported.
func (b *bed) awaitPage() {
	wait.Until(b.t, "the page", func() error {
		_, err := b.addNote("booted")
		return err
	})
}

func (b *bed) reboots() {
	before := strings.TrimSpace(b.curl("notes.test"))
	b.on(b.server, "systemctl disable roboconf-manager-1000")
	b.hosts.Boot(b.t, b.server)
	b.awaitPage()
	b.on(b.server, "test -z $(pgrep -x roboconf); systemctl enable roboconf-manager-1000")

	b.hosts.PowerOff(b.t, b.server)
	b.hosts.Boot(b.t, b.server)
	b.awaitPage()
	wait.True(b.t, "the manager", func() bool { return b.hosts.Run(b.t, b.server, "pgrep -f '[_]_manage'") != "" })

	// Programs may serve before their agents have reconnected. Only the status says that the boot is over.
	b.run("roboconf", "status", prod, "--wait=2m")
	b.expect(b.curl("notes.test"), "^"+before+", booted, booted")
}

// fullDisk puts the folders of the engine on a small file system.
const fullDisk = `cd /var/lib/docker; mount -t tmpfs -o size=50m none /mnt
for folder in */; do mkdir /mnt/$folder; mount --rbind $folder /mnt/$folder; done; mount --rbind /mnt /var/lib/docker`

var backupKey = regexp.MustCompile(`(?m)^\S{20,}$`)

// loseServer continues with the spare host, a clone of the project, and the key of the backups.
func (b *bed) loseServer(key string) {
	b.hosts.PowerOff(b.t, b.server)
	b.replace("roboconf/.roboconf/targets/prod.properties", `admin@`+b.server, "admin@"+b.spare)
	b.server = b.spare
	b.point("notes.test", b.server, b.server, b.other)
	b.useClone()
	b.environ = append(b.environ, "ROBOCONF_BACKUP_KEY="+key)
}

func (b *bed) lossOfTheServer() {
	rows := b.curl("notes.test")
	snapshots := func() string {
		return b.hosts.Run(b.t, b.other, "ls /home/admin/backups/*/prod/snapshots 2>/dev/null")
	}
	before := snapshots()
	b.push()
	key := backupKey.FindString(b.run("roboconf", "backup", "key", prod))
	wait.True(b.t, "a backup by the schedule", func() bool { return snapshots() != before })

	b.on(b.server, fullDisk)
	b.setTitle("Full")
	b.refused("the disk of the server is too full", "push", prod, "--upgrade")
	b.expect(b.curl("notes.test"), "^Second: r0")
	b.setTitle("Second")

	b.replace(prodFile, `backup.schedule.*`, "")
	b.loseServer(key)
	b.expect(b.run("roboconf", "backup", "restore", prod), `https://notes\.test/\n$`)
	if got := b.curl("notes.test"); got != rows {
		b.t.Errorf("the new server has %q, not %q", got, rows)
	}

	b.on(b.other, "find /home/admin/backups/*/prod/data -type f -exec truncate -s 10 {} +")
	b.refused("damaged", "backup", "restore", prod, "--confirm=prod")
	b.on(b.other, "systemctl stop ssh")
	b.refused("refused", "backup", "now", prod)
	b.expect(b.curl("notes.test"), "^"+rows)
}
