package managerd

import (
	"encoding/json"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/message"
)

// An earlier agent is not asked, and a silent one delays one client only.
func TestUsageOfTheAgentsThatAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		machine := func(path string, protocol int) manager.Status {
			return manager.Status{Path: path, Machine: true, State: lifecycle.DeployedStarted, Protocol: protocol}
		}
		app := App{Statuses: []manager.Status{
			machine("/lb", message.Protocol), machine("/silent", message.Protocol),
			machine("/old", 8),
			{Path: "/old/web"},
		}}

		var u usageQueries
		var asked []string
		send := func(to message.Target, corr string) error {
			asked = append(asked, to.Path)
			u.handleReport(&message.Envelope{From: message.From{Scope: "/lb"}, Corr: corr, Body: &message.UsageReport{
				Loads:    []message.Load{{Path: "/lb", MilliCPU: 5, Memory: 9}, {Path: "/old", Memory: 1}},
				Backends: []message.BackendCount{{Path: "/old/web", Requests: 3}, {Path: "/gone", Requests: 1}},
				Pressure: message.Pressure{MilliCPULimit: 200, Queued: 7, HostCores: 2, HostMilliCPU: 900},
			}})
			return nil
		}

		const want = `{"/lb":{"load":{"milliCpu":5,"memory":9},` +
			`"pressure":{"milliCpuLimit":200,"queued":7,"hostCores":2,"hostMilliCpu":900}},` +
			`"/old/web":{"traffic":{"requests":3,"errors":0}}}`
		began := time.Now()
		for range 3 {
			if got, _ := json.Marshal(u.collect(t.Context(), app, send)); string(got) != want {
				t.Errorf("%s", got)
			}
		}

		if fmt.Sprint(asked) != "[/lb /silent /lb]" || time.Since(began) != usageTimeout {
			t.Errorf("asked %v in %v", asked, time.Since(began))
		}
	})
}
