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
	// startsPerRound is how often a program is started in each round. Keys are only typed after the last start.
	startsPerRound = 5
	// keyPresses is the number of keys that are typed in each session.
	keyPresses = 60
	// keyPause is the minimum time without output before the next key. The actual pause is at most twice as long.
	keyPause = 15 * time.Millisecond
	// setupPause is the time after each key that is not measured.
	setupPause = 100 * time.Millisecond
	// sessionPause lets the children of a killed program finish, so that they do not delay the next program.
	sessionPause = 100 * time.Millisecond
	// settleTime is the time without output before the first key and after the last one.
	settleTime = 500 * time.Millisecond
	// idleTime is the time without input during which the idle load is measured.
	idleTime       = 2 * time.Second
	sessionTimeout = time.Minute
)

// measurements has the samples of one program from all of its sessions.
type measurements struct {
	// firstFrame has the times until the first useful frame, and keyLatency has the times from a key to the reaction.
	firstFrame, keyLatency []time.Duration
	memory                 []float64 // resident memory in MiB, after the keys
	anonymousMemory        []float64 // the part of memory that is not backed by files, such as the executable
	idleCPU                []float64 // share of one CPU, while idle
	idleOutput             []float64 // bytes per second, while idle
}

// measureSession starts the program, waits for its first frame, types keys if withKeys is set, and kills it. The
// program gets an empty home folder, so that it restores nothing of an earlier session.
func (c contestant) measureSession(ctx context.Context, withKeys bool, samples *measurements) (err error) {
	ctx, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()

	home, err := os.MkdirTemp(c.dir, "home")
	if err != nil {
		return fmt.Errorf("make a home folder: %w", err)
	}

	cmd := exec.Command(c.executable, c.args...)
	cmd.Dir = c.dir
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_CONFIG_HOME="+home, "XDG_DATA_HOME="+home,
		"XDG_STATE_HOME="+home, "TERM=xterm-256color", "COLORTERM=truecolor")
	startTime := time.Now()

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

	if err := waitForText(ctx, t, c.readyText); err != nil {
		return err
	}

	samples.firstFrame = append(samples.firstFrame, time.Since(startTime))
	if !withKeys {
		return nil
	}

	if err := c.typeSetupKeys(ctx, t); err != nil {
		return err
	}

	return c.measureKeys(ctx, t, samples)
}

func waitForText(ctx context.Context, t *terminal.Terminal, text string) error {
	return t.Wait(ctx, func(screen string) bool { return strings.Contains(screen, text) })
}

// typeSetupKeys brings the program into the state in which keys are measured.
func (c contestant) typeSetupKeys(ctx context.Context, t *terminal.Terminal) error {
	if err := t.Quiet(ctx, settleTime); err != nil {
		return err
	}

	for _, key := range c.setupKeys {
		if err := t.Type(key); err != nil {
			return err
		}

		// Without a pause, the workbench would take the keys for pasted text.
		if err := retry.Sleep(ctx, setupPause); err != nil {
			return err
		}
	}

	return waitForText(ctx, t, c.setupText)
}

// measureKeys measures the reaction to keys, and then the idle program. It appends the results to samples.
func (c contestant) measureKeys(ctx context.Context, t *terminal.Terminal, samples *measurements) error {
	for n := range keyPresses {
		took, err := t.Reaction(ctx, c.keys[n%len(c.keys)])
		if err != nil {
			return err
		}

		samples.keyLatency = append(samples.keyLatency, took)

		// The pause varies, so that the keys are not in step with a program that redraws periodically.
		jitter := time.Duration(n*7%keyPresses) * keyPause / keyPresses
		if err := t.Quiet(ctx, keyPause+jitter); err != nil {
			return err
		}
	}

	if err := t.Quiet(ctx, settleTime); err != nil {
		return err
	}

	return c.measureIdle(ctx, t, samples)
}

// measureIdle measures memory, CPU time and output while the program gets no input, and appends the results to samples.
func (c contestant) measureIdle(ctx context.Context, t *terminal.Terminal, samples *measurements) error {
	pid := t.Process().Pid
	memory, err := readMemoryMiB(pid, "VmRSS:")
	if err != nil {
		return err
	}

	private, err := readMemoryMiB(pid, "RssAnon:")
	if err != nil {
		return err
	}

	bytesBefore, _ := t.Written()

	cpuBefore, err := readCPUTime(pid)
	if err != nil {
		return err
	}

	if err := retry.Sleep(ctx, idleTime); err != nil {
		return err
	}

	cpuAfter, err := readCPUTime(pid)
	if err != nil {
		return err
	}

	bytesAfter, _ := t.Written()
	samples.memory = append(samples.memory, memory)
	samples.anonymousMemory = append(samples.anonymousMemory, private)
	samples.idleCPU = append(samples.idleCPU, (cpuAfter-cpuBefore).Seconds()/idleTime.Seconds())
	samples.idleOutput = append(samples.idleOutput, float64(bytesAfter-bytesBefore)/idleTime.Seconds())

	return nil
}

// readMemoryMiB returns the size in a field of a process's status file, in MiB (proc_pid_status(5)).
func readMemoryMiB(pid int, field string) (float64, error) {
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
func readCPUTime(pid int) (time.Duration, error) {
	stat, err := procstat.Read(pid)
	if err != nil {
		return 0, fmt.Errorf("read the time of a process: %w", err)
	}

	return stat.CPUTime + stat.ChildCPUTime, nil
}
