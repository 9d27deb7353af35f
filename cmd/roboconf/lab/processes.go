package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/local"
	"github.com/roboconf/workbench/tui/live"
)

// processes are the machines of a deployment that are processes of this host, each in a folder of its own.
type processes struct{ folder deployment.Record }

func (p processes) spec(s manager.Status) target.Spec {
	return target.Spec{
		Key:        target.Key{Domain: p.folder.Domain, App: p.folder.Name, Scope: s.Path, Gen: s.Gen},
		Properties: map[string]string{"dir": p.folder.MachinesDir()},
	}
}

func (p processes) dir(s manager.Status) string {
	return local.New(local.Options{Root: p.folder.MachinesDir()}).Dir(p.spec(s))
}

// listened is how much of an old log is still of interest.
const listened = 64 << 10

// follow reads the log of an agent as it grows.
func (p processes) follow(ctx context.Context, s manager.Status, print func(...live.Line)) {
	tick := time.NewTicker(readEvery)
	defer tick.Stop()
	e := tail{file: filepath.Join(p.dir(s), "agent.log"), at: -1}
	for {
		var lines []live.Line
		for _, text := range e.heard() {
			lines = append(lines, lineOf(s.Path, text))
		}
		if len(lines) > 0 {
			print(lines...)
		}
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// tail reads a file as it grows.
type tail struct {
	file string
	at   int64  // -1 before the first time
	rest []byte // a line without its end
}

// heard gives the lines that are new.
func (e *tail) heard() []string {
	info, err := os.Stat(e.file)
	if err != nil || info.Size() == e.at {
		return nil // it has not begun, is gone, or is silent
	}
	f, err := os.Open(e.file)
	if err != nil {
		return nil
	}
	defer f.Close()
	if e.at < 0 {
		e.at = max(0, info.Size()-listened)
	}
	if info.Size() < e.at {
		e.at, e.rest = 0, nil // it began anew
	}
	text, _ := io.ReadAll(io.NewSectionReader(f, e.at, info.Size()-e.at)) // what cannot be read now is read at the next time
	e.at += int64(len(text))
	lines := strings.Split(string(e.rest)+string(text), "\n")
	e.rest = []byte(lines[len(lines)-1])
	return lines[:len(lines)-1]
}

// look says how the machines are that run.
func (p processes) look(_ context.Context, statuses []manager.Status) map[string]live.Machine {
	seen := map[string]live.Machine{}
	used := memory()
	for _, s := range statuses {
		if !s.Machine || s.Gen == 0 {
			continue
		}
		var run struct{ Pid int }
		text, err := os.ReadFile(filepath.Join(p.dir(s), "run.json"))
		if err == nil && json.Unmarshal(text, &run) == nil && run.Pid != 0 {
			seen[s.Path] = live.Machine{Kind: fmt.Sprintf("process %d", run.Pid), Memory: used[run.Pid]}
		}
	}
	return seen
}

// memory is what the processes of each session hold in memory, by the process that leads it. Where the system does not tell, it is empty.
func memory() map[int]int64 {
	used := map[int]int64{}
	processes, _ := os.ReadDir("/proc")
	for _, p := range processes {
		if _, err := strconv.Atoi(p.Name()); err != nil {
			continue
		}
		text, err := os.ReadFile("/proc/" + p.Name() + "/stat")
		if err != nil {
			continue // it ended meanwhile
		}
		_, after, _ := strings.Cut(string(text), ") ")
		const session, resident = 3, 21 // fields after the name of the program
		if fields := strings.Fields(after); len(fields) > resident {
			leader, err := strconv.Atoi(fields[session])
			pages, wrong := strconv.ParseInt(fields[resident], 10, 64)
			if errors.Join(err, wrong) == nil {
				used[leader] += pages * int64(os.Getpagesize())
			}
		}
	}
	return used
}
