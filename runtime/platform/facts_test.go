package platform

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

// The address of an application is among the facts, so users wait for them.
func TestSlowFactsDoNotAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()

		known := map[string]api.MachineFacts{"/a": {Kind: "a"}, "/b": {Kind: "b"}}
		machines := []manager.Status{{Path: "/a"}, {Path: "/gone"}, {Path: "/b"}}
		facts := ReadFacts(machines, func(st manager.Status) api.MachineFacts {
			<-time.After(time.Second)
			return known[st.Path]
		})

		if took := time.Since(began); took != time.Second || len(facts) != 2 || facts["/b"].Kind != "b" {
			t.Errorf("after %s: %v", took, facts)
		}
	})
}
