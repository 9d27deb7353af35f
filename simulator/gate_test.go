package simulator

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/manager"
)

// LC-162: a gate opens unless a load raises its event, also if it ends before the next regular check.
func TestLoadDecidesAGate(t *testing.T) {
	for _, tt := range []struct {
		load, reason string
		want         manager.RolloutState
	}{
		{"", "", manager.RolloutDone},
		{"load @HAProxy sessions 50", "", manager.RolloutDone},
		{"load @HAProxy sessions 500", "500", manager.RolloutAborted},
		{"load /front/haproxy sessions 500", "500", manager.RolloutAborted},
	} {
		for _, d := range []time.Duration{2 * time.Second, time.Minute} {
			w := New(twoRuleLamp(t), Options{Seed: 1, Strict: true, Wire: true})
			w.Tell(story(t, "deploy all\nsettle\n"+tt.load))

			gate := manager.Watch{Type: "GuestBook", Stage: "a stage", For: d, Events: []string{"busy"}}
			order := &manager.Order{Changing: []string{gate.Type}}
			w.Do(manager.Rollout{Steps: []manager.RolloutStep{{Op: gate}}, Order: order})
			w.Run(w.Now() + d + 5*time.Second)
			if r := w.Rollout(); r.State != tt.want || !strings.Contains(r.Reason, tt.reason) {
				t.Errorf("%q for %v: the rollout is %s: %s", tt.load, d, r.State, r.Reason)
			}
		}
	}
}
