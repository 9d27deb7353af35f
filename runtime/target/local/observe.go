package local

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/boot"
	"github.com/roboconf/workbench/runtime/target"
)

// Observe returns the state of a machine from its folder and its process (TG-110). A machine that cannot be read is
// Unknown with an error, never Absent (TG-112).
func (h *Handler) Observe(ctx context.Context, s target.Spec) (target.Machine, error) {
	unknown := target.Machine{Key: s.Key, ID: s.ID}

	if err := ctx.Err(); err != nil {
		return unknown, classifyError("inspect the machine", s, err)
	}

	config, _ := h.readSettings(s.Properties) // only the folder is needed
	f := config.folder(s.Key)
	rec, err := f.ownRecord(s.Key)
	if errors.Is(err, fs.ErrNotExist) {
		// The machine is absent only if its folder certainly does not exist.
		if _, err = os.Lstat(string(f)); errors.Is(err, fs.ErrNotExist) {
			return target.Machine{Key: s.Key, Phase: target.Absent}, nil
		}

		if err == nil {
			err = i18n.Errorf("%s has no record of its machine", f)
		}
	}

	if err != nil {
		return unknown, classifyError("inspect the machine", s, err)
	}

	m, err := h.readState(f, rec)
	if err != nil {
		return unknown, classifyError("inspect the machine", s, err)
	}

	return m, nil
}

// readState reads the state of a machine without a lock. Files are replaced atomically, so it sees either the old or
// the new ones.
func (h *Handler) readState(f folder, rec record) (target.Machine, error) {
	m := target.Machine{Key: rec.Key, ID: rec.ID, Address: rec.Address}

	if f.isDestroying() {
		m.Phase = target.Deleting
		return m, nil
	}

	last, err := f.readRunState()
	if err != nil {
		return m, err
	}

	p, _, err := h.findAgentProcess(f, rec, last)
	if err != nil {
		return m, err
	}

	switch {
	case p.pid != 0:
		m.Phase = target.Running
		if p.state == stateStopped {
			m.Reason = target.Suspended
		}
	case !f.exists(): // destroyed meanwhile
		return target.Machine{Key: rec.Key, Phase: target.Absent}, nil
	case last.Pid == 0: // the first start has not completed, so the agent has not exited
		m.Phase = target.Creating
	default:
		m.Reason = h.describeExit(f, last)
		m.Phase = target.Stopped
		if n := len(startsSince(last.Starts, h.now().Add(-restartWindow))); n > rec.Restarts {
			m.Phase = target.Failing
			m.Reason = fmt.Sprintf("the agent ended %d times within %.0f minutes; %s; its log is %s",
				n, restartWindow.Minutes(), m.Reason, f.path("agent.log"))
		}
	}

	return m, nil
}

// describeExit says how an agent exited, as far as that is known.
func (h *Handler) describeExit(f folder, last runState) string {
	text := "the agent ended"
	var e exitRecord
	if err := readJSON(f.path("exit"), &e); err == nil && e.Pid == last.Pid && e.Start == last.Start {
		text += ": " + e.Status
	}

	if last.Boot != "" && last.Boot != boot.ID() {
		text = "this host was rebooted"
	}

	if words := lastOutput(f.path("agent.log")); words != "" {
		text += "; its last output: " + words
	}

	return text
}

// recordExit reaps an agent that has exited if it is a child of this process, and stores how it exited.
func (f folder) recordExit(p process) {
	if status := reap(p); status != "" {
		_ = writeJSON(f.path("exit"), exitRecord{p.pid, p.start, status}) // without it the reason contains less detail
	}
}

// findAgentProcess returns the process of the agent, or the zero process if none runs. It is the recorded process, if
// that still exists. If the manager died between a start and its record, it is the process with the marker, and adopted
// is true.
func (h *Handler) findAgentProcess(f folder, rec record, last runState) (p process, adopted bool, err error) {
	if last.Starts == nil {
		return process{}, false, nil
	}

	if last.Pid != 0 && last.Boot == boot.ID() {
		if p, there := inspectProcess(last.Pid); there && p.start == last.Start && belongsToMachine(p, rec) {
			if !p.isDead() {
				return p, false, nil
			}
			f.recordExit(p)
		}
	}

	all, err := listProcesses(rec.ID, last.oldestStart())
	if err != nil {
		return process{}, false, err
	}

	for _, p := range all {
		if p.marked && p.isLeader() && !p.isDead() && p.runsCommand(rec.Agent) {
			return p, true, nil
		}
	}

	return process{}, false, nil
}
