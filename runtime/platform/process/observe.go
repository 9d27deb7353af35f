package process

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/procstat"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

const (
	// runFile is the file in the folder of a machine that names its process.
	runFile = "run.json"
	// logBacklog is how many bytes are shown from the end of an existing log.
	logBacklog = 64 << 10
	// logPollInterval is how often a log is read.
	logPollInterval = 300 * time.Millisecond
)

// FollowLog passes the last lines of an agent's log file to take, and then new lines until ctx is canceled.
func (p provider) FollowLog(ctx context.Context, app string, st manager.Status, take func(...api.AgentLine)) {
	log := logTail{file: filepath.Join(p.machineDir(p.Key(app, st)), "agent.log"), offset: -1}
	for {
		var lines []api.AgentLine
		for _, text := range log.readNewLines() {
			lines = append(lines, api.AgentLine{Path: st.Path, Text: text})
		}

		if len(lines) > 0 {
			take(lines...)
		}

		if retry.Sleep(ctx, logPollInterval) != nil {
			return
		}
	}
}

// logTail reads a file as it grows.
type logTail struct {
	file        string
	offset      int64  // -1 before the first read
	partialLine []byte // an incomplete last line
}

// readNewLines returns the complete lines that were added since the last call.
func (e *logTail) readNewLines() []string {
	info, err := os.Stat(e.file)
	if err != nil || info.Size() == e.offset {
		return nil // the file is missing or has not grown
	}

	f, err := os.Open(e.file)
	if err != nil {
		return nil
	}
	defer f.Close()

	if e.offset < 0 {
		e.offset = max(0, info.Size()-logBacklog)
	}

	if info.Size() < e.offset {
		// The file was truncated or replaced.
		e.offset = 0
		e.partialLine = nil
	}

	text, _ := io.ReadAll(io.NewSectionReader(f, e.offset, info.Size()-e.offset)) // the rest is read the next time
	e.offset += int64(len(text))
	lines := strings.Split(string(e.partialLine)+string(text), "\n")
	e.partialLine = []byte(lines[len(lines)-1])

	return lines[:len(lines)-1]
}

// Facts returns the process id and the memory use of each machine, by path.
func (p provider) Facts(_ context.Context, app string, machines []manager.Status) map[string]api.MachineFacts {
	facts := map[string]api.MachineFacts{}
	used := memoryBySession()
	for _, st := range machines {
		var run struct{ Pid int }
		text, err := os.ReadFile(filepath.Join(p.machineDir(p.Key(app, st)), runFile))
		if err == nil && json.Unmarshal(text, &run) == nil && run.Pid != 0 {
			facts[st.Path] = api.MachineFacts{Kind: i18n.Textf("process %d", run.Pid), Memory: used[run.Pid]}
		}
	}

	return facts
}

// memoryBySession returns the memory that the processes of each session use, by the process id of the session leader.
// The result is empty on systems that do not report it.
func memoryBySession() map[int]int64 {
	used := map[int]int64{}
	processes, _ := os.ReadDir("/proc")
	for _, p := range processes {
		pid, err := strconv.Atoi(p.Name())
		if err != nil {
			continue
		}

		stat, err := procstat.Read(pid)
		if err != nil {
			continue // the process has exited meanwhile
		}

		used[stat.Session] += stat.ResidentPages * int64(os.Getpagesize())
	}

	return used
}
