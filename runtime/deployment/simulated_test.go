package deployment

import (
	"os"
	"testing"
)

func TestOnlyProcessesReadDurations(t *testing.T) {
	t.Parallel()
	if _, err := os.Stat((Handle{Record: Record{Dir: t.TempDir()}}).simulationFile()); err == nil {
		t.Error("agents of containers are told of a file that they do not see")
	}
}
