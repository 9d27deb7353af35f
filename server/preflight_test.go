package server

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment/deploymenttest/fixture"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// failingEngine is a provider of the fake platform whose disk a test can fill, and whose registry it can break.
type failingEngine struct {
	platform.Provider
	full, offline *atomic.Bool
}

func (e failingEngine) LacksImage(context.Context, target.Spec) (bool, error) { return false, nil }

func (e failingEngine) FreeSpace(context.Context) (uint64, bool) { return 0, e.full.Load() }

func (e failingEngine) ReadData(context.Context, target.Spec, string) ([]byte, error) {
	return nil, fs.ErrNotExist
}

func (e failingEngine) MissingImages(context.Context, *template.Template) ([]i18n.Text, error) {
	if !e.offline.Load() {
		return nil, nil
	}

	return []i18n.Text{i18n.Raw("pull image other")}, nil
}

func (e failingEngine) PrepareImage(context.Context, target.Spec) error {
	if e.offline.Load() {
		return errors.New("the registry does not answer")
	}

	return nil
}

// onFailingEngine returns a started deployment whose files replace its machine by another one.
func onFailingEngine(t *testing.T) (d *served, full, offline *atomic.Bool) {
	d = prepare(t, onThisHost)
	full = new(atomic.Bool)
	offline = new(atomic.Bool)

	open := d.Options.Platforms[0].Open
	d.Options.Platforms[0].Open = func(p platform.Deployment) platform.Provider {
		return failingEngine{open(p), full, offline}
	}

	d.serve().ok(applyAndWait)
	d.Edit(fixture.Instances, "name: vm;", "name: next;")
	d.Edit("commands/rest.commands", "/vm", "/next")

	return d, full, offline
}

func TestChecksAreRepeatedWhenThePlanIsApplied(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d, full, _ := onFailingEngine(t)
		if err := d.plan().Blocked(); err != nil {
			t.Fatal(err)
		}

		full.Store(true)
		d.refused(http.StatusConflict, api.ErrBlocked.Code, applyAndWait)
		d.unchanged()

		full.Store(false)
		d.ok(applyAndWait)
	})
}

func TestImagesArePulledBeforeTheFirstStop(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d, _, offline := onFailingEngine(t)

		offline.Store(true)
		if a := d.send(applyAndWait); a.failure.Code != api.ErrBlocked.Code {
			t.Errorf("%s, want %s", a, api.ErrBlocked.Code)
		}

		d.unchanged()
	})
}

// duringPush returns an environment whose release 2 is held in a recipe until finish is called. Its files have
// changed again since.
func duringPush(t *testing.T) (d *served, finish func()) {
	d = started(t, ordinary)

	finish = d.Infra.Hold(lifecycle.Deploy, "/vm/second")
	t.Cleanup(finish)

	d.Edit(fixture.Instances, serverInstance, serverInstance+"\ninstance of Server {\nname: second;\n}")
	d.ok(`POST /v1/apply {"detach": true}`, "Roboconf-By: ann")
	pass(time.Second)

	d.Edit(fixture.Instances, serverInstance, serverInstance+"\ninstance of Server {\nname: third;\n}")

	return d, finish
}

// results returns the results of all releases.
func (d *served) results(t *testing.T) string {
	var results []string
	for _, r := range decode[[]api.Release](t, d.ok("GET /v1/releases").lines[0]) {
		results = append(results, string(r.Result))
	}

	return strings.Join(results, " ")
}

func TestSecondPushWaitsForTheFirst(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d, finish := duringPush(t)

		if lines := strings.Join(d.plan().English, "\n"); !strings.Contains(lines,
			"to finish: release 2, which ann deployed") {
			t.Errorf("the plan does not name the other push:\n%s", lines)
		}

		followed := make(chan answer, 1)
		go func() { followed <- d.send("GET /v1/rollout?release=2&started=true") }()

		time.AfterFunc(30*time.Second, finish)
		if first := d.ok(applyAndWait).lines[0]; !strings.Contains(first, "waiting for another deployment") {
			t.Errorf("the response begins with %s", first)
		}

		if a := <-followed; a.failure.Message != "" {
			t.Errorf("the first push ends with %s", a)
		}

		if got := d.results(t); got != "good good good" {
			t.Errorf("the releases are %s", got)
		}
	})
}

func TestPushTakesOverFromOneThatHangs(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d, _ := duringPush(t)

		began := time.Now()
		lines := strings.Join(d.ok(`POST /v1/apply {"detach": true}`).lines, "\n")

		if waited := time.Since(began); waited < 55*time.Second || waited > 65*time.Second {
			t.Errorf("it waited for %s", waited)
		}

		if !strings.Contains(lines, "has made no progress") || !strings.Contains(lines, `"release":3`) {
			t.Error(lines)
		}
	})
}

func TestWaitingPushEndsWithItsClient(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d, finish := duringPush(t)

		d.sendUntil(func(string) bool { return true }, applyAndWait)
		pass(time.Second)
		finish()
		pass(time.Hour)

		if got := d.results(t); got != "good good" {
			t.Errorf("the releases are %s", got)
		}
	})
}

func TestBackDoesNotWaitForAPush(t *testing.T) {
	fixture.Run(t, func(t *testing.T) {
		d, _ := duringPush(t)

		lines := strings.Join(d.ok(`POST /v1/apply {"back": true, "detach": true}`, confirming(ordinary)).lines, "\n")
		if strings.Contains(lines, "another deployment") || !strings.Contains(lines, `"release":3`) {
			t.Error(lines)
		}
	})
}
