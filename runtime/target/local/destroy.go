package local

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/retry"
	"github.com/roboconf/workbench/runtime/target"
)

// Destroy stops the agent, which has the time in the property "grace" to finish. It then kills all processes of the
// machine, and removes the folder. It first marks the folder, so that the next call continues after a crash. It
// succeeds if the machine does not exist.
func (h *Handler) Destroy(ctx context.Context, s target.Spec) error {
	return classifyError("destroy the machine", s, h.destroy(ctx, s))
}

// destroy stops all processes of a machine and removes its folder. If the folder is gone, it removes what an
// interrupted creation or destruction has left.
func (h *Handler) destroy(ctx context.Context, s target.Spec) error {
	// only the folder is needed; a wrong property must not prevent the removal
	config, _ := h.readSettings(s.Properties)
	f := config.folder(s.Key)
	unlock, err := lockFolder(ctx, string(f))
	switch {
	case err == nil:
		defer unlock()

		rec, err := f.ownRecord(s.Key)
		if err != nil {
			return err
		}

		if err := h.stopProcesses(ctx, f, rec); err != nil {
			return err
		}

		if err := h.moveToGarbage(ctx, config.root, f); err != nil {
			return err
		}

	case !errors.Is(err, errGone) || f.exists(): // or another machine took its place
		return err

	default:
		if err := h.removeInterrupted(ctx, config.root, f); err != nil {
			return err
		}
	}

	h.beforeStep("remove the folder")
	return removeAll(garbagePath(f))
}

// DestroyDamaged destroys the machines below Options.Root whose records are missing or unreadable. Their owner is
// unknown, so the caller must own the whole folder. progress receives a line for each.
func (h *Handler) DestroyDamaged(ctx context.Context, progress func(i18n.Text)) error {
	entries, err := os.ReadDir(h.root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	for _, e := range entries {
		f := folder(filepath.Join(h.root, e.Name()))
		if !e.IsDir() || strings.HasPrefix(e.Name(), ".") || !f.isDamaged() {
			continue
		}

		progress(i18n.Textf("%s is damaged; ending the processes of its machine", f.path("machine.json")))
		failed := h.stopProcesses(ctx, f, record{ID: e.Name() + anySuffix, Grace: graceWithoutRecord})
		if failed == nil {
			failed = removeAll(string(f))
		}

		err = errors.Join(err, classifyError(i18n.Textf("destroy the machine in %s", string(f)), target.Spec{}, failed))
	}

	return err
}

// EndLost stops the processes of a machine whose folder was deleted. id is its target.Machine.ID.
func (h *Handler) EndLost(ctx context.Context, id string) error {
	rec := record{ID: id}
	known, err := h.machineProcesses(rec, runState{}, process{}, nil)
	if err != nil {
		return err
	}

	for _, p := range known {
		if !p.isLeader() {
			continue
		}
		if err := sendSignal(p, sigTerminate); err != nil {
			return err
		}
		if err := h.awaitExit(ctx, p, graceWithoutRecord); err != nil {
			return err
		}
	}

	return h.killRemaining(ctx, "", rec, runState{}, process{}, known)
}

// graceWithoutRecord is how long an agent may take to exit if the settings of its machine are unknown.
const graceWithoutRecord = 3 * time.Second

// anySuffix is appended to the name of a folder to get an id that matches every machine of that folder. A real id is
// the name of the folder, a dot and random digits.
const anySuffix = "."

// isDamaged reports whether a folder has a machine without a usable record. A record from a later version does not
// count as damaged.
func (f folder) isDamaged() bool {
	rec, err := f.readRecord()
	if errors.Is(err, fs.ErrNotExist) {
		_, err := os.Stat(f.path("run.json"))
		return err == nil
	}
	return err != nil && rec.Format <= recordFormat
}

// removeInterrupted removes what an interrupted creation or destruction left next to the folder of a machine.
func (h *Handler) removeInterrupted(ctx context.Context, root string, f folder) error {
	unlock, err := lockFolder(ctx, root)
	if errors.Is(err, errGone) {
		return nil
	}
	if err != nil {
		return err
	}
	defer unlock()

	if f.exists() {
		return errGone // it was created meanwhile; the caller must try again
	}

	h.beforeStep("remove the draft")

	if err := removeAll(filepath.Join(root, draftFolder)); err != nil {
		return err
	}

	taken, err := os.ReadDir(filepath.Join(root, addressesFolder))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	for _, ip := range taken {
		if err := releaseAddress(root, ip.Name(), f); err != nil {
			return err
		}
	}

	return nil
}

// releaseAddress releases an address if it belongs to a machine, and removes unfinished files. The caller must hold
// the lock of the root.
func releaseAddress(root, ip string, f folder) error {
	path := filepath.Join(root, addressesFolder, ip)
	owner, err := os.ReadFile(path)
	if err == nil && (string(owner) == filepath.Base(string(f)) || ip[0] == '.') {
		err = os.Remove(path)
		_ = os.Remove(filepath.Dir(path)) // succeeds only when it is empty
	}

	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	return err
}

// garbagePath returns the path to which the folder of a machine is renamed before it is removed.
func garbagePath(f folder) string {
	return filepath.Join(filepath.Dir(string(f)), garbagePrefix+filepath.Base(string(f)))
}

// stopProcesses marks a machine as being destroyed, asks its agent to exit, and then kills all its processes. The
// caller must hold the lock of the machine.
func (h *Handler) stopProcesses(ctx context.Context, f folder, rec record) error {
	h.beforeStep("write that it is being destroyed")

	if err := os.WriteFile(f.path("destroying"), nil, 0o600); err != nil && !isDiskFull(err) {
		return err
	}

	last, err := f.readRunState()
	if err != nil {
		return err
	}

	agent, _, err := h.findAgentProcess(f, rec, last)
	if err != nil {
		return err
	}

	known, err := h.machineProcesses(rec, last, agent, nil)
	if err != nil {
		return err
	}

	if agent.pid != 0 {
		h.beforeStep("ask the agent to end")

		if err := errors.Join(sendSignal(agent, sigTerminate), sendSignal(agent, sigContinue)); err != nil {
			return err
		}

		if err := h.awaitExit(ctx, agent, rec.Grace); err != nil {
			return err
		}
	}

	return h.killRemaining(ctx, f, rec, last, agent, known)
}

// machineProcesses returns the processes of a machine, including known ones that no longer have the marker.
func (h *Handler) machineProcesses(rec record, last runState, agent process, known []process) ([]process, error) {
	all, err := listProcesses(rec.ID, last.oldestStart())
	if err != nil {
		return nil, err
	}
	return selectMachineProcesses(all, agent, known, os.Getpid()), nil
}

// awaitExit waits for the agent to exit, at most for the grace time.
func (h *Handler) awaitExit(ctx context.Context, agent process, grace time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, grace, errGraceExpired)
	defer cancel()

	backoff := retry.NewBackoff(time.Millisecond, 25*time.Millisecond)
	for isAlive(agent) {
		if err := backoff.Sleep(ctx); err != nil {
			if errors.Is(context.Cause(ctx), errGraceExpired) {
				return nil
			}
			return err
		}
	}

	return nil
}

var errGraceExpired = i18n.Errorf("the grace time of the agent is over")

// killPoll is the interval for checking a killed process, which exits quickly.
const killPoll = time.Millisecond

// isAlive reports whether a process still runs. Zombies do not count.
func isAlive(p process) bool {
	now, there := inspectProcess(p.pid)
	return there && now.start == p.start && !now.isDead()
}

// killRemaining kills the remaining processes. It repeats this because a process may fork while it is killed.
func (h *Handler) killRemaining(
	ctx context.Context, f folder, rec record, last runState, agent process, known []process,
) error {
	for {
		left, err := h.machineProcesses(rec, last, agent, known)
		if err != nil {
			return err
		}

		if len(left) == 0 {
			f.recordExit(agent)
			return nil
		}

		h.beforeStep("kill the processes")

		for _, p := range left {
			if err := sendSignal(p, os.Kill); err != nil {
				return err
			}
		}

		for _, p := range left {
			for isAlive(p) {
				if err := retry.Sleep(ctx, killPoll); err != nil {
					return i18n.Errorf("wait for the end of process %d: %w", p.pid, err)
				}
			}
		}

		known = append(known, left...)
	}
}

// moveToGarbage releases the address of a machine, and then hides its folder with one rename.
func (h *Handler) moveToGarbage(ctx context.Context, root string, f folder) error {
	rec, err := f.readRecord()
	if err != nil {
		return err
	}

	unlock, err := lockFolder(ctx, root)
	if err != nil {
		return err
	}
	defer unlock()

	h.beforeStep("remove what is left of an earlier one")

	if err := removeAll(garbagePath(f)); err != nil {
		return err
	}

	// before its record is removed; no process of the machine listens there any more
	h.beforeStep("give the address back")

	if err := releaseAddress(root, rec.Address, f); err != nil {
		return err
	}

	h.beforeStep("rename the folder")
	return os.Rename(string(f), garbagePath(f))
}

// removeAll removes a folder, even if a recipe removed the permission to do so.
func removeAll(path string) error {
	err := os.RemoveAll(path)
	if err == nil || !errors.Is(err, fs.ErrPermission) {
		return err
	}

	_ = filepath.WalkDir(path, func(p string, d fs.DirEntry, err error) error {
		if d != nil && d.IsDir() {
			_ = os.Chmod(p, 0o700) // if that fails, the removal below returns the error
		}
		return nil
	})

	return os.RemoveAll(path)
}
