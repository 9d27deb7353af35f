//go:build e2e

package projects

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/wait"
)

const oneOffCompose = `services:
  web:
    image: busybox
    command: httpd -f -h /rows
    environment: {GREETING: hi}
    volumes: [rows:/rows]
    stop_signal: SIGKILL
    depends_on: {migrate: {condition: service_completed_successfully}}
  migrate:
    image: busybox
    command: sh -c 'echo migrated >/rows/applied'
    volumes: [rows:/rows]
  db:
    image: busybox
    command: sh -c 'touch /data/PG_VERSION; exec sleep 86400'
    volumes: [data:/data]
    stop_signal: SIGKILL
  tool:
    image: busybox
    profiles: [tools]
    entrypoint: [cat]
    volumes: [rows:/rows]
volumes: {rows: , data: }
`

// oneOff is a one-off command in web that copies its input to its output.
type oneOff struct {
	cmd       *exec.Cmd
	in        io.Writer
	out       *bufio.Reader
	container string
}

func (p *project) startOneOff() oneOff {
	cmd := p.command("roboconf", "run", "web", "sh", "-c", "hostname; exec cat")
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	p.must(errors.Join(inErr, outErr, cmd.Start()))
	p.t.Cleanup(func() { _ = cmd.Process.Kill() }) // It has usually exited.

	o := oneOff{cmd: cmd, in: in, out: bufio.NewReader(out)}
	hostname, err := o.out.ReadString('\n')
	p.must(err)
	o.container = strings.TrimSpace(hostname)

	return o
}

// checkRemoved returns an error if the container of a one-off command still exists.
func (p *project) checkRemoved(o oneOff) error {
	if left := p.run("docker", "ps", "--all", "--quiet", "--filter", "id="+o.container); left != "" {
		return fmt.Errorf("the container %s still exists", o.container)
	}

	return nil
}

func (p *project) expectExit(code int, pattern string, args ...string) {
	p.t.Helper()

	out, got := p.try("roboconf", args...)
	if got != code {
		p.t.Errorf("%s exits with %d, want %d:\n%s", args, got, code, out)
	}

	p.expect(out, pattern)
}

func TestOneOffCommands(t *testing.T) {
	t.Parallel()

	p := newSource(t, "oneoff", map[string]string{"compose.yaml": oneOffCompose})
	p.run("roboconf", "init")
	p.expectExit(2, "roboconf up", "run", "web", "true")
	p.up()

	const script = "echo $GREETING $NAME $(id -un) $PWD $(wget -qO- web/applied); exit 7"
	p.expectExit(7, "^hi you nobody /rows migrated\n$",
		"run", "--rm", "-it", "-u", "nobody", "-w", "/rows", "-e", "NAME=you", "web", "sh", "-c", script)
	p.expectExit(0, "^migrated\n$", "run", "migrate", "cat", "/rows/applied")
	p.expectExit(0, "\nmigrated\n$", "run", "tool", "/rows/applied")
	p.expectExit(2, "second server.*\n.*roboconf exec db", "run", "db")
	p.expectExit(1, "Read-only file system", "run", "db", "touch", "/data/file")

	if status := p.run("roboconf", "status"); strings.Contains(status, "tool") {
		t.Errorf("the service behind a profile has stayed:\n%s", status)
	}

	interrupted := p.startOneOff()
	p.must(interrupted.cmd.Process.Signal(os.Interrupt))
	if err := interrupted.cmd.Wait(); interrupted.cmd.ProcessState.ExitCode() != 130 {
		t.Errorf("after Ctrl-C: %v", err)
	}
	p.must(p.checkRemoved(interrupted))

	killed := p.startOneOff()
	p.must(killed.cmd.Process.Kill())
	_ = killed.cmd.Wait() // It reports the signal.
	wait.Until(t, "the removal after a killed client", func() error { return p.checkRemoved(killed) })

	p.checkOneOffOutlastsADeployment()
}

func (p *project) checkOneOffOutlastsADeployment() {
	o := p.startOneOff()

	p.replace("roboconf/graph/Web/recipe.properties", "GREETING = hi", "GREETING = hello")
	p.up()
	p.run("roboconf", "drift")
	p.expect(p.run("roboconf", "run", "web", "sh", "-c", "echo $GREETING"), "^hello\n$")

	_, err := fmt.Fprintln(o.in, "alive")
	p.must(err)

	if line, err := o.out.ReadString('\n'); line != "alive\n" {
		p.t.Errorf("after the deployment, it answers %q, %v", line, err)
	}

	p.run("roboconf", "down", "--volumes")
	p.must(p.checkRemoved(o))

	if err := o.cmd.Wait(); err == nil {
		p.t.Error("a command that down has removed reports success")
	}
}
