package pane

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fault"
)

// faultOption returns a menu option that injects or ends a fault.
func faultOption(key string, title i18n.Text, f fault.Fault) Action {
	return Action{ID: "break." + key, Key: key, Title: title, Do: func() []Intent { return []Intent{Break{Fault: f}} }}
}

// BreakMachine returns the menu of the faults of a machine. Its last option leads to the faults of the broker.
func BreakMachine(path string) Choose {
	return Choose{Title: i18n.Textf("Faults of %s", path), Options: []Action{
		faultOption("k", "Crash it, as in a power failure", fault.Crash{Machine: path}),
		faultOption("p", "Pause it, with everything on it", fault.Pause{Machine: path}),
		faultOption("c", "Disconnect it from the broker", fault.Partition{Machine: path}),
		faultOption("s", "Add half a second of latency to the broker", fault.Delay{
			Machine: path,
			By:      500 * time.Millisecond,
		}),
		faultOption("e", "Evict it: it returns with an empty disk", fault.Evict{Machine: path}),
		faultOption("h", "End all its faults", fault.Heal{Machine: path}),
		{
			ID:    "break.b",
			Key:   "b",
			Title: "Broker: restart, stop, start",
			Do:    func() []Intent { return []Intent{BreakBroker()} },
		},
	}}
}

// BreakBroker returns the menu of the faults of the broker, which affect all machines.
func BreakBroker() Intent {
	return Choose{Title: "Faults of the broker", Options: []Action{
		faultOption("r", "Restart it", fault.RestartBroker{}),
		faultOption("w", "Stop it for 30 seconds", fault.RestartBroker{Away: 30 * time.Second}),
		faultOption("t", "Stop it", fault.StopBroker{}),
		faultOption("s", "Start it", fault.StartBroker{}),
	}}
}
