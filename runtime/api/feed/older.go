package feed

import (
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// Injected returns the injected fault that the event reports, or "" if there is none. Older managers only mention the
// fault in the text.
func (e Event) Injected() i18n.Text {
	if e.Fault != "" {
		return e.Fault
	}

	if fault, found := strings.CutPrefix(e.Text.String(), "fault: "); found {
		return i18n.Raw(fault)
	}

	return ""
}

// Run returns the event's Command and Origin. For an older manager, it extracts them from Text.
func (e *Event) Run() (command, origin string) {
	if e.What != Executed || e.Command != "" {
		return e.Command, e.Origin
	}

	command, origin, _ = strings.Cut(strings.TrimPrefix(e.Text.String(), "command "), ", run by ")
	if end := strings.IndexAny(origin, " ,"); end >= 0 {
		origin = origin[:end]
	}

	return command, origin
}
