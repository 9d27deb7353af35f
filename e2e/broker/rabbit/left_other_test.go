//go:build e2e && unix && !linux

package rabbit_test

import (
	"testing"
)

// nothingRuns needs the environment of processes, which this system does not show.
func nothingRuns(*testing.T, string) {}
