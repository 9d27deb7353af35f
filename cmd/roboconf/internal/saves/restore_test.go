package saves_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/saves"
	"github.com/roboconf/workbench/runtime/patch"
)

// slowLab has programs that need a minute to start.
type slowLab struct{ *lab }

func (l slowLab) Open(_ context.Context, id string) (saves.Container, error) {
	return slowContainer{&container{l: l.lab, id: id}}, nil
}

type slowContainer struct{ *container }

func (slowContainer) Settled(context.Context, ...string) (patch.Outcome, error) {
	time.Sleep(time.Minute)
	return patch.Outcome{State: patch.Serving}, nil
}

func TestRestoreWaitsForASlowStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &lab{T: t, files: map[string]map[string]string{"web": {"/app.js": "saved"}}}
		begun := time.Now()
		l.machines = []saves.Machine{{Container: "web", Instances: []saves.Instance{{Path: "/m/web"}}}}
		if err := saves.Restore(t.Context(), slowLab{l}, []string{"web"}); err != nil ||
			time.Since(begun) < time.Minute {
			t.Errorf("it ends after %s with %v", time.Since(begun), err)
		}

		time.Sleep(2 * time.Second) // the watch for a next save ends at its tick
	})
}
