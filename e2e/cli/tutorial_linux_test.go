//go:build e2e

package cli

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/e2e/hosttest"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/english"
)

// The tutorial and a push to a server work with Docker 28 or later and the image store of containerd. The other tests
// use the engine of this host, which may be much older.
func TestTutorial(t *testing.T) {
	parallel(t, busy)
	e2e.Docker.Require(t)
	e2e.StandIns.Require(t)
	image, err := hosttest.PrepareEngineImage(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	laptop := startCurrentEngine(t, image)
	laptop.installPrograms(t)

	t.Run("in French", func(t *testing.T) { typeFrenchTutorial(t, laptop) })
	t.Run("push to a server", func(t *testing.T) { pushBetweenEngines(t, laptop, startCurrentEngine(t, image)) })
}

// startCurrentEngine starts a host, and checks its engine. The account ann may use that.
func startCurrentEngine(t *testing.T, image string) engineHost {
	host := startEngineHost(t, image)
	info := mustPrint(t, host.shell("root", "/", "docker info --format '{{.ServerVersion}} {{.DriverStatus}}'"),
		"io.containerd.snapshotter.v1")
	major, _, _ := strings.Cut(info, ".")
	if version, _ := strconv.Atoi(major); version < 28 {
		t.Fatalf("the engine is too old: %s", info)
	}

	mustPrint(t, host.shell("root", "/", "useradd --create-home --shell /bin/bash --password '*' --groups docker ann"))
	return host
}

// addProject gives ann a copy of a folder, and returns a function that makes her commands in it.
func (l engineHost) addProject(t *testing.T, dir string) func(line string) *exec.Cmd {
	l.copyIn(t, dir, "/home/ann")
	folder := "/home/ann/" + filepath.Base(dir)
	mustPrint(t, l.shell("root", "/", "chown -R ann: "+folder))
	return func(line string) *exec.Cmd { return l.shell("ann", folder, line) }
}

// buildOutput matches a step of a build and its indented output. They are the builder's own words, and appear if that
// step takes some seconds.
var buildOutput = regexp.MustCompile(`(?m)^  \w+ : (  |\[).*`)

// typeFrenchTutorial checks that the commands of the page work as typed, print the lines that follow them there, and
// print no English. The English page has the same commands; the tests of laptops type it.
func typeFrenchTutorial(t *testing.T, laptop engineHost) {
	dir := filepath.Join(t.TempDir(), "notes")
	var entries []string
	for _, block := range savePage(t, "start/tutorial.fr.md", dir) {
		entries = append(entries, regexp.MustCompile(`(?m)^\$ `).Split(block, -1)[1:]...)
	}
	if len(entries) < 10 {
		t.Fatalf("the page has only %d commands", len(entries))
	}

	laptop.loadTutorial(t)
	ann := laptop.addProject(t, dir)
	for _, entry := range entries {
		lines := strings.Split(strings.TrimSpace(entry), "\n")
		output := mustPrint(t, ann("export LC_ALL=fr_FR.UTF-8; "+lines[0]), lines[1:]...)
		english.Check(t, buildOutput.ReplaceAllString(output, ""))
	}

	left := mustPrint(t, ann("ls -A ~/.local/state/roboconf/sites; docker ps --all --quiet; docker volume ls --quiet"))
	if left != "" {
		t.Errorf("the tutorial leaves behind:\n%s", left)
	}
}

// siteDockerfile has a here-document, which only BuildKit builds. The page is in the last layer.
const siteDockerfile = `FROM busybox
RUN <<END-NOISE
head -c 3000000 /dev/urandom >/noise
END-NOISE
COPY www /www
EXPOSE 8080
STOPSIGNAL SIGKILL
CMD ["httpd", "-f", "-p", "8080", "-h", "/www"]
`

// serverSetup lets the key $KEY log in as ann, who has sudo.
const serverSetup = `install -d -o ann /home/ann/.ssh
echo "$KEY" >/home/ann/.ssh/authorized_keys
echo 'ann ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ann
mkdir -p /run/sshd; /usr/sbin/sshd; cron`

// pushBetweenEngines pushes a small site twice. Its image goes from one store of containerd to another, and the second
// time only the changed layer does.
func pushBetweenEngines(t *testing.T, laptop, server engineHost) {
	dir := filepath.Join(t.TempDir(), "site")
	clitest.Write(t, filepath.Join(dir, "Dockerfile"), siteDockerfile)
	clitest.Write(t, filepath.Join(dir, "www/index.html"), "first\n")
	ann := laptop.addProject(t, dir)
	laptop.loadImage(t, "busybox")
	server.loadImage(t, docker.ServerImage().Tag) // TestOneServer lets push send it

	key := mustPrint(t, ann("ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub"))
	mustPrint(t, server.shell("root", "/", "KEY='"+key+"'\n"+serverSetup))
	address := strings.Fields(mustPrint(t, server.shell("root", "/", "hostname -i")))[0]
	mustPrint(t, ann("ssh -o StrictHostKeyChecking=accept-new "+address+" true"))

	mustPrint(t, ann("roboconf init --balancer none"))
	mustPrint(t, ann("roboconf env add prod --yes --on ssh --hosts ann@"+address))
	mustPrint(t, ann("roboconf push -e prod --yes"), "sent Web", "http://"+address+"/")
	mustPrint(t, ann("curl -fsS "+address), "first")

	mustPrint(t, ann("echo second >www/index.html; roboconf push -e prod --upgrade"), "sent Web: 0.0")
	mustPrint(t, ann("curl -fsS "+address), "second")
}
