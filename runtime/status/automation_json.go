package status

import (
	"bytes"
	"encoding/json"

	"github.com/roboconf/workbench/internal/i18n"
)

// These types are the status types without their JSON methods. Each text has both a string field and a translatable
// field, because the string fields are part of a released API. Decoding JSON sets both.
type (
	automationJSON Automation
	ruleJSON       RuleStatus
	resultJSON     Result
)

// UnmarshalJSON decodes the status, and fills in the English Alarms.
func (a *Automation) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*automationJSON)(a))
	a.Alarms = i18n.Strings(a.AlarmTexts)
	return err
}

// MarshalJSON encodes the status. It falls back to the English fields if the translatable ones are not set.
func (r RuleStatus) MarshalJSON() ([]byte, error) {
	r.HoldText = r.HoldWords()
	if r.AskTexts == nil {
		r.AskTexts = mapValues(r.Asks, i18n.Raw)
	}
	return marshalUnescaped(ruleJSON(r))
}

// UnmarshalJSON decodes the status, and fills in the English fields.
func (r *RuleStatus) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*ruleJSON)(r))
	*r = r.Completed()
	return err
}

// Completed returns a copy of the status with the English fields filled in from the translatable ones.
func (r RuleStatus) Completed() RuleStatus {
	r.Hold, r.Asks = r.HoldText.String(), mapValues(r.AskTexts, i18n.Text.String)
	return r
}

// MarshalJSON encodes the result. It falls back to Reason if ReasonText is not set.
func (r Result) MarshalJSON() ([]byte, error) {
	r.ReasonText = r.ReasonWords()
	return marshalUnescaped(resultJSON(r))
}

// UnmarshalJSON decodes the result, and fills in the English Reason.
func (r *Result) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*resultJSON)(r))
	r.Reason = r.ReasonText.String()
	return err
}

func mapValues[From, To any](from map[string]From, convert func(From) To) map[string]To {
	if from == nil {
		return nil
	}

	to := make(map[string]To, len(from))
	for key, value := range from { // the order does not matter
		to[key] = convert(value)
	}

	return to
}

// marshalUnescaped encodes value without escaping HTML, which leaves that decision to the caller's encoder.
func marshalUnescaped(value any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(value)
	return b.Bytes(), err
}
