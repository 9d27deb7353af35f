package api

import "github.com/roboconf/workbench/runtime/api/feed"

// EventQuery selects what the stream of events has.
//
// With the state it begins with the history, if that is requested, and with the whole state. Both end at one revision,
// and events continue there. A later state follows the events up to its revision. A reader that is too slow for events
// loses some, but no change of the state.
type EventQuery struct {
	Since uint64 `json:"since,omitempty"` // revision of the last event that is known; 0 for those from now on
	Each  bool   `json:"each,omitempty"`  // do not merge changes of an instance that follow at once

	State    bool `json:"state,omitempty"`    // instead of since: the whole state first, then also its changes
	History  int  `json:"history,omitempty"`  // with the state: this number of the newest records
	Output   bool `json:"output,omitempty"`   // with the state: the lines of recipes, from the oldest one on
	Machines bool `json:"machines,omitempty"` // with the state: facts about machines, and the lines of their agents
}

// Check returns ErrBadRequest if the parameters do not go together.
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

// Update is a value of the stream of events. One of the kinds below has the revision of the last event before it; a
// state has that of the last event that it includes.
type Update struct {
	feed.Event
	State    *StateChange            `json:"state,omitempty"`
	History  []Record                `json:"history,omitempty"` // the oldest first
	Line     *LogLine                `json:"line,omitempty"`
	Agent    []AgentLine             `json:"agent,omitempty"`
	Machines map[string]MachineFacts `json:"machines,omitempty"` // all that are known, by path
}

// The kinds of updates that are not events of the manager. Each has its field.
const (
	StateUpdate    feed.What = "STATE"
	HistoryUpdate  feed.What = "HISTORY" // with a text if the history cannot be read
	OutputUpdate   feed.What = "OUTPUT"  // with a text if no more lines can be read
	AgentUpdate    feed.What = "AGENT"
	MachinesUpdate feed.What = "MACHINES"
)

// After returns the view after an update.
func (v View) After(u Update) View {
	if u.State != nil {
		v = v.With(*u.State)
		v.Revision = u.Rev
	}
	return v
}
