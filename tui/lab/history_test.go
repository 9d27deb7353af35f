package lab

import (
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/simulator/trace"
)

func TestEarlierEntries(t *testing.T) {
	began := time.Date(2026, 1, 1, 9, 0, 0, 0, time.UTC)
	change := func(after time.Duration, from, to, text string, failed bool) api.Record {
		return api.Record{
			At: began.Add(after), Kind: "change", App: "shop", Instance: "/vm", From: from, To: to, Text: text, Failed: failed,
		}
	}
	got, first := earlierEntries([]api.Record{
		{At: began.Add(-time.Hour), Kind: "operation", App: "another", Text: "resync"},
		change(0, "A", "A", "added", false),
		{At: began.Add(time.Minute), Kind: "operation", App: "shop", Text: "deploy and start /vm"},
		{At: began.Add(time.Minute), Kind: "operation", App: "shop", Text: "SetRecipes"},
		change(time.Second, "A", "B", "the clock was set back", false),
		change(2*time.Minute, "B", "B", "imports changed", false),
		change(3*time.Minute, "B", "B", "update: exit code 1", true),
	}, "shop")
	want := []trace.Entry{
		{Kind: trace.State, Path: "/vm", To: "A", Text: "added"},
		{At: time.Minute, Kind: trace.Operation, Text: "deploy all /vm"},
		{At: time.Minute, Kind: trace.State, Path: "/vm", From: "A", To: "B", Text: "the clock was set back"},
		{At: 3 * time.Minute, Kind: trace.State, Path: "/vm", From: "B", To: "B", Text: "update: exit code 1", Problem: true},
	}
	if !first.Equal(began) || !slices.Equal(got, want) {
		t.Errorf("from %v:\n%v, want\n%v", first, got, want)
	}
}

// An earlier operation reads as it did when it was requested, in both languages.
func TestEarlierOperationsHaveTheWordsOfLiveOnes(t *testing.T) {
	for recorded, want := range map[string]string{
		"request DEPLOYED_STARTED of /vm/db": "start /vm/db",
		"request DEPLOYED_STOPPED of /vm/db": "stop /vm/db",
		"request NOT_DEPLOYED of /vm":        "undeploy /vm",
		"deploy and start ":                  "deploy all",
		"stop ":                              "stop all",
		"stop /vm":                           "stop all /vm",
		"undeploy ":                          "undeploy all",
		"rename /vm to box":                  "rename /vm as box",
		"execute grow":                       "execute grow",
	} {
		e, shown := entryOfRecord(api.Record{Kind: "operation", Text: recorded})
		if !shown || e.Text != want || i18n.French().Whole(e.Text) == e.Text {
			t.Errorf("%q is %q, in French %q; want %q", recorded, e.Text, i18n.French().Whole(e.Text), want)
		}
	}
}
