// Package history reads what happened in a deployment, in the form that calibrates a simulation.
package history

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/calibrate"
)

// Events returns the history of the instances that still exist.
func Events(ctx context.Context, f *client.Client) ([]calibrate.Event, error) {
	history, err := client.List(ctx, f, api.GetHistory, api.HistoryQuery{})
	if err != nil {
		return nil, err
	}

	st, err := f.Status(ctx)
	if err != nil {
		return nil, err
	}

	return eventsOf(history, st.Instances), nil
}

// eventsOf converts the history of a deployment to events for the calibration. It keeps only the creation and
// configuration of machines and valid changes of state, and only for the given instances.
func eventsOf(history []api.Record, instances []api.Instance) []calibrate.Event {
	known := map[string]api.Instance{}
	for _, i := range instances {
		known[i.Path] = i
	}

	var events []calibrate.Event
	for _, r := range history {
		i, there := known[r.Instance]
		e := calibrate.Event{
			At:        r.At,
			Path:      r.Instance,
			Component: i.Component,
			Machine:   i.Machine,
			Operation: r.Operation,
		}

		var err error
		switch r.Kind {
		case "created":
			e.What = calibrate.Created
		case "configured":
			e.What = calibrate.Configured
		case "change":
			var from, to error
			e.From, from = lifecycle.ParseState(r.From)
			e.To, to = lifecycle.ParseState(r.To)
			err = errors.Join(from, to)
		default:
			continue
		}

		if there && err == nil {
			events = append(events, e)
		}
	}

	return events
}
