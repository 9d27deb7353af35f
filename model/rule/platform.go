package rule

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/model/scalar"
)

// Repair is a command without a file: it starts the instance of the event again, and replaces it if that does not help.
const Repair = "@repair"

// The events that the platform raises, without a probe.
const (
	Problem     = "@problem"
	Recovered   = "@recovered"
	StartFailed = "@start-failed"
	MachineDead = "@machine-dead"
	// UnresolvedFor is the event of an instance that has waited for its imports for a time, with an example of the time.
	UnresolvedFor = unresolvedFor + "60s)"

	unresolvedFor = "@unresolved-for("
)

// PlatformEvents are all of them.
var PlatformEvents = []string{Problem, Recovered, StartFailed, MachineDead, UnresolvedFor}

// IsPlatform reports whether an event has the name of one that the platform raises, and not a probe.
func IsPlatform(event string) bool { return strings.HasPrefix(event, "@") }

// Waited returns the time of an event like UnresolvedFor; false for other events.
func Waited(event string) (time.Duration, bool) {
	text, ok := strings.CutPrefix(event, unresolvedFor)
	text, closed := strings.CutSuffix(text, ")")
	d, err := scalar.Duration(text)
	return d, ok && closed && err == nil
}

// Raised reports whether the platform raises an event.
func Raised(event string) bool {
	_, waits := Waited(event)
	return waits || slices.Contains(PlatformEvents, event)
}
