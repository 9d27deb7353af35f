package api

import "github.com/roboconf/workbench/runtime/api/feed"

// EventQuery selects the content of the event stream.
//
// If the state is requested, the stream starts with the history, if that is requested too, and with the whole state.
// Both end at the same revision, and the events continue from there. Each later state is sent after the events up to
// its revision. A reader that is too slow loses some events, but no change of the state.
type EventQuery struct {
	Since uint64 `json:"since,omitempty"` // the revision of the last known event; 0 for new events only
	Each  bool   `json:"each,omitempty"`  // do not merge changes of an instance that occur in quick succession

	State    bool `json:"state,omitempty"`    // instead of since: send the whole state, and then its changes
	History  int  `json:"history,omitempty"`  // with the state: the number of newest records to send
	Output   bool `json:"output,omitempty"`   // with the state: the output of recipes, from the oldest line
	Machines bool `json:"machines,omitempty"` // with the state: facts about machines, and their agents' logs
}

// Check returns ErrBadRequest if the parameters cannot be combined.
func (q EventQuery) Check() error {
	switch {
	case q.State && q.Since != 0:
		return ErrBadRequest.Errorf("events continue at the revision of the state: leave out since")
	case !q.State && (q.History != 0 || q.Output || q.Machines):
		return ErrBadRequest.Errorf("history, output and machines come with the state: add state=true")
	case q.History < 0:
		return ErrBadRequest.Errorf("read the history: the limit is negative")
	}

	return nil
}

// Update is a value in the event stream. An update that is not an event of the manager has the revision of the last
// event before it. A state has the revision of the last event that it includes.
type Update struct {
	feed.Event
	State    *StateChange            `json:"state,omitempty"`
	History  []Record                `json:"history,omitempty"` // the oldest first
	Line     *LogLine                `json:"line,omitempty"`
	Agent    []AgentLine             `json:"agent,omitempty"`
	Machines map[string]MachineFacts `json:"machines,omitempty"` // the facts of all known machines, by path
}

// These kinds of updates are not events of the manager. Each kind has its own field in Update.
const (
	StateUpdate    feed.What = "STATE"
	HistoryUpdate  feed.What = "HISTORY" // with a text if the history cannot be read
	OutputUpdate   feed.What = "OUTPUT"  // with a text if no more lines can be read
	AgentUpdate    feed.What = "AGENT"
	MachinesUpdate feed.What = "MACHINES"
)

// After returns the view that results from applying an update to v.
func (v View) After(u Update) View {
	if u.State != nil {
		v = v.With(*u.State)
		v.Revision = u.Rev
	}
	return v
}
