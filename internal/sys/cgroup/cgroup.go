// Package cgroup reads how often the processes of a container have run into its limits.
package cgroup

import (
	"io/fs"
	"os"
	"strconv"
	"strings"
)

// Events counts what the limits of a control group have prevented since it was created.
type Events struct {
	// MemoryKills is the number of processes that were killed for lack of memory.
	MemoryKills int
	// RefusedForks is the number of processes and threads that could not be created.
	RefusedForks int
}

// Own returns the events of the container that this process runs in. Counters that cannot be read are 0.
func Own() Events { return Read(os.DirFS("/sys/fs/cgroup")) }

// Read returns the events of the control group that is mounted at fsys, in version 1 or 2.
func Read(fsys fs.FS) Events {
	return Events{
		MemoryKills:  readCounter(fsys, "oom_kill", "memory.events", "memory/memory.oom_control"),
		RefusedForks: readCounter(fsys, "max", "pids.events", "pids/pids.events"),
	}
}

// readCounter returns the number after a name in the first of the files that has this name.
func readCounter(fsys fs.FS, name string, files ...string) int {
	for _, file := range files {
		text, _ := fs.ReadFile(fsys, file) // only the files of one version exist

		for line := range strings.Lines(string(text)) {
			if digits, found := strings.CutPrefix(line, name+" "); found {
				count, _ := strconv.Atoi(strings.TrimSpace(digits)) // the kernel writes a number
				return count
			}
		}
	}

	return 0
}
