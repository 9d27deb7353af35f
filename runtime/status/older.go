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

// MarshalJSON encodes the status. It falls back to the English fields if the translatable ones are not set.
func (r RolloutStatus) MarshalJSON() ([]byte, error) { return json.Marshal(rolloutJSON(r.withTexts())) }

// UnmarshalJSON decodes a status, including one from an older manager, and completes it.
func (r *RolloutStatus) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*rolloutJSON)(r))
	*r = r.Completed()
	return err
}

// Completed returns a copy of a decoded status with both the English and the translatable texts filled in, and with a
// cause inferred if it has none.
func (r RolloutStatus) Completed() RolloutStatus {
	r = r.withTexts()
	r.Reason, r.Stage, r.NoReturn = r.ReasonText.String(), r.StageText.String(), r.NoReturnText.String()
	r.Stages = i18n.Strings(r.StageTexts)
	if r.Cause.Kind == "" && r.Reason != "" {
		r.Cause = inferCause(r.Reason, r.Stage)
	}

	return r
}

// withTexts returns a copy in which each missing translatable text is filled in from its English field.
func (r RolloutStatus) withTexts() RolloutStatus {
	r.ReasonText = cmp.Or(r.ReasonText, i18n.Raw(r.Reason))
	r.StageText = cmp.Or(r.StageText, i18n.Raw(r.Stage))
	r.NoReturnText = cmp.Or(r.NoReturnText, i18n.Raw(r.NoReturn))

	if r.StageTexts == nil {
		r.StageTexts = i18n.RawAll(r.Stages)
	}

	return r
}

// inferCause derives the cause from the reason text of an older manager or store, which has no causes. The literals in
// it must never change.
func inferCause(reason, stage string) RolloutCause {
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

// OlderAction infers the action of a history record that an earlier version wrote from the record's kind and text.
func OlderAction(kind, text string) Action {
	switch {
	case kind == "operation":
		return inferOperationAction(text)
	case kind == "refusal":
		request, reason, found := strings.Cut(text, ": ")
		if a := inferOperationAction(request); found && a.Verb == VerbRequest {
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

// inferOperationAction derives an Action from the English text with which an older version described an operation. A
// single word with a capital letter gives VerbInternal, and any other unknown text gives VerbOther.
func inferOperationAction(text string) Action {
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
