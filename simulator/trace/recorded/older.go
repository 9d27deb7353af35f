package recorded

import (
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/operation"
)

// olderWords returns the operation in a record that an earlier version wrote as a translatable text, or "" if the
// record's text is not a line that users can type.
func olderWords(r api.Record) i18n.Text {
	if r.Action.Verb != "" {
		return ""
	}

	op, err := operation.Read(r.Text.String())
	if err != nil {
		return ""
	}

	return i18n.Merge(r.Text.String(), operation.Text(op))
}
