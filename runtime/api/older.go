package api

import (
	"encoding/json"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// UnmarshalJSON also reads the bare sentences that earlier managers send.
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
