package release

import (
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/status"
)

func TestReleaseWithOutdatedContainersIsNotGood(t *testing.T) {
	a := newApp(t)
	number := a.begin(Wanted{}).Number
	await := func() (api.Result, error) {
		err := a.tracker.Await(t.Context(), number, func(api.ApplyPart) {})
		list, failed := a.tracker.List(a.Present())
		a.must(failed)

		return list.Current().Result, err
	}

	a.set(func(app *api.App) {
		app.Rollout.State = status.RolloutDone
		app.Barrier.State = barrier.Settled
		app.OutdatedContainers = []string{"/web"}
	})

	result, err := await()
	if result != api.ReleaseApplied || !errors.Is(err, api.ErrStuck) || !strings.Contains(err.Error(), "/web") {
		t.Fatalf("with an outdated container: the release is %s, and the error is %v", result, err)
	}

	a.set(func(app *api.App) { app.OutdatedContainers = nil })

	if result, err := await(); result != api.ReleaseGood || err != nil {
		t.Fatalf("without it: the release is %s, and the error is %v", result, err)
	}
}
