package lab

import (
	"testing"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
)

func TestStatesAreUnknownWhileTheManagerIsSilent(t *testing.T) {
	r := &Run{news: make(chan struct{}, 1)}
	r.state.App.Statuses = []manager.Status{
		{Path: "/vm", Machine: true, State: lifecycle.DeployedStarted}, {Path: "/vm/db", State: lifecycle.DeployedStarted},
	}
	for _, silent := range []bool{true, false} {
		r.setSilent(silent)
		select {
		case <-r.News():
		default:
			t.Errorf("silent %t: no news", silent)
		}
		if v := r.View(); v.Silent != silent || v.Statuses[0].Unknown != silent || v.Statuses[1].Unknown != silent {
			t.Errorf("silent %t: %+v", silent, v)
		}
	}
}
