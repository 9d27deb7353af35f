package managerd

import (
	"errors"
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
)

func TestRecordsOfAllVersionsHaveTheSameActions(t *testing.T) {
	request := manager.Request{Path: "/a vm", State: lifecycle.DeployedStopped}
	for _, op := range []manager.Op{
		request,
		manager.DeployAndStart{},
		manager.StopAll{Path: "/vm"},
		manager.UndeployAll{},
		manager.Remove{Path: "/vm"},
		manager.Rename{Path: "/vm", Name: "box"},
		manager.SetRecipes{},
		manager.SetRule{Do: manager.Freeze},
	} {
		if text, action := describeOperation(op); status.OlderAction("operation", text.String()) != action {
			t.Errorf("%q is not read as %+v", text, action)
		}
	}

	err := &manager.RequestError{Request: request, Reason: errors.New("not now")}
	if action := refusedAction(err); status.OlderAction("refusal", err.Error()) != action {
		t.Errorf("%q is not read as %+v", err, action)
	}
}
