package repoint

import (
	"syscall"
	"testing"

	"github.com/roboconf/workbench/internal/sys/procstat"
)

func TestOnlyAMasterThatHandlesItsSignalIsFound(t *testing.T) {
	const handlesHUP = 1 << (syscall.SIGHUP - 1)

	master := procstat.Stat{PID: 7, Parent: 1, Name: "nginx", CaughtSignals: handlesHUP}
	worker := procstat.Stat{PID: 8, Parent: 7, Name: "nginx", CaughtSignals: handlesHUP}
	busybox := []procstat.Stat{
		{PID: 3, Parent: 1, Name: "httpd", CaughtSignals: handlesHUP}, {PID: 4, Parent: 3, Name: "httpd"},
	}

	for name, c := range map[string]struct {
		processes []procstat.Stat
		want      int
	}{
		"nginx":               {append(busybox, master, worker), master.PID},
		"nginx that starts":   {[]procstat.Stat{master}, 0},
		"BusyBox with a call": {busybox, 0},
	} {
		if got, _ := findMaster(c.processes); got.PID != c.want {
			t.Errorf("%s: found the process %d, want %d", name, got.PID, c.want)
		}
	}
}
