package managerd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/store"
)

// TestTheManagerDiesAtEveryStep ends the manager at each step that it saves, just before and just after the step is
// on disk, while machines are created, software is started, and everything is undeployed. The next manager finishes
// the work: no machine is forgotten or created twice, and no recipe runs twice (LC-113).
func TestTheManagerDiesAtEveryStep(t *testing.T) {
	t.Parallel()

	for _, after := range []bool{false, true} {
		for n := 0; ; n++ {
			if n > 200 {
				t.Fatal("a small application takes more than 200 steps")
			}

			if died := dieAt(t, n, after); !died {
				t.Logf("after=%v: %d deaths", after, n)
				break
			}
		}
	}
}

// dieAt runs the operations of one story and ends the manager at its n-th step. It returns false if the story has
// fewer steps.
func dieAt(t *testing.T, n int, after bool) (died bool) {
	t.Helper()

	ok := t.Run(fmt.Sprintf("%d,%v", n, after), func(t *testing.T) {
		w := newWorld(t, nil)
		w.machines.heartbeat = 2 * time.Second // the next manager may need one, and the default is a minute
		w.close(t)
		w.story(t)
		w.dying(t, n, after)

		if err := w.play(t.Context()); err != nil {
			died = errors.Is(err, errDead)
			if !died {
				t.Fatal(err)
			}

			if err := w.Close(context.Background()); !errors.Is(err, errDead) {
				t.Error(err)
			}

			w.open(t)

			if err := w.play(t.Context()); err != nil {
				a, _ := w.App("hello")
				for _, s := range a.Statuses {
					t.Log(s.Path, s.State, s.MachineID, s.Failure)
				}
				t.Fatal(err, w.machines.ran())
			}
		}

		if left, _ := w.machines.List(t.Context(), nil, ""); len(left) != 0 || w.machines.born != 1 {
			t.Errorf("machines left: %v; made: %d, want 1", left, w.machines.born)
		}

		seen := map[string]int{}
		for _, r := range w.machines.ran() {
			seen[r]++
			if seen[r] > 1 {
				t.Errorf("%s ran %d times: %v", r, seen[r], w.machines.ran())
			}
		}

		if seen["start /vm/server"] != 1 {
			t.Errorf("ran %v", w.machines.ran())
		}
	})

	if !ok {
		t.FailNow()
	}

	return died
}

// story prepares the application of the test.
func (w *world) story(t *testing.T) {
	t.Helper()
	w.open(t)
	w.sample(t, "hello")
	w.close(t)
}

// play deploys, starts, undeploys and deletes the application. Operations that an earlier process ran are not
// repeated.
func (w *world) play(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, wait.Limit)
	defer cancel()

	for {
		var err error
		switch a, there := w.App("hello"); {
		case !there:
			return w.over0()
		case w.asked(manager.DeployAndStart{}) && w.asked(manager.UndeployAll{}):
			if err = w.Wait(ctx, "hello", func(a App) bool { return nothing(a) || a.Name == "" }); err == nil {
				a, _ = w.App("hello")
				if a.Name != "" {
					err = w.Delete(ctx, "hello")
				}
			}
		case w.asked(manager.DeployAndStart{}):
			if err = w.Wait(ctx, "hello", func(a App) bool { return a.All(lifecycle.DeployedStarted) }); err == nil {
				_, err = w.Do(ctx, "hello", manager.UndeployAll{})
			}
		default:
			_, err = w.Do(ctx, "hello", manager.DeployAndStart{})
		}

		if err != nil {
			return err
		}
	}
}

// over0 returns the error of a manager that ended, or nil if it still runs.
func (w *world) over0() error {
	select {
	case <-w.ended:
		return w.stoppedError()
	default:
		return nil
	}
}

// asked reports whether an operation is in the history.
func (w *world) asked(op manager.Op) bool {
	list, err := w.History(store.Query{Kind: "operation", Limit: 1000})
	if err != nil {
		return false
	}

	for _, r := range list {
		if r.Text.String() == operationWords(op) {
			return true
		}
	}

	return false
}

func TestASecondManagerIsRefused(t *testing.T) { // MG-3
	w := newWorld(t, nil)
	_, err := Open(t.Context(), w.config)
	if err == nil || !strings.Contains(err.Error(), fmt.Sprint(os.Getpid())) {
		t.Errorf("opened twice: %v", err)
	}
}

func TestARestartChangesNothing(t *testing.T) { // MG-2, LC-111, LC-112
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		w.sample(t, "lamp")
		w.do(t, "lamp", manager.DeployAndStart{})
		w.reach(t, "lamp", "everything started", allStarted)
		synctest.Wait() // the balancer may have started before it knew its second server

		before := len(w.machines.ran())
		born := w.machines.born

		for range 3 {
			w.close(t)
			w.open(t)
			w.reach(t, "lamp", "everything started again", allStarted)
			synctest.Wait()
		}

		if runs := w.machines.ran(); len(runs) != before || w.machines.born != born {
			t.Errorf("a restart ran %v, made %d machines", runs[before:], w.machines.born-born)
		}

		if n := len(w.Templates()); n != 1 {
			t.Errorf("%d templates", n)
		}
	})
}

func operationWords(op manager.Op) string {
	text, _ := describeOperation(op)
	return text.String()
}
