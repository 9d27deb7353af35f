package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/procstat"
	"github.com/roboconf/workbench/tui/tuitest/terminal"
)

// These constants define how a program is measured.
const (
	columns, rows = 120, 40
	// keyPresses is the number of keys that are typed in each session.
	presses = 60
	// keyPause is the minimum time without output before the next key. The actual pause is at most twice as long.
	between = 15 * time.Millisecond
	// settleTime is the time without output before the first key and after the last one.
	settled = 500 * time.Millisecond
	// idleTime is the time without input during which the idle load is measured.
	idle         = 2 * time.Second
	visitTimeout = time.Minute
)

// measurements has the samples of one program from all of its sessions.
type figures struct {
	// firstFrame has the times until the first useful frame, and keyLatency has the times from a key to the reaction.
	first, keys []time.Duration
	memory      []float64 // resident memory in MiB, after the keys
	private     []float64 // the part of memory that is not backed by files, such as the executable
	processor   []float64 // share of one CPU, while idle
	written     []float64 // bytes per second, while idle
}

// measureSession starts the program, types keys, measures the idle program, and kills it. It appends the results to
// samples.
func (r rival) visit(ctx context.Context, seen *figures) (err error) {
	ctx, cancel := context.WithTimeout(ctx, visitTimeout)
	defer cancel()

	cmd := exec.Command(r.file, r.args...)
	cmd.Dir = r.dir
	cmd.Env = append(os.Environ(), "HOME="+r.home, "XDG_CONFIG_HOME="+r.home, "XDG_DATA_HOME="+r.home,
		"XDG_STATE_HOME="+r.home, "TERM=xterm-256color", "COLORTERM=truecolor")
	from := time.Now()

	t, err := terminal.Start(cmd, columns, rows)
	if err != nil {
		return err
	}
	defer func() {
		_ = t.Process().Kill()
		if ended := t.End(ctx); ctx.Err() != nil {
			err = errors.Join(err, ended)
		}
	}()

	if err := t.Wait(ctx, func(screen string) bool { return strings.Contains(screen, r.show) }); err != nil {
		return err
	}

	seen.first = append(seen.first, time.Since(from))

	if err := t.Quiet(ctx, settled); err != nil {
		return err
	}

	if r.goes != "" {
		if _, err := t.Reaction(ctx, r.goes); err != nil {
			return err
		}
	}

	for n := range presses {
		took, err := t.Reaction(ctx, r.keys[n%len(r.keys)])
		if err != nil {
			return err
		}

		seen.keys = append(seen.keys, took)

		// The pause varies, so that the keys are not in step with a program that redraws periodically.
		more := time.Duration(n*7%presses) * between / presses
		if err := t.Quiet(ctx, between+more); err != nil {
			return err
		}
	}

	if err := t.Quiet(ctx, settled); err != nil {
		return err
	}

	return r.rest(ctx, t, seen)
}

// measureIdle measures memory, CPU time and output while the program gets no input, and appends the results to samples.
func (r rival) rest(ctx context.Context, t *terminal.Terminal, seen *figures) error {
	pid := t.Process().Pid
	memory, err := resident(pid, "VmRSS:")
	if err != nil {
		return err
	}

	private, err := resident(pid, "RssAnon:")
	if err != nil {
		return err
	}

	bytes, _ := t.Written()

	used, err := processor(pid)
	if err != nil {
		return err
	}

	if err := retry.Sleep(ctx, idle); err != nil {
		return err
	}

	more, err := processor(pid)
	if err != nil {
		return err
	}

	after, _ := t.Written()
	seen.memory = append(seen.memory, memory)
	seen.private = append(seen.private, private)
	seen.processor = append(seen.processor, (more-used).Seconds()/idle.Seconds())
	seen.written = append(seen.written, float64(after-bytes)/idle.Seconds())

	return nil
}

// readMemoryMiB returns the size in a field of a process's status file, in MiB (proc_pid_status(5)).
func resident(pid int, field string) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, fmt.Errorf("read the memory of a process: %w", err)
	}

	_, rest, _ := strings.Cut(string(text), field)
	kib, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
	n, err := strconv.ParseFloat(kib, 64)
	if err != nil {
		return 0, fmt.Errorf("read the memory of a process: %w", err)
	}

	return n / 1024, nil
}

// readCPUTime returns the CPU time of a process and of the children that it has waited for.
func processor(pid int) (time.Duration, error) {
	stat, err := procstat.Read(pid)
	if err != nil {
		return 0, fmt.Errorf("read the time of a process: %w", err)
	}

	return stat.CPUTime + stat.ChildCPUTime, nil
}
