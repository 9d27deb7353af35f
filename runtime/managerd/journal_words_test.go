package managerd

import (
	"errors"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/eventloop"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestBulkOperationsAreRefusedOnlyInPart(t *testing.T) {
	answer := []fsm.Effect{manager.Answer{ID: "1", Errors: []error{errors.New("it has no target")}}}
	for op, whole := range map[manager.Op]bool{manager.DeployAndStart{}: false, manager.Restart{Path: "/vm"}: true} {
		got := historyRecords(eventloop.Step{Event: manager.Do{ID: "1", App: "shop", Op: op}, Effects: answer})
		if len(got) != 2 || got[0].Failed != whole || got[1].App != "shop" {
			t.Errorf("%T: %+v", op, got)
		}
	}
}

func TestFailureIsSaidOnce(t *testing.T) {
	for cause, want := range map[string]string{
		"it is silent": "it is silent",
		"lost":         "lost; heartbeat: it is silent",
	} {
		e := manager.Changed{
			Cause:   i18n.Raw(cause),
			Failure: &lifecycle.Failure{Operation: "heartbeat", Message: "it is silent"},
		}

		if got := changeText(e); got.String() != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
