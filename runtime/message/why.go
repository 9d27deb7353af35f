package message

import "github.com/roboconf/workbench/internal/i18n"

// Why is the reason for a change of an instance, as data. Users see it on a timeline.
type Why struct {
	Kind   WhyKind
	Prefix string // of the import, or the missing prefixes, separated by ", "
	Path   string // of the other instance
	Detail string // the operation, or the message of a failure
	Then   string // what follows a failure: when the start is tried again
}

// WhyKind is a kind of reason. "" means that no reason was given.
type WhyKind string

// The reasons.
const (
	WhyRequest       WhyKind = "request"        // a user requested it
	WhyModel         WhyKind = "model"          // the agent received its model
	WhyImportAdded   WhyKind = "import.added"   // Path exports Prefix now
	WhyImportChanged WhyKind = "import.changed" // Path exports other values for Prefix
	WhyImportLost    WhyKind = "import.lost"    // Path no longer exports Prefix
	WhyMissing       WhyKind = "missing"        // no instance exports Prefix yet
	WhyParentWaits   WhyKind = "parent.waits"   // the parent at Path is not started
	WhyParentStarted WhyKind = "parent.started" // the parent at Path has started
	WhyAncestor      WhyKind = "ancestor"       // the parent at Path stops or is undeployed
	WhyRecipe        WhyKind = "recipe"         // recipe Detail succeeded
	WhyFailed        WhyKind = "failed"         // the recipe failed during operation Detail
	WhyInterrupted   WhyKind = "interrupted"    // the agent crashed during the operation
	WhyReboot        WhyKind = "reboot"         // the machine rebooted
	WhyReset         WhyKind = "reset"          // the machine is recycled
	WhyReport        WhyKind = "report"         // the manager requested the status
	WhyCrashed       WhyKind = "crashed"        // its service ended by itself, as Detail says
	WhyUnready       WhyKind = "unready"        // its service fails its check, as Detail says
	WhyReady         WhyKind = "ready"          // its service passes its check; Detail may have a note
	WhyFinished      WhyKind = "finished"       // the program of its image has ended with exit code 0
	WhyUpgrade       WhyKind = "upgrade"        // it got another version, by the Upgrade in Detail
	WhyRetry         WhyKind = "retry"          // a failed start is tried again
	WhyNeedsRestart  WhyKind = "restart.needed" // only a restart applies its changed imports
	WhyRestarting    WhyKind = "restarting"     // its process is being replaced for changed imports
	WhyRestarted     WhyKind = "restarted"      // that has ended
	WhyDoneBefore    WhyKind = "done"           // the job is not run, because it has succeeded before
)

// String returns the reason as text; "" when there is none.
func (w Why) String() string {
	switch w.Kind {
	case WhyRequest:
		return "on request"
	case WhyModel:
		return "received its model"
	case WhyImportAdded:
		return w.Prefix + " appeared, from " + w.Path
	case WhyImportChanged:
		return w.Prefix + " changed, from " + w.Path
	case WhyImportLost:
		return w.Prefix + " disappeared, from " + w.Path
	case WhyMissing:
		return "waits for " + w.Prefix
	case WhyParentWaits:
		return "waits for its parent " + w.Path
	case WhyParentStarted:
		return "its parent " + w.Path + " started"
	case WhyAncestor:
		return "follows " + w.Path
	case WhyRecipe:
		return succeeded(w.Detail)
	case WhyFailed:
		if w.Then != "" {
			return w.Detail + " failed, " + w.Then
		}
		return w.Detail + " failed"
	}
	return w.rare()
}

func (w Why) rare() string {
	switch w.Kind {
	case WhyInterrupted:
		return w.Detail + " was interrupted"
	case WhyCrashed:
		if w.Then != "" {
			return "crashed: " + w.Detail + ", " + w.Then
		}
		return "crashed: " + w.Detail
	case WhyUnready:
		return "not ready: " + w.Detail
	case WhyReady:
		if w.Detail != "" {
			return "ready: " + w.Detail
		}
	case WhyFinished:
		return "its program has ended with exit code 0"
	case WhyUpgrade:
		return "upgraded: " + w.Detail
	case WhyReboot:
		return "the machine was restarted"
	case WhyReset:
		return "the machine is recycled"
	case WhyRetry:
		return "tried again"
	case WhyNeedsRestart:
		return "waits for its turn to restart with changed imports"
	case WhyRestarting:
		return "restarts with changed imports"
	case WhyRestarted:
		return "has its present imports"
	case WhyDoneBefore:
		return "has succeeded before, and is not run again"
	case WhyReport:
		return "as asked by the manager"
	}
	return string(w.Kind)
}

// succeeded returns constants for the usual recipes, because a large trace keeps millions of these texts.
func succeeded(recipe string) string {
	switch recipe {
	case "deploy":
		return "deploy succeeded"
	case "start":
		return "start succeeded"
	}
	return recipe + " succeeded"
}

// Words returns the reason as text; "" when there is none.
func (w Why) Words() i18n.Text { return i18n.Raw(w.String()) }
