package handler

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/sys/procstat"
	"github.com/roboconf/workbench/runtime/probe"
)

// newProcessCheck returns a Func that measures the processes of a program. It measures whether there are any, their
// number, their CPU use since the last check in percent of one CPU, or their memory in MiB. The processes are found by
// the name of the program, or by a part of the command line if the source has several words.
func newProcessCheck(c *probe.Check, _ *Instance) Func {
	var before map[string]float64 // the CPU time by process
	var looked time.Time
	return func(context.Context) ([]probe.Measurement, error) {
		all, err := findProcesses(c.Source)
		if err != nil {
			return nil, err
		}

		info := fmt.Sprintf("%d processes of %s", len(all), c.Source)

		memory := 0.0
		now := map[string]float64{}
		used := 0.0
		for _, p := range all {
			memory += p.memory
			now[p.id] = p.cpuTime
			used += p.cpuTime - before[p.id]
		}

		first := looked.IsZero()
		since := time.Since(looked)
		before = now
		looked = time.Now()

		switch c.Name {
		case "alive":
			return singleResult(boolMeasurement(len(all) > 0), info)
		case "dead":
			return singleResult(boolMeasurement(len(all) == 0), info)
		case "count":
			return singleResult(probe.Number("", float64(len(all))), info)
		}

		switch {
		case len(all) == 0:
			return nil, fmt.Errorf("no process of %s runs", c.Source)
		case c.Name == "memory":
			return singleResult(roundedMeasurement(memory), info)
		case first:
			return nil, nil
		}

		return singleResult(roundedMeasurement(100*used/since.Seconds()), info)
	}
}

// processInfo describes a running process.
type processInfo struct {
	id      string  // the pid and the start time, because pids are reused
	cpuTime float64 // in seconds
	memory  float64 // in MiB
}

// findProcesses returns the processes of a program, except this process.
func findProcesses(program string) (list []processInfo, err error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}

	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil || pid == os.Getpid() {
			continue
		}

		stat, errStat := procstat.Read(pid)
		line, errLine := os.ReadFile("/proc/" + e.Name() + "/cmdline")
		if errStat != nil || errLine != nil {
			continue // it has exited
		}

		if p, ok := matchProcess(stat, line, program); ok {
			list = append(list, p)
		}
	}

	return list, nil
}

// matchProcess describes a process, and reports whether it runs a program. line is the content of /proc/PID/cmdline,
// whose arguments end with a NUL (proc(5)).
func matchProcess(stat procstat.Stat, line []byte, program string) (p processInfo, ok bool) {
	if stat.HasExited() {
		return p, false
	}

	first, _, _ := bytes.Cut(line, []byte{0})
	command := strings.TrimSpace(string(bytes.ReplaceAll(line, []byte{0}, []byte{' '})))
	switch {
	case strings.Contains(program, " "):
		ok = strings.Contains(command, program)
	case strings.Contains(program, "/"):
		ok = string(first) == program
	default:
		ok = stat.Name == program || filepath.Base(string(first)) == program
	}

	return processInfo{
		id:      strconv.Itoa(stat.PID) + " " + stat.StartTime,
		cpuTime: stat.CPUTime.Seconds(),
		memory:  float64(stat.ResidentPages) * float64(os.Getpagesize()) / (1 << 20),
	}, ok
}
