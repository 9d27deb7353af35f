package property

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// Command describes a command of a rule or of a job, with the facts at the moment when it begins.
type Command struct {
	Name string
	By   string // the rule or the job
	// Event and Path are the event that made the rule run and its instance. They are empty for a job.
	Event, Path string

	// Suspended means that the rule is frozen, only observes or is gone, or that the job is disabled or gone.
	Suspended bool
	// Held means that a plan is being applied, and that the rule adds, removes or repairs instances.
	Held bool
	// Over means that the cause of the event no longer exists.
	Over bool
	// Replaces means that the command undeploys a machine that has been silent for the time Silent. Delay is how long
	// its rule waits for that.
	Replaces      bool
	Silent, Delay time.Duration
}

// Caused checks that a command only begins while its cause lasts and nothing suspends it (RUL-30, RUL-31). It returns
// the violation and true if that is not the case.
func Caused(c Command) (Broken, bool) {
	var reason i18n.Text
	switch {
	case c.Suspended:
		reason = "that is suspended"
	case c.Held:
		reason = "rules are held"
	case c.Over:
		reason = i18n.Textf("[[event]]%s has ended", c.Event)
	case c.Replaces && c.Silent < c.Delay:
		reason = i18n.Textf("the machine was silent for %s of %s", c.Silent, c.Delay)
	default:
		return Broken{}, false
	}

	return Violation("no command without its cause", c.Path,
		i18n.Textf("%s of %s begins, although %s", c.Name, c.By, reason)), true
}
