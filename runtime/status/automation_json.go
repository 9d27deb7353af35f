package status

import (
	"bytes"
	"encoding/json"

	"github.com/roboconf/workbench/internal/i18n"
)

// Released fields are strings, so their texts have two forms. Reading JSON sets both.
type (
	automationJSON Automation
	ruleJSON       RuleStatus
	resultJSON     Result
)

// UnmarshalJSON implements json.Unmarshaler.
func (a *Automation) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*automationJSON)(a))
	a.Alarms = i18n.Strings(a.AlarmTexts)
	return err
}

// MarshalJSON implements json.Marshaler.
func (r RuleStatus) MarshalJSON() ([]byte, error) {
	r.HoldText = r.HoldWords()
	if r.AskTexts == nil {
		r.AskTexts = mapValues(r.Asks, i18n.Raw)
	}
	return marshal(ruleJSON(r))
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *RuleStatus) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*ruleJSON)(r))
	*r = r.Completed()
	return err
}

// Completed returns the status with the English form of its texts.
func (r RuleStatus) Completed() RuleStatus {
	r.Hold, r.Asks = r.HoldText.String(), mapValues(r.AskTexts, i18n.Text.String)
	return r
}

// MarshalJSON implements json.Marshaler.
func (r Result) MarshalJSON() ([]byte, error) {
	r.ReasonText = r.ReasonWords()
	return marshal(resultJSON(r))
}

// UnmarshalJSON implements json.Unmarshaler.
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

// marshal leaves it to the encoder of the caller whether HTML is escaped.
func marshal(value any) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	err := e.Encode(value)
	return b.Bytes(), err
}
