package message

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// Why is the reason for a change of an instance, as data. Users see it on a timeline.
type Why struct {
	Kind   WhyKind
	Prefix string // the prefix of the import, or the missing prefixes separated by ", "
	Path   string // the path of the other instance that is involved
	Detail string // the operation, or the message of a failure
	Then   string // after a failure, when the start is tried again

	DetailText, ThenText i18n.Text `json:",omitempty"` // the translatable forms; see i18n.Split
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
	WhyCrashed       WhyKind = "crashed"        // its service exited unexpectedly, as Detail says
	WhyUnready       WhyKind = "unready"        // its service fails its check, as Detail says
	WhyReady         WhyKind = "ready"          // its service passes its check; Detail may have a note
	WhyPortsClosed   WhyKind = "ports.closed"   // its program counts as ready, although the ports in Detail are closed
	WhyFinished      WhyKind = "finished"       // the program of its image has exited with code 0
	WhyUpgrade       WhyKind = "upgrade"        // it got another version, by the Upgrade in Detail
	WhyRetry         WhyKind = "retry"          // a failed start is tried again
	WhyNeedsRestart  WhyKind = "restart.needed" // only a restart applies its changed imports
	WhyRestarting    WhyKind = "restarting"     // its process is being replaced for changed imports
	WhyRestarted     WhyKind = "restarted"      // its process has been replaced
	WhyDoneBefore    WhyKind = "done"           // the job is not run, because it has succeeded before
)

// String returns Words in English.
func (w Why) String() string { return w.Words().String() }

func (w Why) detailWords() i18n.Text { return i18n.Merge(w.Detail, w.DetailText) }
func (w Why) thenWords() i18n.Text   { return i18n.Merge(w.Then, w.ThenText) }

// Words returns the reason as a translatable text, or "" if there is none.
func (w Why) Words() i18n.Text {
	switch w.Kind {
	case WhyRequest:
		return "on request"
	case WhyModel:
		return "received its model"
	case WhyImportAdded:
		return i18n.Textf("%s appeared, from %s", w.Prefix, w.Path)
	case WhyImportChanged:
		return i18n.Textf("%s changed, from %s", w.Prefix, w.Path)
	case WhyImportLost:
		return i18n.Textf("%s disappeared, from %s", w.Prefix, w.Path)
	case WhyMissing:
		return i18n.Textf("waits for %s", w.Prefix)
	case WhyParentWaits:
		return i18n.Textf("waits for its parent %s", w.Path)
	case WhyParentStarted:
		return i18n.Textf("its parent %s started", w.Path)
	case WhyAncestor:
		return i18n.Textf("follows %s", w.Path)
	case WhyRecipe:
		return succeededWords(w.Detail)
	case WhyFailed:
		if w.Then != "" {
			return i18n.Textf("%s failed, %s", w.Detail, w.thenWords())
		}
		return FailedWords(w.Detail)
	}

	return w.otherWords()
}

// otherWords returns the text for the less common kinds, which Words does not handle itself.
func (w Why) otherWords() i18n.Text {
	switch w.Kind {
	case WhyInterrupted:
		return i18n.Textf("%s was interrupted", w.Detail)
	case WhyCrashed:
		return i18n.Textf("crashed: %s", w.Symptom())
	case WhyUnready:
		return i18n.Textf("not ready: %s", w.detailWords())
	case WhyReady:
		if w.Detail != "" {
			return i18n.Textf("ready: %s", readyNote(w.Detail))
		}
		return "[[state]]ready"
	case WhyPortsClosed:
		return i18n.Textf("ready, but nothing listens on port %s", w.Detail)
	case WhyFinished:
		return "its program exited with code 0"
	case WhyUpgrade:
		return i18n.Textf("upgraded: %s", w.Detail)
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

	return i18n.Raw(string(w.Kind))
}

// succeededWords returns the text that says that a recipe has succeeded. It returns constants for the common recipes,
// because a large trace keeps millions of these texts.
func succeededWords(recipe string) i18n.Text {
	switch recipe {
	case "deploy":
		return "deploy succeeded"
	case "start":
		return "start succeeded"
	}
	return i18n.Textf("%s succeeded", recipe)
}

// FailedWords returns the text that says that an operation has failed.
func FailedWords(operation string) i18n.Text {
	switch operation {
	case lifecycle.Deploy.String():
		return "deploy failed"
	case lifecycle.Start.String():
		return "start failed"
	case lifecycle.Update.String():
		return "update failed"
	case lifecycle.Stop.String():
		return "stop failed"
	case lifecycle.Undeploy.String():
		return "undeploy failed"
	}

	return i18n.Textf("%s failed", operation)
}

// Symptom describes how a service has crashed and what happens next, or why it is not ready.
func (w Why) Symptom() i18n.Text {
	if w.Kind == WhyCrashed && w.Then != "" {
		return i18n.Textf("%s, %s", w.detailWords(), w.thenWords())
	}
	return w.detailWords()
}
