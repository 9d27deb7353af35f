package automation

import (
	"iter"
	"slices"
	"time"

	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Tree gives access to the instances of an application by number. It implements the scans itself, because fleets are
// large.
type Tree interface {
	Find(path string) (i int32, found bool)
	// At returns an instance as it is now. An instance that was removed has no Path.
	At(i int32) Instance
	Is(i int32, fact Fact) bool
	// Roots returns the root instances, the oldest first.
	Roots() []int32
	// Below returns an instance with its descendants, breadth first.
	Below(i int32) []int32
	// Software returns the outermost software on a machine that is deployed or requested.
	Software(i int32) []int32
	// All yields the numbers of the instances of a component.
	All(component string) iter.Seq[int32]
	// Started yields the started instances of a component or, if component is "", of all components, with their
	// numbers.
	Started(component string) iter.Seq2[int32, Started]
	Machines() iter.Seq2[int32, lifecycle.State]
	// Unhealthy yields, breadth first, the instances that are not started or have a failure when their turn comes.
	Unhealthy() iter.Seq[int32]
	// UnhealthyMachines returns the machines that are not started or have a failure, in no particular order.
	UnhealthyMachines() []int32
	// Count counts the instances of a component in some subtrees, without those that are being removed.
	Count(component string, tops ...int32) int
	// Troubled reports whether any instance has a problem, a failure or a missing import.
	Troubled() bool
	// Requested returns the paths with requests that are not answered yet.
	Requested() map[string]bool
}

// Instance is an instance at one moment. It is valid until the next operation.
type Instance struct {
	Path, Component string
	// Parent is -1 for a root instance.
	Parent int32
	// Host is the machine of the instance. A machine is its own host.
	Host     int32
	Children []int32
	Machine  bool
	// Dying means that the instance is deleted as soon as no part of it is deployed.
	Dying bool
	State lifecycle.State
	// Goal is the state that was requested last.
	Goal     lifecycle.State
	Since    time.Time
	Failure  *lifecycle.Failure
	Readings *Readings
}

// Started holds what probes need to know about a started instance. It is small, because each report can cause a scan.
type Started struct {
	Component string
	Since     time.Time
	Readings  *Readings
}

// asStarted returns what probes need to know about the instance. The result has no readings and no component if the
// instance is not started.
func (n Instance) asStarted() Started {
	if n.State != lifecycle.DeployedStarted {
		return Started{Readings: &Readings{}}
	}
	return Started{n.Component, n.Since, n.Readings}
}

// Fact is a property of an instance that is computed on demand.
type Fact uint8

// The facts about an instance.
const (
	Serving     Fact = iota // it is started, can be reached, gets requests, and is not about to stop
	Reachable               // its agent has the model and answers
	Pending                 // a request for it is not answered yet
	Leaving                 // its stop or removal, or the stop or removal of an instance above it, is under way
	Drained                 // its exports are withdrawn for a stop
	Withdrawn               // the exports of its machine are withdrawn, because the machine is silent
	SetupFailed             // the set-up of its machine has failed
	Added                   // a command has created it
)

// Change describes what has happened to an instance.
type Change struct {
	Path     string
	From, To lifecycle.State
	Created  bool
	Failed   bool // the instance has a failure
	Died     bool // its machine has exited by itself
}

func (n Instance) shouldRun() bool { return n.Goal == lifecycle.DeployedStarted }

func (x *Engine) isStarted(path string) bool {
	i, found := x.Tree.Find(path)
	return found && x.Tree.At(i).State == lifecycle.DeployedStarted
}

// subtree returns the instance at path and its descendants, breadth first, or all instances if path is "".
func (x *Engine) subtree(path string) []int32 {
	if i, found := x.Tree.Find(path); found {
		return x.Tree.Below(i)
	}

	if path != "" {
		return nil
	}

	all := slices.Clone(x.Tree.Roots())
	for k := 0; k < len(all); k++ {
		all = append(all, x.Tree.At(all[k]).Children...)
	}

	return all
}

// pathsOf returns the sorted paths of the instances of exactly this component.
func (x *Engine) pathsOf(component string) (paths []string) {
	for i := range x.Tree.All(component) {
		paths = append(paths, x.Tree.At(i).Path)
	}
	slices.Sort(paths)
	return paths
}

// machineOf returns the path of the machine of the instance at path, or "" if there is no such instance.
func (x *Engine) machineOf(path string) string {
	if i, ok := x.Tree.Find(path); ok {
		return x.Tree.At(x.Tree.At(i).Host).Path
	}
	return ""
}
