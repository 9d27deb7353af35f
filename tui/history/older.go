package history

import (
	"strings"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
)

// Entries from trace files and stored histories have no Detail, so the functions here parse their text. The string
// literals must never change.

// olderAddress extracts the address from the text of an entry about a new machine. It returns "" for other entries.
func olderAddress(e trace.Entry) string {
	if address, created := strings.CutPrefix(e.Text, "created, "); created {
		return address
	}
	return ""
}

// olderFailure extracts the failure from the text of an entry.
func olderFailure(e trace.Entry) *lifecycle.Failure {
	operation, message, split := strings.Cut(e.Text, ": ")
	switch {
	case e.Kind == trace.Recipe:
		operation = e.From
	case !split:
		operation = "recipe"
	case operation == "crashed":
		operation = lifecycle.Crashed
	case operation == "not ready":
		operation = lifecycle.Unready
	}

	if !split {
		return lifecycle.Failure{Operation: operation}.Because(e.Words)
	}

	return &lifecycle.Failure{Operation: operation, Message: message}
}
