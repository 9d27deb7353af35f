package up

import (
	"testing"

	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/tui/lab"
)

// A trace has what a user would read of a run; imports alone, operations that went well are not in it.
func TestEntryOf(t *testing.T) {
	started := lifecycle.DeployedStarted
	starting := lifecycle.Starting
	failure := &lifecycle.Failure{Operation: "start", Message: "no license"}
	for _, tt := range []struct {
		event feed.Event
		want  string
	}{
		{
			feed.Event{Path: "/a", What: feed.Changed, From: starting, To: started, Cause: "start succeeded"},
			"state starting -> started start succeeded",
		},
		{feed.Event{Path: "/a", What: feed.Changed, From: started, To: started, Cause: "MySQL appeared"}, ""},
		{
			feed.Event{Path: "/a", What: feed.Changed, From: started, To: lifecycle.Problem, Cause: "silent"},
			"state started -> problem silent!",
		},
		{
			feed.Event{Path: "/a", What: feed.Changed, From: starting, To: lifecycle.Unresolved, Failure: failure},
			"state starting -> unresolved start: no license!",
		},
		{feed.Event{Path: "/a", What: feed.Changed, From: starting, To: starting, Failure: failure}, ""}, // left over
		{feed.Event{Path: "/a", What: feed.Created}, "state  -> not deployed "},
		{feed.Event{Path: "/a", What: feed.Deleted}, "state not deployed ->  "},
		{feed.Event{Path: "/a", What: feed.Finished, Cause: "done"}, ""},
		{
			feed.Event{Path: "/a", What: feed.Finished, Cause: "rejected", Text: "it is a machine"},
			"operation  ->  refused: it is a machine!",
		},
		{feed.Event{What: feed.Said, Text: "hello"}, "note  ->  hello"},
		{feed.Event{What: feed.Created, App: "lamp"}, ""},
	} {
		e, told := lab.EntryOf(tt.event)
		got := ""
		if told {
			got = e.Kind + " " + word(e.From) + " -> " + word(e.To) + " " + e.Text
		}
		if told && e.Problem {
			got += "!"
		}
		if got != tt.want {
			t.Errorf("%+v: %q, want %q", tt.event, got, tt.want)
		}
	}
}

func word(state string) string {
	if s, err := lifecycle.ParseState(state); err == nil {
		return s.Word()
	}
	return state
}
