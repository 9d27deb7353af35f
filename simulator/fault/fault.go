// Package fault names the faults that a simulation can have.
//
// They are aliases for the faults of runtime/fault, which real deployments use too.
package fault

import (
	"github.com/roboconf/workbench/internal/codec/phrase"
	"github.com/roboconf/workbench/runtime/fault"
)

// The faults. Each is described where it is defined.
type (
	Fault         = fault.Fault
	Stop          = fault.Stop
	Kill          = fault.Kill
	Crash         = fault.Crash
	Destroy       = fault.Destroy
	Evict         = fault.Evict
	Wipe          = fault.Wipe
	Split         = fault.Split
	Pause         = fault.Pause
	Drop          = fault.Drop
	Delay         = fault.Delay
	Limit         = fault.Limit
	Duplicate     = fault.Duplicate
	Partition     = fault.Partition
	Reset         = fault.Reset
	Heal          = fault.Heal
	StopBroker    = fault.StopBroker
	StartBroker   = fault.StartBroker
	RestartBroker = fault.RestartBroker
	Fail          = fault.Fail
	Slow          = fault.Slow
)

// Table returns the phrase table with which faults are parsed and formatted.
var Table func() *phrase.Table = fault.Table

// Read parses a fault such as "partition /vm".
func Read(line string) (Fault, error) { return fault.Read(line) }
