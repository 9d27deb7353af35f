package client

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
)

func partFrom(t *testing.T, response string) api.ApplyPart {
	t.Helper()

	c := &Client{
		Transport: func(_ context.Context, _ Request, take Take) error { return take(json.RawMessage(response)) },
	}
	part, err := Get(t.Context(), c, api.GetRollout, api.RolloutQuery{})
	if err != nil {
		t.Fatal(err)
	}

	return part
}

func TestLinesOfAnOlderManagerGetKinds(t *testing.T) {
	for text, want := range map[string]planline.Line{
		"2  after 1  start /vm/db  new":       {Kind: planline.Step, Path: "/vm/db"},
		"2 [1] start /vm":                     {Kind: planline.Step, Path: "/vm"},
		"2 machines cost 4 EUR":               {Kind: planline.Note},
		"+ create machine /vm (VM)  new":      {Kind: planline.Addition, Path: "/vm"},
		"~ upgrade the agent of /vm first":    {Kind: planline.Preparation, Path: "/vm"},
		"machines expire at 2026-01-02 03:04": {Kind: planline.Note, Topic: planline.Expiry},

		"refused: the files have no instance at all: check": {Kind: planline.Refusal, Topic: planline.NoInstances},
		"! /vm keeps the packages and volumes that it was created with": {
			Kind: planline.Warning, Topic: planline.MachineDiffers,
		},
	} {
		want.Text = i18n.Raw(text)
		if got := partFrom(t, `{"back":{"lines":["`+text+`"]}}`).Back.Lines; len(got) != 1 || got[0] != want {
			t.Errorf("%s: %#v", text, got)
		}
	}

	part := partFrom(t,
		`{"text":"rollout 2 is at a gate: x","plan":{"conflict":{"cures":[{"text":"push --at-once"}]}}}`)
	if part.Kind != api.PartGate || part.Plan.Conflict.Cures[0].Kind != api.CurePushAtOnce {
		t.Errorf("%+v", part)
	}
}

func TestKindsWinOverWording(t *testing.T) {
	part := partFrom(t, `{"text":"x is at a gate: y","kind":"waiting",
		"plan":{"lines":["+ x"],"entries":[{"kind":"note","text":"+ x"}]}}`)
	if part.Kind != api.PartWaiting || len(part.Plan.Lines) != 1 || part.Plan.Lines[0].IsStep() {
		t.Errorf("%+v", part)
	}
}
