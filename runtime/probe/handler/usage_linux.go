package handler

import (
	"os"
	"time"
)

// ticksPerSecond is the unit of times in /proc/stat. sysconf(_SC_CLK_TCK) returns 100 on all architectures that Go
// supports.
const ticksPerSecond = 100

// MachineUsage returns the CPU time that this container or host has used, and its used memory in bytes.
func MachineUsage() (used time.Duration, memory int64, known bool) {
	k := &kernelReader{root: os.DirFS("/")}
	var seconds, bytes float64
	if dir := k.cgroupDir("memory"); dir != "" {
		seconds = k.groupCPUTime(k.cgroupDir("cpuacct"))
		bytes = k.groupMemoryBytes(dir)
	} else {
		times := k.readWords("proc/stat")
		for _, field := range []int{1, 2, 3, 6, 7} { // user, nice, system, irq, softirq (proc_stat(5))
			seconds += numberAt(times, field) / ticksPerSecond
		}
		bytes = 1024 * (k.readNumber("proc/meminfo", "MemTotal:") - k.readNumber("proc/meminfo", "MemAvailable:"))
	}

	return time.Duration(seconds * float64(time.Second)), int64(bytes), k.err == nil && seconds >= 0 && bytes >= 0
}
