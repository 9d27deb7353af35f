package present

import (
	"cmp"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/status"
)

// Rollout describes a rollout in a sentence, such as "rollout 2 is paused, upgraded 1 of 3 (on request)".
func Rollout(r status.RolloutStatus) i18n.Text {
	name := i18n.Textf("rollout %d", r.ID)
	if r.Returning {
		name = i18n.Textf("rollout %d (rollback)", r.ID)
	}

	progress := i18n.Textf("upgraded %d of %d", r.Upgraded, r.Upgrades)
	if r.Upgrades == 0 {
		progress = i18n.Textf("%d of %d steps done", r.Done, r.Steps)
	}

	if r.Reason != "" {
		progress = i18n.Textf("%s (%s)", progress, r.ReasonText)
	}

	if r.Failed {
		return i18n.Textf("[[rollout]]%s failed, %s", name, progress)
	}

	return i18n.Textf("[[rollout]]%s is %s, %s", name, r.State.Label(), progress)
}

// RolloutTitle names a rollout and its release.
func RolloutTitle(r status.RolloutStatus) i18n.Text {
	if r.Release > 0 {
		return i18n.Textf("Rollout %d, to release %d", r.ID, r.Release)
	}
	return i18n.Textf("Rollout %d", r.ID)
}

// haltedLabels has labels for the states in which an open rollout does not continue.
var haltedLabels = map[status.RolloutState]i18n.Text{
	status.RolloutPaused: "rollout paused", status.RolloutStalled: "rollout stalled",
}

// RolloutLabel returns the state of an open rollout, for a badge.
func RolloutLabel(r status.RolloutStatus) i18n.Text {
	switch {
	case r.Failed:
		return "rollout failed"
	case haltedLabels[r.State] != "":
		return haltedLabels[r.State]
	case r.Stage != "":
		return "rollout at a gate"
	}

	return "rolling out"
}

// RolloutProgress returns the state and the progress of an open rollout, such as "rollout paused 1/3".
func RolloutProgress(r status.RolloutStatus) i18n.Text {
	done, all := r.Progress()
	return i18n.Textf("%s %d/%d", cmp.Or(haltedLabels[r.State], "rollout"), done, all)
}

// RolloutStage returns the progress of an open rollout, and its stage if it is at a gate.
func RolloutStage(r status.RolloutStatus) i18n.Text {
	return i18n.Join(": ", RolloutProgress(r), r.StageText)
}

// StageLabel describes the stage at an index, and says whether the rollout has passed it.
func StageLabel(r status.RolloutStatus, index int) i18n.Text {
	switch {
	case index < r.Passed:
		return i18n.Textf("passed: %s", r.StageTexts[index])
	case index == r.Passed && r.Stage != "":
		return i18n.Textf("at this gate: %s", r.StageTexts[index])
	}
	return i18n.Textf("to come: %s", r.StageTexts[index])
}

// Gate describes the gate that a rollout is at. clock formats a time.
func Gate(r status.RolloutStatus, clock func(time.Time) string) i18n.Text {
	if r.Until.IsZero() || r.State != status.RolloutRunning {
		return i18n.Textf("at a gate: %s", r.StageText)
	}
	return i18n.Textf("at a gate until %s: %s", clock(r.Until), r.StageText)
}

// RolloutWait returns what an open rollout is waiting for. It adds the remaining time, unless now is zero.
func RolloutWait(r status.RolloutStatus, now time.Time) i18n.Text {
	switch {
	case r.Failed, r.State != status.RolloutRunning:
	case r.Cause.Kind == status.CausePromotion: // "promote" alone is the name of a lens
		return "waits until you promote it to the next stage"
	case r.Until.After(now) && !now.IsZero():
		left := rollout.Duration(r.Until.Sub(now).Round(time.Second))
		return i18n.Textf("%s (%s)", r.Detail(), i18n.Textf("%s to go", left))
	}

	return r.Detail()
}

// RolloutTag returns the part that an instance has in a rollout, such as "surge", or "new w13" for a new instance with
// the weight 13. It returns "" if the instance has no part.
func RolloutTag(s status.Status) i18n.Text {
	var surge, weight i18n.Text
	if s.Surge {
		surge = "surge"
	}

	if s.Weight != nil {
		weight = i18n.Textf("w%d", *s.Weight)
	}

	return i18n.Join(" ", surge, ageTexts[s.Age], weight)
}

// Age returns the word "old" or "new" for an instance in a rollout.
func Age(a rollout.Age) i18n.Text { return ageTexts[a] }

var ageTexts = map[rollout.Age]i18n.Text{rollout.Old: "old", rollout.New: "new"}

// Command returns the command line with a verb and arguments that acts on the deployment being presented.
type Command func(verb, arguments string) string

// RolloutAdvice suggests the commands for a rollout that is at a gate or does not continue automatically, and says if
// it can no longer be rolled back. For other rollouts it returns "".
func RolloutAdvice(r status.RolloutStatus, command Command) i18n.Text {
	return i18n.Join("; ", RolloutOptions(r, command)...)
}

// RolloutOptions returns the parts of RolloutAdvice, for one line each.
func RolloutOptions(r status.RolloutStatus, command Command) []i18n.Text {
	if !r.Open() || (r.State == status.RolloutRunning && r.Stage == "" && r.NoReturn == "" && !r.Returning) {
		return nil
	}

	var resume, promote i18n.Text
	if r.State == status.RolloutPaused {
		resume = i18n.Textf("%s resumes it", command("do", "continue rollout"))
	}

	if r.Stage != "" {
		promote = PromotionAdvice(command)
	}

	abort := i18n.Textf("%s rolls back to the last good release", command("do", "abort rollout"))
	if r.NoReturn != "" {
		abort = i18n.Textf("it cannot be aborted any more: %s", r.NoReturnText)
	} else if r.Returning {
		abort = i18n.Textf(`%s returns without waiting for "at least"`, command("rollback", "--at-once"))
	}

	return slices.DeleteFunc([]i18n.Text{resume, promote, abort}, func(text i18n.Text) bool { return text == "" })
}

// PromotionAdvice names the command that passes a gate.
func PromotionAdvice(command Command) i18n.Text {
	return i18n.Textf("%s passes the gate", command("do", "promote rollout"))
}
