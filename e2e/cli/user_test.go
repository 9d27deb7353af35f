//go:build e2e

// Package cli tests the program roboconf as users run it: with scripts, in a terminal, on hosts and in a cloud.
package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/e2e"
	"github.com/roboconf/workbench/internal/testing/clitest"
	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/api/feed/feedtest"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// exitProblems is the exit code of a command that ran and found problems.
const exitProblems = 1

// user runs the program with a state folder of its own. What is deployed at the end of the test is removed.
type user struct {
	program string
	root    string   // of the deployments
	env     []string // in addition to that of the test
}

func newUser(t testing.TB) *user {
	t.Helper()

	state := t.TempDir()
	u := &user{
		program: e2e.Program(t, "roboconf"),
		root:    filepath.Join(state, "roboconf", "sites"),
		env:     []string{"XDG_STATE_HOME=" + state, clitest.Events},
	}

	t.Cleanup(func() { clitest.Sweep(t, u.root, state) })

	return u
}

// commandLimit is how long a command may take. A push has several waits in a row.
const commandLimit = 3 * wait.Limit

// command returns a command that is killed after its limit.
func (u *user) command(t testing.TB, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(t.Context(), commandLimit)
	t.Cleanup(cancel)
	return u.commandIn(ctx, args...)
}

func (u *user) commandIn(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, u.program, args...)
	cmd.Env = slices.Concat(os.Environ(), []string{"LC_ALL=C.UTF-8"}, u.env)
	cmd.WaitDelay = wait.Limit // a child may keep its output open
	return cmd
}

// try runs a command, which may fail, and returns what it printed.
func (u *user) try(t testing.TB, args ...string) (string, error) {
	said, err := u.command(t, args...).CombinedOutput()
	return string(said), err
}

// roboconf runs a command, which must succeed and print something.
func (u *user) roboconf(t testing.TB, want string, args ...string) string {
	t.Helper()
	return succeeds(t, want, u.command(t, args...))
}

// roboconfIn is roboconf in another working folder.
func (u *user) roboconfIn(t testing.TB, dir, want string, args ...string) string {
	t.Helper()
	cmd := u.command(t, args...)
	cmd.Dir = dir
	return succeeds(t, want, cmd)
}

func succeeds(t testing.TB, want string, cmd *exec.Cmd) string {
	t.Helper()

	began := time.Now()
	said, err := cmd.CombinedOutput()

	if _, isTest := t.(*testing.T); isTest { // a benchmark always prints its log
		t.Logf("roboconf %s: %s", cmd.Args[1], time.Since(began).Round(time.Millisecond))
	}

	if err != nil || !strings.Contains(string(said), want) {
		t.Fatalf("roboconf %s: %v, want %q:\n%s", strings.Join(cmd.Args[1:], " "), err, want, said)
	}

	return string(said)
}

// finds runs a command, which must report problems.
func (u *user) finds(t testing.TB, want string, args ...string) {
	t.Helper()
	if said, err := u.try(t, args...); exitCode(err) != exitProblems || !strings.Contains(said, want) {
		t.Fatalf("roboconf %s: %v, want %q:\n%s", strings.Join(args, " "), err, want, said)
	}
}

// exitCode returns the exit code for the result of a command; -1 if it has none.
func exitCode(err error) int {
	if err == nil {
		return 0
	}

	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return exit.ExitCode()
	}

	return -1
}

// process is a command in the background. Each line that it prints is an event, and the last event is exited.
type process struct {
	clitest.Lines
	cmd *exec.Cmd
	err error // set before exited
}

const exited = "(the command has exited)"

// start starts a command, which is killed at the end of the test.
func (u *user) start(t testing.TB, args ...string) *process {
	t.Helper()
	return startCommand(t, u.commandIn(t.Context(), args...))
}

func startCommand(t testing.TB, cmd *exec.Cmd) *process {
	t.Helper()

	p := &process{cmd: cmd}
	p.cmd.Stdout = &p.Lines
	p.cmd.Stderr = &p.Lines

	p.Unexpected = func(line string) error {
		if strings.Contains(line, "no more progress") { // up goes on running after that
			return errors.New(line)
		}
		return nil
	}

	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}

	var running sync.WaitGroup
	running.Go(func() {
		p.err = p.cmd.Wait()
		p.Add(exited)
		p.End(fmt.Errorf("roboconf %s has ended: %s", cmd.Args[1], p.cmd.ProcessState))
	})

	t.Cleanup(running.Wait)

	return p
}

func (p *process) kill() { _ = p.cmd.Process.Kill() } // it may have ended

// result waits until the command has ended, and returns what it printed.
func (p *process) result(t testing.TB) (string, error) {
	t.Helper()
	p.Unexpected = nil // the caller judges
	p.Containing(t, 0, exited)
	return strings.Join(p.Since(0), "\n"), p.err
}

// managed returns a deployment that must have a manager.
func (u *user) managed(t testing.TB, reference string) (deployment.Handle, api.Status) {
	t.Helper()

	f, st, err := clitest.Host(u.root).FindManager(clitest.Context(t), "", reference)
	managed := err == nil
	if !managed {
		t.Fatalf("%s has no manager", reference)
	}

	return f, st
}

// killManagerOf kills the manager of a deployment of this host.
func (u *user) killManagerOf(t testing.TB, reference string) {
	t.Helper()
	_, st := u.managed(t, reference)
	if err := syscall.Kill(st.Pid, syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
}

// follow records the events of a deployment after a revision, until its manager ends.
func follow(t testing.TB, f deployment.Handle, revision uint64) *feedtest.Log {
	return feedtest.Record(t, func(ctx context.Context, take func(feed.Event) error) error {
		return f.Manager().Events(ctx, api.EventQuery{Since: revision, Each: true}, take)
	})
}

// reaches returns a condition for the event in which an instance gets a state.
func reaches(path string, state lifecycle.State) func(feedtest.Event) bool {
	return func(e feedtest.Event) bool { return e.Path == path && e.From != state && e.To == state }
}

// nothingLeft checks that the engine has nothing with the label of a deployment, and that its files are gone.
func (u *user) nothingLeft(t testing.TB, domain string) {
	t.Helper()

	engine, err := docker.Connect(t.Context(), docker.HostDiscovery(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer engine.Close()

	if left, err := engine.ListLeftovers(t.Context(), domain); err != nil || len(left) > 0 {
		t.Errorf("the engine still has %q, %v", left, err)
	}

	if left, err := os.ReadDir(u.root); err != nil || len(left) > 0 {
		t.Errorf("files are left: %v, %v", left, err)
	}
}

// copyPrograms copies programs of the build to a folder. Another process writes them, because a file cannot be run
// while a child that some other test has just forked has it open for writing.
func copyPrograms(t testing.TB, dir string, names ...string) {
	t.Helper()
	for _, name := range names {
		if said, err := exec.Command("cp", e2e.Program(t, name), dir).CombinedOutput(); err != nil {
			t.Fatalf("copy %s: %v\n%s", name, err, said)
		}
	}
}

// lampOnAnyPort returns a copy of the sample lamp whose port on this host the engine chooses, because another program
// may have that of the sample.
func lampOnAnyPort(t testing.TB) string {
	t.Helper()

	dir := deploymenttest.Sample(t, "lamp")
	file := filepath.Join(dir, "instances", "main.instances")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	clitest.Write(t, file, strings.Replace(string(text), " 8080-8179:80;", " 0:80;", 1))
	return dir
}
