package handler

import (
	"os"
	"runtime"
	"strings"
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
		seconds = busySeconds(k.readWords("proc/stat"))
		bytes = 1024 * (k.readNumber("proc/meminfo", "MemTotal:") - k.readNumber("proc/meminfo", "MemAvailable:"))
	}

	return time.Duration(seconds * float64(time.Second)), int64(bytes), k.err == nil && seconds >= 0 && bytes >= 0
}

// busySeconds returns how long the CPUs of the host have been busy, from the words of /proc/stat.
func busySeconds(stat []string) (seconds float64) {
	for _, field := range []int{1, 2, 3, 6, 7} { // user, nice, system, irq, softirq (proc_stat(5))
		seconds += numberAt(stat, field) / ticksPerSecond
	}

	return seconds
}

// ReadHostUsage returns the CPUs of the host and their use, or the zero value if they are not known.
func ReadHostUsage() HostUsage {
	return (&kernelReader{root: os.DirFS("/")}).hostUsage(runtime.NumCPU())
}

// hostUsage implements ReadHostUsage. allowed is the number of CPUs on which this process may run.
func (k *kernelReader) hostUsage(allowed int) HostUsage {
	stat := k.readWords("proc/stat")

	var u HostUsage
	for _, word := range stat {
		if strings.HasPrefix(word, "cpu") && word != "cpu" {
			u.Cores++
		}
	}

	if u.Cores == 0 {
		return u
	}

	u.Time = time.Duration(busySeconds(stat) * float64(time.Second))
	if limit := k.groupCPUQuota(float64(allowed)); limit < float64(u.Cores) {
		u.Limit = limit
	}

	return u
}
