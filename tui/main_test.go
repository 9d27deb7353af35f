package tui_test

import (
	"flag"
	"runtime/debug"
	"testing"
)

// TestMain collects garbage less often, except for benchmarks. The tests draw thousands of frames with a small heap,
// and would spend a third of their time in the collector.
func TestMain(m *testing.M) {
	flag.Parse()
	if flag.Lookup("test.bench").Value.String() == "" {
		debug.SetGCPercent(400)
	}
	m.Run()
}
