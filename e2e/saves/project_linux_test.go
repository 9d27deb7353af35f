//go:build e2e

package saves

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/sys/freeport"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/testenv"
	"github.com/roboconf/workbench/internal/testing/wait"
)

// project is a git repository, with a user who has a state of their own.
type project struct {
	t              testing.TB
	top, dir, name string
	port           int
}

func newProject(t testing.TB) project {
	e2e.Docker.Require(t)
	e2e.StandIns.Require(t)
	e2e.Git.Require(t)

	p := project{t: t}
	top, err := os.MkdirTemp("", "saves") // the path of a socket is short
	p.must(err)

	listener, err := freeport.Listen("127.0.0.1")
	p.must(err)
	p.top, p.name, p.port = top, filepath.Base(top), listener.Addr().(*net.TCPAddr).Port
	p.dir = filepath.Join(top, p.name)
	p.must(listener.Close())
	p.must(os.Mkdir(p.dir, 0o755))
	p.run("git", "init", "--quiet", "--initial-branch=main")

	t.Cleanup(func() {
		_ = p.command("roboconf", "down", "--volumes").Run() // there may be no lab

		for _, tag := range p.images() {
			_ = p.command("docker", "rmi", tag).Run() // another test may use the same image
		}

		testenv.KeepLogs(t, top)
		p.must(os.RemoveAll(top))
	})

	return p
}

func (p project) must(err error) {
	p.t.Helper()
	if err != nil {
		p.t.Fatal(err)
	}
}

func (p project) path(name string) string { return filepath.Join(p.dir, name) }

func (p project) write(name, text string) {
	p.t.Helper()
	p.must(os.MkdirAll(filepath.Dir(p.path(name)), 0o755))
	p.must(os.WriteFile(p.path(name), []byte(text), 0o644))
}

func (p project) read(name string) string {
	p.t.Helper()
	text, err := os.ReadFile(p.path(name))
	p.must(err)
	return string(text)
}

// replace replaces what matches a pattern in a file. There must be a match.
func (p project) replace(name, pattern, with string) {
	p.t.Helper()

	text := p.read(name)
	re := regexp.MustCompile(pattern)
	if !re.MatchString(text) {
		p.t.Fatalf("no match for %q in:\n%s", pattern, text)
	}

	p.write(name, re.ReplaceAllString(text, with))
}

func (p project) command(program string, args ...string) *exec.Cmd {
	if program == "roboconf" {
		program = e2e.Program(p.t, program)
	}

	cmd := exec.Command(program, args...)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+p.top+"/state", "XDG_CONFIG_HOME="+p.top+"/config",
		"XDG_DATA_HOME="+p.top+"/data", "XDG_CACHE_HOME="+p.top+"/cache", "LC_ALL=C", "COMPOSE_BAKE=false",
		clitest.Events)

	return cmd
}

// run runs a command that must succeed.
func (p project) run(program string, args ...string) string {
	p.t.Helper()
	out, err := p.command(program, args...).CombinedOutput()
	if err != nil {
		p.t.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
	return string(out)
}

func (p project) commit() {
	p.run("git", "add", "--all")
	p.run("git", "-c", "user.name=Ann", "-c", "user.email=ann@example.com", "-c", "gc.auto=0",
		"commit", "--quiet", "--no-gpg-sign", "--allow-empty", "-m", "save")
}

// generate runs init, sets the number of web processes, and commits.
func (p project) generate(copies int, flags ...string) {
	const instances = "roboconf/instances/main.instances"
	p.run("roboconf", append([]string{"init"}, flags...)...)
	p.publish(instances)
	if copies > 1 {
		p.replace(instances, `instance of WebMachine \{\n`, fmt.Sprintf("${0}\tcount: %d;\n", copies))
	}

	p.commit()
}

// publish gives the balancer the port of the project.
func (p project) publish(instances string) {
	p.replace(instances, `ports: \S+:80;`, fmt.Sprintf("ports: %d:80;", p.port))
}

func (p project) images() (tags []string) {
	for tag := range strings.FieldsSeq(p.run("docker", "images", "--format={{.Repository}}:{{.Tag}}")) {
		if strings.Contains(tag, p.name) {
			tags = append(tags, tag)
		}
	}
	return tags
}

// containers returns the ids of the machines whose names have a prefix.
func (p project) containers(prefix string) []string {
	return strings.Fields(p.run("docker", "ps", "--quiet", "--filter", "name=^"+p.name+"-"+prefix))
}

// background is a command that runs until the end of the test, which interrupts it as Ctrl-C does.
type background struct {
	t     testing.TB
	pid   int
	lines wait.Log[string]
}

func (p project) start(cmd *exec.Cmd) *background {
	out, err := cmd.StdoutPipe()
	p.must(err)
	cmd.Stderr = cmd.Stdout
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	p.must(cmd.Start())

	b := &background{t: p.t, pid: cmd.Process.Pid}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for lines := bufio.NewScanner(out); lines.Scan(); {
			b.lines.Add(lines.Text())
		}
		b.lines.End(fmt.Errorf("%s has ended", cmd))
	}()

	p.t.Cleanup(func() {
		if p.t.Failed() || testing.Verbose() {
			p.t.Logf("%s:\n%s", cmd, strings.Join(b.lines.Since(0), "\n"))
		}

		_ = syscall.Kill(-b.pid, syscall.SIGINT) // it may have ended
		<-ended
		_ = cmd.Wait() // it was interrupted
	})

	return b
}

// await waits for a line that matches a pattern.
func (b *background) await(from wait.Revision, pattern string) {
	b.t.Helper()
	b.lines.For(b.t, from, "a line with "+pattern, regexp.MustCompile(pattern).MatchString)
}

// after makes a change, and waits for a later line that matches a pattern.
func (b *background) after(change func(), pattern string) {
	b.t.Helper()
	from := b.lines.Revision()
	change()
	b.await(from, pattern)
}

func (p project) watch() *background {
	cmd := p.command("roboconf", "up", "--watch")
	if _, ok := p.t.(*testing.T); ok {
		cmd.Env = append(cmd.Env, "GOGC=25") // its size must show what it keeps, not its garbage
	}

	b := p.start(cmd)
	b.await(0, "watching for changes")
	return b
}
