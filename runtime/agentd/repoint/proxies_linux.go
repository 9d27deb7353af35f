package repoint

import (
	"os"
	"strconv"
	"syscall"

	"github.com/roboconf/workbench/internal/sys/procstat"
)

// reloadSignals holds the signal with which the master process of each proxy reloads without dropping a request. See
// "Controlling nginx", the section "Stopping and restarting HAProxy" of its management guide, and "Stopping and
// Restarting Apache HTTP Server".
var reloadSignals = map[string]syscall.Signal{
	"nginx":     syscall.SIGHUP,
	"openresty": syscall.SIGHUP,
	"haproxy":   syscall.SIGUSR2,
	"httpd":     syscall.SIGUSR1,
	"apache2":   syscall.SIGUSR1,
}

// findProxy implements Container.FindProxy. It must only be called in a container, because it looks at all processes.
func findProxy() func() error {
	entries, _ := os.ReadDir("/proc") // Without it, no proxy is found.

	var all []procstat.Stat
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}

		if p, err := procstat.Read(pid); err == nil {
			all = append(all, p)
		}
	}

	master, found := findMaster(all)
	if !found {
		return nil
	}

	return func() error { return syscall.Kill(master.PID, reloadSignals[master.Name]) }
}

// findMaster returns the process of a proxy that has workers, and that handles its reload signal. The signal would end
// any other process of that name, such as the httpd of BusyBox.
func findMaster(all []procstat.Stat) (procstat.Stat, bool) {
	byPID := map[int]procstat.Stat{}
	for _, p := range all {
		byPID[p.PID] = p
	}

	for _, worker := range all {
		master := byPID[worker.Parent]
		signal, isProxy := reloadSignals[master.Name]

		if isProxy && worker.Name == master.Name && master.CaughtSignals&(1<<(signal-1)) != 0 {
			return master, true
		}
	}

	return procstat.Stat{}, false
}
