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
	"github.com/roboconf/workbench/internal/testing/manualtest"
	"github.com/roboconf/workbench/tui/tuitest/terminal"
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
	laptop.loadTutorial(t)

	t.Run("in English", func(t *testing.T) { followTutorial(t, laptop, "start/tutorial.md", "en") })
	t.Run("in French", func(t *testing.T) {
		screens := followTutorial(t, laptop, "start/tutorial.fr.md", "fr")
		english.Check(t, pythonOutput.ReplaceAllString(screens, ""))
	})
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

// saveTutorial saves the files of the tutorial in a new folder, and returns that folder.
func saveTutorial(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "notes")
	for name, text := range manualtest.TutorialFiles(t) {
		clitest.Write(t, filepath.Join(dir, name), text)
	}

	return dir
}

// The screen is large enough that no output of the tutorial wraps or scrolls.
const (
	screenColumns = 200
	screenRows    = 200
)

// localAddress matches the address that a command prints. The page tells readers to use its port if 8000 was busy.
var localAddress = regexp.MustCompile(`http://127\.0\.0\.1:(\d+)`)

// typeTutorial runs each command of a tutorial in a terminal. It checks the exit code, and compares what remains on the
// screen with what the page shows. It returns all screens.
func typeTutorial(
	t *testing.T, page string, shell func(line string) *exec.Cmd, compare func(screen, shown string) error,
) string {
	var screens []string
	port := "8000"

	for _, step := range manualtest.Read(t, page)[0].Steps {
		if step.Command == "" {
			continue
		}

		cmd := shell(strings.ReplaceAll(step.Command, "localhost:8000", "localhost:"+port))
		cmd.Env = append(cmd.Environ(), "ROBOCONF_EVENTS=", "TERM=xterm-256color", "LC_ALL=C.UTF-8")

		term, err := terminal.Start(cmd, screenColumns, screenRows)
		if err != nil {
			t.Fatal(err)
		}

		err = term.End(t.Context())
		screen := strings.TrimSpace(term.Text())
		t.Logf("$ %s\n%s", step.Command, screen)

		if cmd.ProcessState.ExitCode() != step.ExitCode() {
			t.Fatalf("%s: %v, want exit code %d", step.Place, err, step.ExitCode())
		}

		if err := compare(screen, strings.Join(step.Lines, "\n")); err != nil {
			t.Errorf("%s: %v", step.Place, err)
		}

		if found := localAddress.FindStringSubmatch(screen); found != nil {
			port = found[1]
		}

		screens = append(screens, screen)
	}

	if len(screens) < 10 {
		t.Fatalf("the page has only %d commands", len(screens))
	}

	return strings.Join(screens, "\n")
}

// followTutorial types a tutorial as ann, in a new copy of its files and in a language. It checks that the screen shows
// exactly what the page does and that nothing is left behind, and returns all screens.
func followTutorial(t *testing.T, laptop engineHost, page, language string) string {
	const folder = "/home/ann/notes"
	mustPrint(t, laptop.shell("root", "/", "rm -rf "+folder))
	ann := laptop.addProject(t, saveTutorial(t))

	inTerminal := func(line string) *exec.Cmd {
		return laptop.terminalShell("ann", folder, "export LANGUAGE="+language+"; "+line)
	}
	screens := typeTutorial(t, page, inTerminal, manualtest.CheckOutput)

	left := mustPrint(t, ann("ls -A ~/.local/state/roboconf/sites; docker ps --all --quiet; docker volume ls --quiet"))
	if left != "" {
		t.Errorf("the tutorial leaves behind:\n%s", left)
	}

	return screens
}

// pythonOutput matches what the program of the tutorial prints itself: its log, and its traceback.
var pythonOutput = regexp.MustCompile(`(?m)^web \| .*|(?s:Traceback.*?'yaml')`)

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
