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

	"github.com/roboconf/workbench/runtime/probe"
)

// processes measures the processes of a program: whether there are some, how many, their processor time in percent of
// one processor since the last check, their memory in MiB. They are found by the name of the program, or by a part of
// the command line if the source has several words.
func processes(c *probe.Check, _ *Instance) Func {
	var before map[string]float64 // processor time by process
	var looked time.Time
	return func(context.Context) ([]probe.Measurement, error) {
		all, err := running(c.Source)
		if err != nil {
			return nil, err
		}

		info := fmt.Sprintf("%d processes of %s", len(all), c.Source)

		memory := 0.0
		now := map[string]float64{}
		used := 0.0
		for _, p := range all {
			memory += p.memory
			now[p.id] = p.time
			used += p.time - before[p.id]
		}

		first := looked.IsZero()
		since := time.Since(looked)
		before = now
		looked = time.Now()

		switch c.Name {
		case "alive":
			return one(yes(len(all) > 0), info)
		case "dead":
			return one(yes(len(all) == 0), info)
		case "count":
			return one(probe.Number("", float64(len(all))), info)
		}

		switch {
		case len(all) == 0:
			return nil, fmt.Errorf("no process of %s runs", c.Source)
		case c.Name == "memory":
			return one(rounded(memory), info)
		case first:
			return nil, nil
		}

		return one(rounded(100*used/since.Seconds()), info)
	}
}

// processInfo describes a running process.
type processInfo struct {
	id     string  // its number and when it started, because numbers are used again
	time   float64 // of the processor, in seconds
	memory float64 // in MiB
}

// ticks is the unit of times in /proc/PID/stat, for a second. sysconf(_SC_CLK_TCK) returns 100 on all processors for
// which Go programs exist.
const ticks = 100

// running finds the processes of a program, except this one.
func running(program string) (list []processInfo, err error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}

	for _, e := range entries {
		if pid, err := strconv.Atoi(e.Name()); err != nil || pid == os.Getpid() {
			continue
		}

		dir := "/proc/" + e.Name()
		stat, errStat := os.ReadFile(dir + "/stat")
		line, errLine := os.ReadFile(dir + "/cmdline")
		if errStat != nil || errLine != nil {
			continue // it has ended
		}

		if p, ok := parseProcess(e.Name(), string(stat), line, program); ok {
			list = append(list, p)
		}
	}

	return list, nil
}

// parseProcess reads the fields of /proc/PID/stat: 2 name in parentheses, 3 state, 14 and 15 processor time, 22 start,
// 24 pages of memory; and /proc/PID/cmdline, whose arguments end with a NUL (proc(5)). Fields are counted from the last
// parenthesis, because a name may contain anything.
func parseProcess(pid, stat string, line []byte, program string) (p processInfo, ok bool) {
	open := strings.IndexByte(stat, '(')
	end := strings.LastIndexByte(stat, ')')
	if open < 0 || end < open {
		return p, false
	}

	fields := strings.Fields(stat[end+1:])
	if len(fields) < 22 || fields[0] == "Z" || fields[0] == "X" {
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
		ok = stat[open+1:end] == program || filepath.Base(string(first)) == program
	}

	number := func(field int) float64 {
		n, _ := strconv.ParseFloat(fields[field-3], 64) // the kernel writes valid numbers
		return n
	}

	return processInfo{
		id:     pid + " " + fields[22-3],
		time:   (number(14) + number(15)) / ticks,
		memory: number(24) * float64(os.Getpagesize()) / (1 << 20),
	}, ok
}
