package message

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

const anyID = "00000000-0000-8000-8000-000000000000"

func overTheWire[B Body](t *testing.T, body B) B {
	t.Helper()

	data, err := Encode(&Envelope{
		ID:     anyID,
		Domain: "d",
		From:   From{Kind: FromManager, Epoch: "e", Seq: 1},
		Body:   body,
	})
	if err != nil {
		t.Fatal(err)
	}

	e, err := Decode(data)
	if err != nil {
		t.Fatal(err)
	}

	return e.Body.(B)
}

func TestReportsKeepTheirValues(t *testing.T) {
	f := lifecycle.Failure{Kind: lifecycle.Cancelled}.Because(i18n.Textf("killed by %s", "é"))
	reason := Why{Kind: WhyCrashed, Detail: f.Message, DetailText: f.Text}
	reason.Then, reason.ThenText = i18n.Split(i18n.Textf("tried %d times", 2))

	got := overTheWire(t, &InstanceChanged{Path: "/vm", Problem: f, Why: reason})
	if got.Why != reason || got.Problem.Reason() != f.Text || got.Problem.Kind != f.Kind {
		t.Errorf("got %#v and %#v", got.Why, got.Problem)
	}
}

func TestAnUnusableValueLeavesTheEnglish(t *testing.T) {
	long := i18n.Textf("start: %s", strings.Repeat("x", maxPackedTextBytes))
	for english, value := range map[string]i18n.Text{long.String(): long, "one thing": "another"} {
		got := overTheWire(t, &RequestResult{Request: anyID, Outcome: Failed, Reason: english, Text: value})
		if got.Reason != english || got.Text != "" {
			t.Errorf("got %#v", got)
		}
	}
}

func TestReportsOfOlderAgentsGetKinds(t *testing.T) {
	kinds := map[string]lifecycle.FailureKind{
		"interrupted": lifecycle.Interrupted,
		"cancelled":   lifecycle.Cancelled,
		"exit 1":      "",
	}

	for text, want := range kinds {
		got := overTheWire(t, &InstanceChanged{Path: "/vm", Problem: &lifecycle.Failure{Message: text}})
		if got.Problem.Kind != want {
			t.Errorf("%q has the kind %q", text, got.Problem.Kind)
		}
	}

	result := &RequestResult{Request: anyID, Outcome: Failed, Reason: "interrupted: the agent process ended"}
	if !overTheWire(t, result).Interrupted {
		t.Error("the result is not interrupted")
	}
}
