package packagetest

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

// The wait ends just after the watch has seen the failure, so the transport returns the error of its context.
func TestFailureSeenByACancelledWatch(t *testing.T) {
	t.Parallel()

	f := &lifecycle.Failure{Operation: "start", Time: time.Now()}
	f.Cause.Output = "the note is lost"

	view := api.View{App: api.App{Statuses: []manager.Status{{Path: consumerMachine + "/read-4", Failure: f}}}}
	state := view.Since(api.View{})
	update, err := json.Marshal(api.Update{State: &state})
	if err != nil {
		t.Fatal(err)
	}

	seen := make(chan struct{})
	first := true
	transport := func(ctx context.Context, q client.Request, take client.Take) error {
		if q.Path != api.GetEvents.Path {
			return nil
		}

		err := take(update)

		if first {
			first = false
			close(seen)
			<-ctx.Done()
		}

		return cmp.Or(ctx.Err(), err)
	}

	r := &containerRun{
		Deployment: Deployment{Client: &client.Client{Transport: transport}},
		reported:   map[string]time.Time{},
	}
	err = r.await(t.Context(), func(context.Context) error {
		<-seen
		return api.ErrStuck
	})

	if failed, ok := errors.AsType[*recipeFailure](err); !ok || !slices.Contains(failed.lines, f.Cause.Output) {
		t.Errorf("want the failure of the recipe with its output, got %+v", resultOf("", err))
	}
}
