// Package balancing runs the load balancer for imported replicas as a process that outlasts its agent.
//
// The agent's Keeper writes the pools to a file and signals the process, which answers in a second file. The process
// exits when no pool is left (ADR 0061).
package balancing

import (
	"encoding/json"
	"errors"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/plugin/balancer"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// Folder is the name of the folder of the load balancer, in the folder of the agent.
const Folder = "balancer"

// These are the files in the folder of the load balancer.
const (
	// LogFile says which replicas were left out, and which one became the primary.
	LogFile    = "balancer.log"
	poolsFile  = "pools.json"  // written by the agent
	statusFile = "status.json" // written by the load balancer
	lockFile   = "lock"
)

// format is the version of poolsFile. It only changes if an older load balancer would misread the file.
const format = 1

// errNewerFormat is the error for a poolsFile that a later release has written.
var errNewerFormat = i18n.Errorf("%s of the load balancer was written by a newer version of the agent", poolsFile)

// table is the content of poolsFile.
type table struct {
	Format int     `json:"format"`
	Pools  []entry `json:"pools"`
}

// entry is a pool with what the agent needs to find it again.
type entry struct {
	balancer.Pool
	// Importer is the path of the instance below its machine, because a handover changes the path of the machine.
	Importer string `json:"importer"`
	// Key is that of replicas.Service.
	Key string `json:"key"`
	// Applied is the digest of the folded imports that the instance has applied, or "" if that is not known.
	Applied string `json:"applied,omitempty"`
}

// status is the content of statusFile.
type status struct {
	Process process.ID `json:"process"`
	// Errors has an entry for the address of each pool. It is "" if the address is open.
	Errors map[netip.AddrPort]string `json:"errors"`
}

// ReadPools returns the pools that the agent has written to a folder.
func ReadPools(dir string) ([]balancer.Pool, error) {
	entries, err := readEntries(dir)
	return poolsOf(entries), err
}

// readEntries returns the pools in a folder. A missing file has none.
func readEntries(dir string) ([]entry, error) {
	text, err := os.ReadFile(filepath.Join(dir, poolsFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	if err != nil {
		return nil, err
	}

	return parseEntries(text)
}

func parseEntries(text []byte) ([]entry, error) {
	var t table
	err := json.Unmarshal(text, &t)
	if t.Format > format {
		return nil, errNewerFormat
	}

	if err != nil {
		return nil, err
	}

	return t.Pools, nil
}

// readStatus returns the status of the running load balancer. It returns false if none runs.
func readStatus(dir string) (s status, isRunning bool) {
	text, err := os.ReadFile(filepath.Join(dir, statusFile))
	return s, err == nil && json.Unmarshal(text, &s) == nil && s.Process.Alive()
}

// writeJSON replaces a file. It does not wait for the disk, because no process that uses the addresses survives a power
// failure.
func writeJSON(path string, value any) error {
	f, err := atomicfile.Create(filepath.Dir(path), 0o600)
	if err != nil {
		return err
	}
	defer f.Discard()

	if err := json.NewEncoder(f).Encode(value); err != nil {
		return err
	}

	f.NoSync = true

	return f.Commit(path)
}

// poolsOf returns the pools of some entries.
func poolsOf(entries []entry) []balancer.Pool {
	pools := make([]balancer.Pool, len(entries))
	for k, e := range entries {
		pools[k] = e.Pool
	}

	return pools
}
