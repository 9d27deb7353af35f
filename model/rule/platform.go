package rule

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/scalar"
)

// Repair is a built-in command without a file. It restarts the instance of the event, and replaces the instance if that
// does not help.
const Repair = "@repair"

// The events that the platform raises, without a probe.
const (
	Problem       = "@problem"
	Recovered     = "@recovered"
	StartFailed   = "@start-failed"
	MachineDead   = "@machine-dead"
	ProbeFailed   = "@probe-failed"
	CommandFailed = "@command-failed"
	Alarm         = "@alarm"
	// UnresolvedFor is the event of an instance that has waited for its imports for a time, with an example of the
	// time.
	UnresolvedFor = unresolvedFor + "60s)"
	// MachineDeadFor is the event of a machine that has been silent or gone for a time, with an example of the time.
	MachineDeadFor = machineDeadFor + "5m)"

	unresolvedFor  = "@unresolved-for("
	machineDeadFor = "@machine-dead-for("
)

// DeadAfter is how long a machine must be silent for MachineDead.
const DeadAfter = 5 * time.Minute

// PlatformEvents lists all events that the platform raises.
var PlatformEvents = []string{
	Problem, Recovered, StartFailed, MachineDead, MachineDeadFor, UnresolvedFor, ProbeFailed, CommandFailed, Alarm,
}

// IsPlatform reports whether the name of an event has the form of a platform event, as opposed to the event of a probe.
func IsPlatform(event string) bool { return strings.HasPrefix(event, "@") }

// Waited returns the time of an event like UnresolvedFor. It returns false for other events.
func Waited(event string) (time.Duration, bool) { return durationOf(event, unresolvedFor) }

// DeadFor returns the time of an event like MachineDeadFor. It returns false for other events.
func DeadFor(event string) (time.Duration, bool) { return durationOf(event, machineDeadFor) }

func durationOf(event, prefix string) (time.Duration, bool) {
	text, ok := strings.CutPrefix(event, prefix)
	text, closed := strings.CutSuffix(text, ")")
	if !ok || !closed {
		return 0, false
	}

	d, err := scalar.Duration(text)
	return d, err == nil
}

// Raised reports whether the platform raises an event.
func Raised(event string) bool {
	_, waits := Waited(event)
	_, dead := DeadFor(event)
	return waits || dead || slices.Contains(PlatformEvents, event)
}
