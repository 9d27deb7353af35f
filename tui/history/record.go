package history

import (
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/tui/live"
)

// Record reconstructs the final view of a run from its trace. name is the name of the trace file. The application
// defines the instances, and instances without trace entries count as not deployed.
func Record(name string, t *trace.Trace, app *model.Application) *live.View {
	v := &live.View{Place: "REC", Record: name, App: app, Trace: t, Len: t.Len(), Now: lastEntryTime(t)}
	for path, i := range model.Walk(app.Instances) {
		s := manager.Status{Path: path, Component: i.Component}
		if c := app.Graph.Component(i.Component); c != nil {
			s.Machine = app.Graph.IsMachine(c)
		}
		v.Statuses = append(v.Statuses, s)
	}

	return v
}

func lastEntryTime(t *trace.Trace) time.Duration {
	if t.Len() == 0 {
		return 0
	}
	return t.At(t.Len() - 1).At
}

// UnknownPaths returns the instance paths in a trace that the application does not declare and the trace does not
// create. It returns at most one more than can be shown.
func UnknownPaths(t *trace.Trace, app *model.Application) []string {
	const limit = 4
	known := map[string]bool{}
	for path := range model.Walk(app.Instances) {
		known[path] = true
	}

	var list []string
	for e := range t.Since(0) {
		if e.Path == "" || known[e.Path] {
			continue
		}

		known[e.Path] = true

		if e.Kind == trace.State && e.From == "" {
			continue
		}

		list = append(list, e.Path)
		if len(list) == limit {
			break
		}
	}

	return list
}

// FullTrace returns the complete trace, for saving to a file. It begins with the initial states, which the trace of a
// run may omit.
func (r *Recording) FullTrace() *trace.Trace {
	whole := &trace.Trace{}
	for _, l := range r.lifetimes {
		if l.createdAt < 0 && l.initialState != lifecycle.NotDeployed {
			state := l.initialState.String()
			whole.Add(trace.Entry{Kind: trace.State, Path: l.path, From: state, To: state, Words: "as it was before"})
		}
	}

	if whole.Len() == 0 {
		return r.trace.Copy()
	}

	for e := range r.trace.Since(0) {
		whole.Add(e)
	}

	return whole
}
