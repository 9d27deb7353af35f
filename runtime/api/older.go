package api

import (
	"encoding/json"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// UnmarshalJSON decodes a report either from an object or from the plain string that older managers send.
func (r *Report) UnmarshalJSON(data []byte) error {
	var line string
	if json.Unmarshal(data, &line) != nil {
		type fields Report
		return json.Unmarshal(data, (*fields)(r))
	}

	*r = Report{Text: i18n.Raw(line)}
	if what, ok := strings.CutPrefix(line, "not undeployed cleanly: "); ok {
		r.Unclean = i18n.Raw(what)
	}

	return nil
}
