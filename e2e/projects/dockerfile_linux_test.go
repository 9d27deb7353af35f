//go:build e2e

package projects

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// upScratch starts a Go program on an empty image.
func upScratch(t *testing.T) *project {
	p := newProject(t, "scratch")
	server, err := os.ReadFile(e2e.Program(t, "project-server"))
	p.must(err)
	p.must(os.WriteFile(filepath.Join(p.dir, "server"), server, 0o755))
	p.run("roboconf", "init")

	recipes, _ := filepath.Glob(filepath.Join(p.dir, "roboconf/graph/*/recipe.properties"))
	recipe, _ := filepath.Rel(p.dir, recipes[0])
	p.expect(p.read(recipe), "ports = 8080-8179:8080")
	p.write(recipe, strings.Replace(p.read(recipe), "8080-8179:8080", fmt.Sprintf("%d:8080", p.port), 1))
	p.run("roboconf", "check", "--strict")
	p.expect(p.up(), fmt.Sprintf("http://127.0.0.1:%d", p.port))

	return p
}

const started = " as 65532:65532 in /srv with serve, hello:"

func TestGoOnScratch(t *testing.T) {
	t.Parallel()
	p := upScratch(t)
	p.expect(p.get("/"), "^one"+started+" start$")
	wait.Until(t, "both lines are in the log", func() error {
		if log := p.run("roboconf", "logs"); !strings.Contains(log, "first line") ||
			!strings.Contains(log, "second line") {
			return fmt.Errorf("it has\n%s", log)
		}
		return nil
	})

	id := p.container("web")
	own := p.agentProcesses(id)
	if kib := residentKiB(p, own); kib > 16<<10 {
		t.Errorf("the agent and process 1 take %d KiB", kib)
	}
	p.must(syscall.Kill(own[1], syscall.SIGKILL))
	wait.True(t, "another agent runs", func() bool {
		now := p.agentProcesses(id)
		return len(now) == 2 && now[1] != own[1]
	})
	p.write("roboconf/graph/main.graph", p.read("roboconf/graph/main.graph")+"# a comment\n")
	p.expect(p.up(), "up to date")
	refusal, _ := p.try("roboconf", "exec", "web")
	p.expect(refusal, "its image has no shell")
	p.expect(p.getForwarded("web"), "^one")
	p.expect(p.get("/"), "^one"+started+" start$")

	p.write("version", "two\n")
	p.expect(p.up(), "replace /web: its image changed")
	p.expect(p.get("/"), "^two"+started+" start stop start$")

	p.must(os.Remove(filepath.Join(p.dir, "Dockerfile"))) // so nothing can be built
	p.run("roboconf", "back", "--yes")
	p.expect(p.get("/"), "^one"+started+" start stop start stop start$")
}

// agentProcesses returns the ids of process 1 and of the agent of a container, as this host sees them.
func (p *project) agentProcesses(container string) (pids []int) {
	for line := range strings.Lines(p.run("docker", "top", container, "-o", "pid,args", "--sort=start_time")) {
		if pid, err := strconv.Atoi(strings.Fields(line)[0]); err == nil && strings.Contains(line, "/.roboconf/") {
			pids = append(pids, pid)
		}
	}
	return pids
}

// residentKiB returns the memory of processes that is not the cache of a file. All containers share the program.
func residentKiB(p *project, pids []int) (sum int) {
	for _, pid := range pids {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		p.must(err)
		_, rest, _ := strings.Cut(string(status), "RssAnon:")
		kib, err := strconv.Atoi(strings.Fields(rest)[0])
		p.must(err)
		sum += kib
	}

	p.t.Logf("%d processes take %d KiB", len(pids), sum)
	return sum
}

func TestFailuresLeaveWhatRan(t *testing.T) {
	t.Parallel()
	testenv.NoRetry(t)
	p := upScratch(t)
	dockerfile := p.read("Dockerfile")
	id := p.container("web")
	fails := func(patterns ...string) {
		t.Helper()
		out, code := p.try("roboconf", "up", "--until", "started")
		p.expect(out, patterns...)
		if code == 0 {
			t.Errorf("up succeeds:\n%s", out)
		}
		p.expect(p.get("/"), "^one"+started)
	}
	p.write("Dockerfile", strings.Replace(dockerfile, "RUN ", "RUN echo no such $((6 * 7)) && false && ", 1))
	fails("no such 42", "Dockerfile:2")
	p.write("Dockerfile", strings.Replace(dockerfile, "FROM busybox", "FROM 127.0.0.1:1/missing", 1))
	fails("127.0.0.1:1/missing", "Dockerfile:1")

	p.write("Dockerfile", strings.Replace(dockerfile, "RUN ", "RUN sleep 600 && ", 1))
	p.expect(p.interruptAt("sleep 600"), "interrupted")
	if p.container("web") != id {
		t.Error("the container is another one")
	}

	p.write("Dockerfile", dockerfile)
	p.write("version", "broken\n")
	fails("exited with code 1", "this version cannot start")
	p.expect(p.interruptAt("the new files were not released"), "2 of 2 started\n.*http://")
}

// The manager starts beside the build, and would end after 10 s without work.
func TestSlowFirstBuild(t *testing.T) {
	t.Parallel()
	p := newProject(t, "scratch")
	p.write("Dockerfile", "FROM busybox\nRUN sleep 13 # "+p.dir+"\nCMD httpd -f -p $PORT -h /etc\n")
	p.run("roboconf", "init", "--port", fmt.Sprint(p.port))
	p.up()
	p.expect(p.get("/hostname"), "web")
}

func TestBusyPortStopsNothing(t *testing.T) {
	t.Parallel()

	p := upScratch(t)
	const recipe = "roboconf/graph/Web/recipe.properties"
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	p.must(err)

	port := busy.Addr().(*net.TCPAddr).Port
	p.replace(recipe, `ports = [\d-]+:`, fmt.Sprintf("ports = %d:", port))

	out, code := p.try("roboconf", "up", "--until", "started")
	p.must(busy.Close())
	p.expect(out, "is in use", "recipe.properties")
	if code == 0 {
		t.Errorf("up succeeds:\n%s", out)
	}

	p.expect(p.get("/"), " start$")
	p.expect(p.up(), fmt.Sprintf("http://127.0.0.1:%d", port))
}

// interruptAt runs up, and presses Ctrl-C when it has printed a text. It must fail.
func (p *project) interruptAt(text string) (out string) {
	p.t.Helper()

	cmd := p.command("roboconf", "up")
	pipe, err := cmd.StdoutPipe()
	p.must(err)
	cmd.Stderr = cmd.Stdout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p.must(cmd.Start())

	pressed := false
	for lines := bufio.NewScanner(pipe); lines.Scan(); {
		out += lines.Text() + "\n"
		if strings.Contains(out, text) && !pressed {
			p.must(syscall.Kill(-cmd.Process.Pid, syscall.SIGINT))
			pressed = true
		}
	}

	if cmd.Wait() == nil {
		p.t.Errorf("up succeeds:\n%s", out)
	}

	return out
}

// A machine of recipes is replaced too. Its target is that of the component that its own extends.
func TestReplacedMachineKeepsItsData(t *testing.T) {
	t.Parallel()
	testenv.NoRetry(t)
	p := newProject(t, "recipes")
	const target = "graph/VM/target.properties"
	tag := filepath.Base(p.dir)
	p.run("docker", "build", "--build-arg=VERSION=a", "--tag", tag, ".")
	p.write(target, p.read(target)+"docker.image = "+tag+"\n")
	p.up()

	p.write(target, p.read(target)+fmt.Sprintf("machine.ports = %d:8000\n", p.port))
	p.expect(p.up(), "replace /web: its ports changed", "keeps only its volumes")
	p.expect(p.get("/page"), "^aaaa$")

	p.run("docker", "build", "--build-arg=VERSION=b", "--tag", tag, ".")
	p.expect(p.up(), "replace /web: its image changed")
	p.expect(p.get("/page"), "^aabaab$")
	p.expect(p.up(), "up to date")
}
