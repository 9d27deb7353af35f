package managerd

import (
	"testing"
	"time"
)

func TestAnAgentWhoseClockIsBehindIsHeardAfterTheBacklog(t *testing.T) {
	opened := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	connected := opened.Add(time.Minute)
	old := opened.Add(-time.Hour)

	b := backlog{opened: opened}
	b.recordConnection(connected)
	if !b.contains(old, connected) || b.contains(connected, connected) {
		t.Error("directly after the connection, exactly the older heartbeats must be ignored")
	}

	later := connected.Add(backlogWindow)
	b.recordConnection(later)
	if b.contains(old, later) {
		t.Error("an agent whose clock is an hour behind is still ignored")
	}
}
