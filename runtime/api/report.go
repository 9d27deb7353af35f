package api

import (
	"encoding/json"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Report is a line of progress. In a response it is a string, unless the client has set Caller.Texts.
type Report struct {
	Text i18n.Text `json:"text"`
	// Unclean names a stop or undeploy recipe that failed or was killed, if the line is about one.
	Unclean i18n.Text `json:"unclean,omitempty"`
}

// UnmarshalJSON also reads the bare sentences that earlier managers send.
func (r *Report) UnmarshalJSON(data []byte) error {
	var line string
	if json.Unmarshal(data, &line) != nil {
		type fields Report
		return json.Unmarshal(data, (*fields)(r))
	}
	*r = Report{Text: i18n.Raw(line)}
	if what, is := strings.CutPrefix(line, "not undeployed cleanly: "); is {
		r.Unclean = i18n.Raw(what)
	}
	return nil
}
