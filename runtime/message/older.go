package message

import (
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
)

// InferInterrupted sets Interrupted in a result that was just read from an earlier agent, which only reported the
// interruption in its reason.
func (r *RequestResult) InferInterrupted() {
	r.Interrupted = r.Interrupted || (r.Text == "" && strings.HasPrefix(r.Reason, "interrupted"))
}

// readyNote turns the note of a ready service, which agents send in English, into a translatable text.
func readyNote(note string) i18n.Text {
	address, rest, _ := strings.Cut(strings.TrimPrefix(note, "listens on "), "; port ")
	port, _ := strconv.Atoi(strings.TrimSuffix(rest, " is relayed to it")) // Merge keeps any other note
	return i18n.Merge(note, i18n.Textf("listens on %s; port %d is relayed to it", address, port))
}
