package up

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/present"
)

func TestOnlyAnExitDuringAnotherStartIsTooEarly(t *testing.T) {
	exit := time.Unix(100, 0)
	web := present.ServiceSummary{Name: "web", State: present.ServiceFailed, ExitCode: 1, Since: exit}

	for readyAfter, want := range map[time.Duration]string{time.Second: "web db", -time.Second: " "} {
		db := present.ServiceSummary{Name: "db", State: present.ServiceRunning, Since: exit.Add(readyAfter)}

		if failed, late := exitedTooEarly([]present.ServiceSummary{db, web}); failed+" "+late != want {
			t.Errorf("with a database that is ready %v after the exit: got %q and %q", readyAfter, failed, late)
		}
	}
}
