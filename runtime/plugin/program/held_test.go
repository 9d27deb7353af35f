package program_test

import (
	"maps"
	"testing"

	"github.com/roboconf/workbench/runtime/plugin/program"
)

func TestDatabasesAndDebuggersAreNotHeld(t *testing.T) {
	held := program.HeldPortsFor([]uint16{8000, 5432, 443, 9229, 8000})
	if held.String() != "61001:443,61002:8000" || held.Target(61002) != 8000 || held.Target(5432) != 5432 {
		t.Errorf("held: %v", held)
	}
}

func FuzzHeldPorts(f *testing.F) {
	f.Add("61001:80,0:1,x,70000:1")
	f.Fuzz(func(t *testing.T, text string) {
		if held := program.ParseHeldPorts(text); !maps.Equal(held, program.ParseHeldPorts(held.String())) {
			t.Errorf("%q is not read back", held)
		}
	})
}
