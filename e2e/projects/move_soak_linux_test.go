//go:build e2e && soak

package projects

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/workflow/move"
)

// stepsBeforeHandover are the steps after which a move can still be undone.
var stepsBeforeHandover = []move.Step{
	move.Check, move.Switch, move.Announce, move.Prepare, move.Rehearse, move.Stop, move.Copy, move.Admit, move.Start,
}

var allMoveSteps = slices.Concat(stepsBeforeHandover, []move.Step{move.HandOver, move.TakeOver, move.Open, move.Finish})

// killAt runs a move, and kills it some time after it has announced one of some steps. It returns that step, or "" if
// the move has succeeded without any of them.
func (b *bed) killAt(steps []move.Step, delay time.Duration, args ...string) (killedAt move.Step) {
	b.t.Helper()

	cmd := b.command("roboconf", args...)
	stderr, err := cmd.StderrPipe()
	b.must(err)
	b.must(cmd.Start())

	var output strings.Builder
	for lines := bufio.NewScanner(stderr); killedAt == "" && lines.Scan(); {
		output.WriteString(lines.Text() + "\n")

		at := slices.IndexFunc(steps, func(s move.Step) bool { return s.Title().String() == lines.Text() })
		if at >= 0 {
			killedAt = steps[at]
			defer time.AfterFunc(delay, func() { _ = cmd.Process.Kill() }).Stop() // It may have ended by itself.
		}
	}

	if err := cmd.Wait(); err != nil && cmd.ProcessState.Exited() {
		b.t.Fatalf("the move fails: %v\n%s", err, output.String())
	}

	return killedAt
}

func (b *bed) isMoving() bool { return strings.Contains(b.read(prodFile), "moving-from") }

func (b *bed) isMoved() bool { return strings.Contains(b.read(prodFile), "moved =") && !b.isMoving() }

func (b *bed) startWriters() *moveWriters {
	return startMoveWriters(b.t, b.visitorAt(b.server+":443"), b.visitorAt(b.spare+":443"))
}

// rebootServer boots the old server, and waits for its manager and its agents.
func (b *bed) rebootServer() {
	b.hosts.PowerOff(b.t, b.server)
	b.hosts.Boot(b.t, b.server)

	wait.True(b.t, "the stopped services", func() bool {
		out, _ := b.try("roboconf", "status", "-e", "prod-old", "--json")
		return strings.Contains(out, `"running":true`) && !strings.Contains(out, `"unknown":true`)
	})
}

// newBedWithSettings returns the result of newBedForMove, committed, with the settings that expectSettingsMoved expects.
func newBedWithSettings(t *testing.T) *bed {
	b := newBedForMove(t)
	b.run("roboconf", "backup", "now", prod)
	b.run("roboconf", "token", "add", "ci", "--role=author", prod)
	b.commit("before the move")

	return b
}

// Clients write to both servers while a move is undone at each step, and then made.
func TestUndoneMoveLosesNoWrite(t *testing.T) {
	t.Parallel()

	b := newBedWithSettings(t)
	writers := b.startWriters()
	b.undoAtEachStep(writers)

	b.run("roboconf", b.moveToSpare()...)
	writers.expectAllMoved()
	b.expectSettingsMoved()
}

// Clients write to both servers while a move is killed and continued at each step.
func TestMoveLosesNoWrite(t *testing.T) {
	t.Parallel()

	b := newBedWithSettings(t)
	stale := newEmptyProject(t, "clone")
	stale.run("git", "clone", "--quiet", b.dir, ".")
	b.equip(stale)

	b.setTitle("Undeployed")
	b.refused("differ from what runs in prod", b.moveToSpare()...)
	b.run("git", "checkout", ".")

	writers := b.startWriters()
	b.killAtEachStep()
	writers.expectAllMoved() // The DNS record has not changed, so this needs the certificate of the old server.

	b.expect(b.run("roboconf", "run", prod, "web", "cat", "uploads/late"), "written late")
	b.expectSettingsMoved()
	b.rebootServer()
	b.expectOldPlaceClosed(stale)
	b.removeOldPlace()
}

// killAtEachStep kills one move at the beginning of each step, and in the middle of the long ones. The old server also
// reboots while it is stopped.
func (b *bed) killAtEachStep() {
	long := []move.Step{move.Rehearse, move.Stop, move.Copy, move.Start}

	for left := slices.Clone(allMoveSteps); !b.isMoved(); {
		step := b.killAt(left, 0, b.moveToSpare()...)
		b.t.Logf("killed at %q", step)
		left = slices.DeleteFunc(left, func(s move.Step) bool { return s == step })

		if slices.Contains(long, step) {
			b.t.Logf("killed during %q", b.killAt([]move.Step{step}, 2*time.Second, b.moveToSpare()...))
		}

		if step == move.Rehearse {
			b.writeWhileTheMoveWaits()
		}

		if step == move.Copy {
			b.refused("the move of prod is not finished", "deploy", "prod", "--yes")
			b.rebootServer()
		}
	}
}

// writeWhileTheMoveWaits opens a session at the old place. It writes a file once the move has announced that it waits.
func (b *bed) writeWhileTheMoveWaits() {
	session := b.command("roboconf", "run", "--at=prod-old", "web", "sh", "-c", "echo open; cat >uploads/late")
	input, err := session.StdinPipe()
	b.must(err)
	b.startUntil(session, "open")

	mover := b.command("roboconf", b.moveToSpare()...)
	b.startUntil(mover, "waiting for the open sessions")
	b.must(mover.Process.Kill())
	_ = mover.Wait() // It was killed.

	_, err = io.WriteString(input, "written late")
	b.must(errors.Join(err, input.Close(), session.Wait()))
}

// startUntil starts a command, and returns when it has printed a line with a text.
func (b *bed) startUntil(cmd *exec.Cmd, text string) {
	b.t.Helper()

	output, err := cmd.StdoutPipe()
	b.must(err)
	cmd.Stderr = cmd.Stdout
	b.must(cmd.Start())

	var seen strings.Builder
	for lines := bufio.NewScanner(output); lines.Scan(); seen.WriteString(lines.Text() + "\n") {
		if strings.Contains(lines.Text(), text) {
			return
		}
	}

	b.t.Fatalf("%q has ended without %q:\n%s", cmd.Args, text, &seen)
}

func (b *bed) expectSettingsMoved() {
	b.expect(b.run("roboconf", "run", prod, "web", "printenv", "API_KEY"), "hunter2")
	b.expect(b.run("roboconf", "token", "list", prod), `(?m)^ci `)
	b.run("roboconf", "backup", "now", prod)

	if backups := b.run("roboconf", "backup", "list", prod); strings.Contains(backups, "reset to empty") {
		b.t.Errorf("the series of the backups has changed:\n%s", backups)
	}
}

// removeOldPlace destroys the old place, and deploys a change to the new one.
func (b *bed) removeOldPlace() {
	b.refused("not the name of the environment, prod-old", "destroy", "-e", "prod-old", "--confirm=prod")
	b.run("roboconf", "destroy", "-e", "prod-old", "--volumes", "--confirm=prod-old")
	b.run("roboconf", "env", "remove", "prod-old")

	if left := b.on(b.server, "find /home -path '*application-secrets*' -name API_KEY"); left != "" {
		b.t.Errorf("the old server still has a secret: %s", left)
	}

	b.setTitle("Moved")
	b.push()
	b.server = b.spare
	b.expect(b.curl("notes.test"), "^Moved: ")
}

// expectOldPlaceClosed checks that a clone from before the move can make nothing run on the old server.
func (b *bed) expectOldPlaceClosed(stale *project) {
	for _, args := range [][]string{
		{"deploy", "prod", "--yes"},
		{"start", prod, "web"},
		{"run", prod, "web", "true"},
		{"maintenance", "off", prod},
		{"backup", "now", prod},
	} {
		if out, code := stale.try("roboconf", args...); code == 0 || !strings.Contains(out, "moved to admin@"+b.spare) {
			b.t.Errorf("%q ends with %d:\n%s", args, code, out)
		}
	}

	status, page := fetchPage(b.t.Context(), b.visitorAt(b.server+":443"), http.MethodGet, "/")
	if status != http.StatusServiceUnavailable {
		b.t.Errorf("the old server answers %d: %s", status, page)
	}

	b.on(b.server, `test -z "$(pgrep postgres; pgrep gunicorn)"`)
}

// keepLayers gives all images of a server another name, so that the next move need not send their layers again.
const keepLayers = `for image in $(docker images -q 2>/dev/null); do docker tag $image kept:$image; done`

// undoAtEachStep kills a move at each step before the handover, and undoes it.
func (b *bed) undoAtEachStep(writers *moveWriters) {
	// A step has its effect when the next one is announced.
	for _, step := range stepsBeforeHandover[slices.Index(stepsBeforeHandover, move.Announce):] {
		delay := time.Duration(0)
		if step == move.Start || step == move.Stop {
			delay = 2 * time.Second
		}

		if b.killAt([]move.Step{step}, delay, b.moveToSpare()...) != step {
			b.t.Fatalf("the move has no step %q", step)
		}

		b.on(b.spare, keepLayers)
		b.expect(b.run("roboconf", "env", "move", "prod", "--undo"), "The move is undone")
		writers.awaitWrite(oldPlace)
		b.t.Logf("undone at %q", step)

		if changes := b.run("git", "status", "--porcelain"); changes != "" {
			b.t.Fatalf("undone at %q, the project has changed:\n%s", step, changes)
		}

		const leftovers = `if command -v docker >/dev/null; then docker ps -aq; docker volume ls -q; fi
find /home/admin/.local -type f ! -name '*lock' ! -name '*.key' 2>/dev/null || true`
		if left := b.on(b.spare, leftovers); left != "" {
			b.t.Errorf("undone at %q, the new server still has:\n%s", step, left)
		}
	}

	b.push() // The old place accepts deployments again.
}
