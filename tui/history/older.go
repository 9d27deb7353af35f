package history

import (
	"strings"

	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/simulator/trace"
)

// Entries of trace files and of stored histories have no Detail. The literals here are frozen.

// olderAddress returns the address in the entry of a new machine; "" for other entries.
func olderAddress(e trace.Entry) string {
	if address, created := strings.CutPrefix(e.Text, "created, "); created {
		return address
	}
	return ""
}

// olderFailure returns the failure in the text of an entry.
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
