package agent

import (
	"maps"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// Monitor is an effect: run the probes of an instance as long as it is started (AU-4). The agent emits it with each
// status report, so it may repeat the previous Monitor.
type Monitor struct {
	Place     InstanceDir
	Component string
	State     lifecycle.State
}

// Probed is an event: a probe of an instance raised an event.
type Probed struct {
	Path, Handler string
	Event         string
	Info, Value   string `json:",omitempty"`
	// Once means that the event is not raised again while its condition holds.
	Once bool `json:",omitempty"`
}

// ProbeNote is an event: a check has something to tell the user, such as its first value or a failure.
type ProbeNote struct {
	Path, Text string
	Failed     bool
}

// ReadProbes is an effect: look up what the checks of an instance have measured, then report a ProbesRead. The effect
// handler keeps the values, so that a check causes no write to the journal.
type ReadProbes struct {
	ID    uint64
	Query message.ProbeQuery
}

// ProbesRead is an event: the answer to ReadProbes.
type ProbesRead struct {
	ID       uint64
	Measured bool      // whether there is a recent value
	Holds    bool      // whether the event is raised
	Reason   i18n.Text // the value, or why there is none
}

// queryProbes pauses the current message until the effect handler has read the checks (LC-162).
func (a *Agent) queryProbes(m *message.ProbeQuery) {
	switch i, known := a.slotByPath[m.Path]; {
	case !known:
		a.rejectMessage(i18n.Textf("%s is not known here", m.Path))
	case a.instances[i].state != lifecycle.DeployedStarted:
		a.rejectMessage("it is not started")
	default:
		// The next process repeats the query, because a failure would mean that the condition holds.
		a.fetching = true
		a.beginPause(pauseForProbeQuery)
		a.emit(ReadProbes{ID: a.pause.id, Query: *m})
	}
}

// handleProbesRead resumes the paused probe query and sets its result.
func (a *Agent) handleProbesRead(e ProbesRead) {
	if e.ID != a.pause.id || a.pause.kind != pauseForProbeQuery {
		return
	}

	a.endPause()

	switch {
	case !e.Measured:
		a.rejectMessage(e.Reason)
	case e.Holds:
		a.setOutcome(message.Failed, e.Reason)
	default:
		a.setOutcome(message.Done, e.Reason)
	}
}

// handleProbeNote sends a note to the manager as a line of output for the user.
func (a *Agent) handleProbeNote(ev ProbeNote) {
	if _, ok := a.slotByPath[ev.Path]; !ok {
		return
	}

	stream := "out"
	if ev.Failed {
		stream = "err"
	}

	a.reply(nil, &message.RecipeOutput{
		Run:       a.ids.Next(),
		Path:      ev.Path,
		Operation: lifecycle.Start,
		Stream:    stream,
		Text:      ev.Text + "\n",
		Probe:     true,
	})
}

// handleProbed sends the probe event of a started instance to the manager. Without a connection, an event that is
// raised at every check is kept only once.
func (a *Agent) handleProbed(ev Probed) {
	i, ok := a.slotByPath[ev.Path]
	if !ok || a.instances[i].state != lifecycle.DeployedStarted {
		return
	}

	if key := [3]string{ev.Path, ev.Handler, ev.Event}; !a.online && !ev.Once {
		if a.offlineEvents[key] {
			return
		}

		a.offlineEvents = maps.Clone(a.offlineEvents) // Clones of the agent share the map.
		if a.offlineEvents == nil {
			a.offlineEvents = map[[3]string]bool{}
		}

		a.offlineEvents[key] = true
	}

	a.reply(nil, &message.ProbeEvent{
		Path:    ev.Path,
		Event:   ev.Event,
		Handler: ev.Handler,
		Info:    ev.Info,
		Value:   ev.Value,
	})
}

// Checked is an event: a check has run.
type Checked struct{ Report message.ProbeReport }

// handleChecked sends the result of a check to the manager. Without a connection the result is dropped, because it
// would be stale when it arrives.
func (a *Agent) handleChecked(ev Checked) {
	if i, ok := a.slotByPath[ev.Report.Path]; ok && a.online && a.instances[i].state == lifecycle.DeployedStarted {
		a.reply(nil, &ev.Report)
	}
}
