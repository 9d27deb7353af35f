package handler

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"math"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/roboconf/workbench/runtime/probe"
)

// newSystemCheck returns a Func that measures the machine, or the container of the agent. It measures the load, or the
// used part of the CPUs, the memory or a disk in percent (PRB-27).
func newSystemCheck(c *probe.Check, _ *Instance) Func {
	m := &resourceMeter{root: os.DirFS("/"), processors: float64(runtime.NumCPU())}
	return func(context.Context) ([]probe.Measurement, error) {
		n, err := m.measure(time.Now(), c.Source)
		if err != nil || math.IsNaN(n) {
			return nil, err
		}

		text := strconv.FormatFloat(n, 'f', 2, 64)
		return singleResult(probe.Text("", text), c.Source+": "+text)
	}
}

// resourceMeter measures one resource of the machine, and keeps what it needs from the previous measurement.
type resourceMeter struct {
	root       fs.FS
	processors float64
	times      counters
	average    float64 // the load of a container
	averaged   bool
}

// measure returns the value of a resource, or NaN if that takes a second measurement.
func (m *resourceMeter) measure(now time.Time, source string) (n float64, err error) {
	k := &kernelReader{root: m.root}
	switch what := source[:strings.IndexAny(source+" ", " \t")]; what {
	case "cpu":
		n = m.cpuPercent(k, now)
	case "load":
		n = m.loadAverage(k, now)
	case "memory":
		n = memoryPercent(k)
	case "disk":
		return diskPercent(cmp.Or(strings.TrimSpace(source[len(what):]), "/"))
	default:
		return 0, fmt.Errorf("%s is not cpu, load, memory or disk", what)
	}

	if k.err != nil {
		m.times = counters{}
		m.averaged = false
	}

	return n, k.err
}

// cpuPercent returns the used part of the CPUs since the last measurement. The first line of /proc/stat has the times
// user, nice, system, idle, iowait, irq, softirq and steal (proc(5)).
func (m *resourceMeter) cpuPercent(k *kernelReader, now time.Time) float64 {
	if dir := k.cgroupDir("cpuacct"); dir != "" {
		growth, took := m.times.add(now, map[string]float64{"used": k.groupCPUTime(dir)})
		return percent(growth["used"], took.Seconds()*k.groupCPUQuota(m.processors))
	}

	words := k.readWords("proc/stat")
	used := k.readNumber("proc/stat", "cpu")
	for _, at := range []int{2, 3, 6, 7, 8} {
		used += numberAt(words, at)
	}

	growth, _ := m.times.add(now, map[string]float64{
		"used": used,
		"all":  used + numberAt(words, 4) + numberAt(words, 5),
	})

	return percent(growth["used"], growth["all"])
}

// loadAverage returns the average number of threads that run or wait, over one minute. That is the first field of
// /proc/loadavg (proc(5)). The kernel has no load for a container, so there it is computed, with the same decay, from
// the times of running and of waiting for a CPU.
func (m *resourceMeter) loadAverage(k *kernelReader, now time.Time) float64 {
	dir := k.cgroupDir("cpuacct")
	if dir == "" {
		return k.readNumber("proc/loadavg", "")
	}

	times := k.groupWaitTimes(dir)
	times["used"] = k.groupCPUTime(dir)
	growth, took := m.times.add(now, times)
	if took == 0 {
		return math.NaN()
	}

	load := 0.0
	for _, seconds := range growth {
		load += seconds / took.Seconds()
	}

	if m.averaged {
		load += (m.average - load) * math.Exp(-took.Minutes())
	}

	m.average = load
	m.averaged = true
	return load
}

// memoryPercent returns the part of the memory that new programs cannot use. That is all but MemAvailable of
// /proc/meminfo, which is in KiB (proc(5)).
func memoryPercent(k *kernelReader) float64 {
	total := k.readNumber("proc/meminfo", "MemTotal:")
	if dir := k.cgroupDir("memory"); dir != "" {
		return k.groupMemoryPercent(dir, total*1024)
	}
	return percent(total-k.readNumber("proc/meminfo", "MemAvailable:"), total)
}

// percent returns a share from 0 to 100, or NaN for 0 of 0.
func percent(part, whole float64) float64 { return min(max(100*part/whole, 0), 100) }

// diskPercent returns the used part of the disk that has a path. Like df, it leaves out the blocks that are reserved
// for root.
func diskPercent(path string) (float64, error) {
	var s syscall.Statfs_t
	if err := syscall.Statfs(path, &s); err != nil {
		return 0, fmt.Errorf("look at the disk of %s: %w", path, err)
	}

	used := float64(s.Blocks - s.Bfree)
	usable := float64(s.Bavail)
	if used+usable == 0 {
		return 0, fmt.Errorf("the file system of %s has no size", path)
	}

	return 100 * used / (used + usable), nil
}
