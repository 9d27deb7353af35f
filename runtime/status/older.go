package status

import (
	"cmp"
	"encoding/json"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
)

// rolloutJSON is RolloutStatus without its methods.
type rolloutJSON RolloutStatus

// MarshalJSON also writes a status that a program has filled with strings.
func (r RolloutStatus) MarshalJSON() ([]byte, error) { return json.Marshal(rolloutJSON(r.withTexts())) }

// UnmarshalJSON also reads the status of an older manager.
func (r *RolloutStatus) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*rolloutJSON)(r))
	*r = r.Completed()
	return err
}

// Completed returns a status that was read, with its texts in both forms and with a cause.
func (r RolloutStatus) Completed() RolloutStatus {
	r = r.withTexts()
	r.Reason, r.Stage, r.NoReturn = r.ReasonText.String(), r.StageText.String(), r.NoReturnText.String()
	r.Stages = i18n.Strings(r.StageTexts)
	if r.Cause.Kind == "" && r.Reason != "" {
		r.Cause = olderCause(r.Reason, r.Stage)
	}

	return r
}

func (r RolloutStatus) withTexts() RolloutStatus {
	r.ReasonText = cmp.Or(r.ReasonText, i18n.Raw(r.Reason))
	r.StageText = cmp.Or(r.StageText, i18n.Raw(r.Stage))
	r.NoReturnText = cmp.Or(r.NoReturnText, i18n.Raw(r.NoReturn))

	if r.StageTexts == nil {
		r.StageTexts = i18n.RawAll(r.Stages)
	}

	return r
}

// olderCause classifies the reason of a manager or a store that has no causes. These literals never change.
func olderCause(reason, stage string) RolloutCause {
	if reason == "on request" {
		return RolloutCause{Kind: CauseRequest}
	}

	if detail, atGate := strings.CutPrefix(reason, stage+": "); atGate {
		if detail == "waits for promote" {
			return RolloutCause{Kind: CausePromotion, Detail: i18n.Raw(detail)}
		}
		return RolloutCause{Kind: CauseUnknown, Detail: i18n.Raw(detail)}
	}

	if path, rest, _ := strings.Cut(reason, ": "); strings.HasPrefix(path, "/") && strings.HasPrefix(rest, "stop: ") {
		return RolloutCause{Kind: CauseFailure, Path: path, Operation: "stop"}
	}

	return RolloutCause{Kind: CauseUnknown}
}

// OlderAction returns the action of a record that an earlier version wrote, from its kind and its text.
func OlderAction(kind, text string) Action {
	switch {
	case kind == "operation":
		return olderOperation(text)
	case kind == "refusal":
		request, reason, found := strings.Cut(text, ": ")
		if a := olderOperation(request); found && a.Verb == VerbRequest {
			a.Reason = i18n.Raw(reason)
			return a
		}
	case kind == "change" && text == "added":
		return Action{Verb: VerbAdd}
	case kind == "change" && text == "removed":
		return Action{Verb: VerbRemove}
	}

	return Action{}
}

var olderVerbs = map[string]Verb{
	"deploy and start ": VerbStartAll, "stop ": VerbStopAll, "undeploy ": VerbUndeployAll,
	"add ": VerbAdd, "remove ": VerbRemove,
}

func olderOperation(text string) Action {
	for prefix, verb := range olderVerbs { // any order: at most one fits
		if path, found := strings.CutPrefix(text, prefix); found {
			return Action{Verb: verb, Path: path}
		}
	}

	switch verb, rest, several := strings.Cut(text, " "); {
	case verb == "request":
		name, path, _ := strings.Cut(rest, " of ")
		if state, err := lifecycle.ParseState(name); err == nil {
			return Action{Verb: VerbRequest, Path: path, State: state}
		}
	case verb == "rename":
		if path, name, found := strings.Cut(rest, " to "); found {
			return Action{Verb: VerbRename, Path: path, Name: name}
		}
	case !several && text != strings.ToLower(text):
		return Action{Verb: VerbInternal}
	}

	return Action{Verb: VerbOther}
}
