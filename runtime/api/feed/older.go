package feed

import "strings"

// Run returns Command and Origin, which an older manager has only in Text.
func (e *Event) Run() (command, origin string) {
	if e.What != Executed || e.Command != "" {
		return e.Command, e.Origin
	}
	command, origin, _ = strings.Cut(strings.TrimPrefix(e.Text, "command "), ", run by ")
	if end := strings.IndexAny(origin, " ,"); end >= 0 {
		origin = origin[:end]
	}
	return command, origin
}
