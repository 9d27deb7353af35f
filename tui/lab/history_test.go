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
			At:       began.Add(after),
			Kind:     "change",
			App:      "shop",
			Instance: "/vm",
			From:     from,
			To:       to,
			Text:     i18n.Raw(text),
			Failed:   failed,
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
		{
			At:      3 * time.Minute,
			Kind:    trace.State,
			Path:    "/vm",
			From:    "B",
			To:      "B",
			Text:    "update: exit code 1",
			Problem: true,
		},
	}

	for i := range got {
		got[i].Words = "" // Text has them in English
	}

	if !first.Equal(began) || !slices.Equal(got, want) {
		t.Errorf("from %v:\n%v, want\n%v", first, got, want)
	}
}
