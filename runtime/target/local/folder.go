package local

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/internal/sys/boot"
	"github.com/roboconf/workbench/internal/sys/filelock"
	"github.com/roboconf/workbench/runtime/target"
)

// folder is the folder of one machine:
//
//	machine.json   labels and settings; changed only when the agent's program has moved
//	user-data      settings for the agent, mode 0600
//	run.json       the process and its previous starts
//	exit           how the last process ended, if known
//	destroying     exists while the machine is being destroyed
//	agent.log      output of the agent; agent.log.1 is the older part
//	data, tmp      used by the agent
//
// Files are replaced by rename, so that a crash leaves either the old or the new one. Nothing is synced to disk: if
// the host loses its memory, the processes have ended too, and a missing folder means a machine that does not exist.
type folder string

// record is the content of machine.json.
type record struct {
	Format  int               `json:"format"`
	Labels  map[string]string `json:"labels"`
	ID      string            `json:"id"`
	Created time.Time         `json:"created"`
	Address string            `json:"address"`
	Agent   []string          `json:"agent"` // program, arguments
	Recipes string            `json:"recipes"`
	Env     map[string]string `json:"env,omitempty"`
	// References are the variables whose values are secret, as the user wrote them. They are not in Env.
	References map[string]string `json:"references,omitempty"`
	Grace      time.Duration     `json:"grace"`
	Restarts   int               `json:"restarts"`
	Settle     time.Duration     `json:"settle"`

	Key target.Key `json:"-"` // from the labels
}

const recordFormat = 1

// runState is the content of run.json.
type runState struct {
	Pid    int         `json:"pid"` // 0 if a start was about to happen
	Start  string      `json:"start"`
	Boot   string      `json:"boot"`   // "" where Start contains the date
	Starts []time.Time `json:"starts"` // the starts in the last ten minutes, including the latest
	// First is the start time of the machine's first process since Boot, if known. Older processes do not belong to
	// the machine.
	First string `json:"first,omitempty"`
	// Cuts counts the simulated power failures. Each looks like a reboot to the agent.
	Cuts int `json:"cuts,omitempty"`
}

// exitRecord is the content of the file "exit". It says how a process exited.
type exitRecord struct {
	Pid    int    `json:"pid"`
	Start  string `json:"start"`
	Status string `json:"status"`
}

// oldestStart returns the start time of the oldest process that can belong to the machine, or "" if that is unknown.
func (r runState) oldestStart() string {
	if r.Boot == boot.ID() {
		return r.First
	}
	return ""
}

func (f folder) path(name string) string { return filepath.Join(string(f), name) }

func (f folder) exists() bool {
	_, err := os.Lstat(string(f))
	return err == nil
}

func (f folder) isDestroying() bool {
	_, err := os.Lstat(f.path("destroying"))
	return err == nil
}

// readRecord reads the labels and settings of the machine. Invalid labels are an error, because the folder was
// modified.
func (f folder) readRecord() (record, error) {
	var r record
	if err := readJSON(f.path("machine.json"), &r); err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			err = i18n.Errorf("%w; the machine cannot be identified without it: end the processes whose %s "+
				"begins with %s, then remove %s", err, Marker, filepath.Base(string(f)), f)
		}
		return r, err
	}

	key, ours := target.KeyOf(r.Labels)
	if !ours || r.Format != recordFormat || r.ID == "" || len(r.Agent) == 0 {
		return r, i18n.Errorf("%s is not a valid machine record of this version", f.path("machine.json"))
	}

	r.Key = key
	return r, nil
}

// readRunState reads run.json. The zero value means that no process was started. If a power failure damaged the file,
// it returns a state without a process, because a start was at least intended. The marker then finds the process if it
// exists.
func (f folder) readRunState() (runState, error) {
	var r runState
	err := readJSON(f.path("run.json"), &r)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		err = nil
	case errors.As(err, new(*json.SyntaxError)):
		r = runState{Starts: []time.Time{{}}}
		err = nil
	}

	return r, err
}

func readJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	if err := json.Unmarshal(text, into); err != nil {
		return i18n.Errorf("read %s: %w", path, err)
	}

	return nil
}

// writeJSON replaces a file atomically. Only its owner can read it.
func writeJSON(path string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return i18n.Errorf("write %s: %w", path, err)
	}
	return atomicfile.Write(path, append(text, '\n'), 0o600)
}

// errGone says that a folder was removed before it could be locked.
var errGone = i18n.Errorf("the machine is gone")

// lockFolder locks a folder against other processes and goroutines until unlock is called. The system releases the
// locks of a process that dies. It returns errGone if the folder was removed meanwhile.
func lockFolder(ctx context.Context, path string) (unlock func(), err error) {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errGone
	}
	if err != nil {
		return nil, err
	}

	backoff := retry.NewBackoff(time.Millisecond, 20*time.Millisecond)
	for {
		if err = tryLock(f); !errors.Is(err, filelock.ErrLocked) {
			break
		}

		if err = backoff.Sleep(ctx); err != nil {
			break
		}
	}

	if errors.Is(err, filelock.ErrRemoved) {
		err = errGone
	}

	if err != nil {
		_ = f.Close() // the first error counts
		return nil, err
	}

	return func() { _ = f.Close() }, nil // closing releases the lock
}

// checkWritable returns an error if no file can be created in a folder. If the folder does not exist, it checks the
// nearest parent. It writes nothing.
func checkWritable(path string) error {
	for {
		info, err := os.Stat(path)
		switch {
		case errors.Is(err, fs.ErrNotExist) && path != filepath.Dir(path):
			path = filepath.Dir(path)
			continue
		case err != nil:
			return err
		case !info.IsDir():
			return &fs.PathError{Op: i18n.Key("use as a folder"), Path: path, Err: errNotFolder}
		}

		return checkWriteAccess(path)
	}
}

var errNotFolder = i18n.Errorf("it is a file")
