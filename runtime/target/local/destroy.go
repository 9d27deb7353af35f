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
	return failure("destroy the machine", s, h.destroy(ctx, s))
}

func (h *Handler) destroy(ctx context.Context, s target.Spec) error {
	with, _ := h.read(s.Properties) // only the folder is needed; a wrong property must not prevent the removal
	f := with.folder(s.Key)
	unlock, err := lock(ctx, string(f))
	switch {
	case err == nil:
		defer unlock()

		rec, err := f.mine(s.Key)
		if err != nil {
			return err
		}

		if err := h.end(ctx, f, rec); err != nil {
			return err
		}

		if err := h.release(ctx, with.root, f); err != nil {
			return err
		}

	case !errors.Is(err, errGone) || f.exists(): // or another machine took its place
		return err

	default:
		if err := h.sweep(ctx, with.root, f); err != nil {
			return err
		}
	}

	h.step("remove the folder")
	return removeAll(garbage(f))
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
		if !e.IsDir() || strings.HasPrefix(e.Name(), ".") || !f.damaged() {
			continue
		}

		progress(i18n.Textf("%s is damaged; ending the processes of its machine", f.path("machine.json")))
		failed := h.end(ctx, f, record{ID: e.Name() + anySuffix, Grace: graceWithoutRecord})
		if failed == nil {
			failed = removeAll(string(f))
		}

		err = errors.Join(err, failure(i18n.Textf("destroy the machine in %s", string(f)), target.Spec{}, failed))
	}

	return err
}

// EndLost stops the processes of a machine whose folder was deleted. id is its target.Machine.ID.
func (h *Handler) EndLost(ctx context.Context, id string) error {
	rec := record{ID: id}
	known, err := h.members(rec, run{}, process{}, nil)
	if err != nil {
		return err
	}

	for _, p := range known {
		if !p.leads() {
			continue
		}
		if err := send(p, sigEnd); err != nil {
			return err
		}
		if err := h.drain(ctx, p, graceWithoutRecord); err != nil {
			return err
		}
	}

	return h.kill(ctx, "", rec, run{}, process{}, known)
}

// graceWithoutRecord is how long an agent may take to exit if the settings of its machine are unknown.
const graceWithoutRecord = 3 * time.Second

// anySuffix is appended to the name of a folder to get an id that matches every machine of that folder. A real id is
// the name of the folder, a dot and random digits.
const anySuffix = "."

// isDamaged reports whether a folder has a machine without a usable record. A record from a later version does not
// count as damaged.
func (f folder) damaged() bool {
	rec, err := f.record()
	if errors.Is(err, fs.ErrNotExist) {
		_, err := os.Stat(f.path("run.json"))
		return err == nil
	}
	return err != nil && rec.Format <= format
}

// removeInterrupted removes what an interrupted creation or destruction left next to the folder of a machine.
func (h *Handler) sweep(ctx context.Context, root string, f folder) error {
	unlock, err := lock(ctx, root)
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

	h.step("remove the draft")

	if err := removeAll(filepath.Join(root, newFolder)); err != nil {
		return err
	}

	taken, err := os.ReadDir(filepath.Join(root, addresses))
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
	path := filepath.Join(root, addresses, ip)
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
func garbage(f folder) string {
	return filepath.Join(filepath.Dir(string(f)), goneHead+filepath.Base(string(f)))
}

// stopProcesses marks a machine as being destroyed, asks its agent to exit, and then kills all its processes. The
// caller must hold the lock of the machine.
func (h *Handler) end(ctx context.Context, f folder, rec record) error {
	h.step("write that it is being destroyed")

	if err := os.WriteFile(f.path("destroying"), nil, 0o600); err != nil && !full(err) {
		return err
	}

	last, err := f.run()
	if err != nil {
		return err
	}

	agent, _, err := h.agent(f, rec, last)
	if err != nil {
		return err
	}

	known, err := h.members(rec, last, agent, nil)
	if err != nil {
		return err
	}

	if agent.pid != 0 {
		h.step("ask the agent to end")

		if err := errors.Join(send(agent, sigEnd), send(agent, sigContinue)); err != nil {
			return err
		}

		if err := h.drain(ctx, agent, rec.Grace); err != nil {
			return err
		}
	}

	return h.kill(ctx, f, rec, last, agent, known)
}

// machineProcesses returns the processes of a machine, including known ones that no longer have the marker.
func (h *Handler) members(rec record, last run, agent process, known []process) ([]process, error) {
	all, err := table(rec.ID, last.oldest())
	if err != nil {
		return nil, err
	}
	return belonging(all, agent, known, os.Getpid()), nil
}

// awaitExit waits for the agent to exit, at most for the grace time.
func (h *Handler) drain(ctx context.Context, agent process, grace time.Duration) error {
	ctx, cancel := context.WithTimeoutCause(ctx, grace, errGrace)
	defer cancel()

	backoff := retry.NewBackoff(time.Millisecond, 25*time.Millisecond)
	for alive(agent) {
		if err := backoff.Sleep(ctx); err != nil {
			if errors.Is(context.Cause(ctx), errGrace) {
				return nil
			}
			return err
		}
	}

	return nil
}

var errGrace = i18n.Errorf("the grace time of the agent is over")

// killPoll is the interval for checking a killed process, which exits quickly.
const killPoll = time.Millisecond

// isAlive reports whether a process still runs. Zombies do not count.
func alive(p process) bool {
	now, there := inspect(p.pid)
	return there && now.start == p.start && !now.dead()
}

// killRemaining kills the remaining processes. It repeats this because a process may fork while it is killed.
func (h *Handler) kill(ctx context.Context, f folder, rec record, last run, agent process, known []process) error {
	for {
		left, err := h.members(rec, last, agent, known)
		if err != nil {
			return err
		}

		if len(left) == 0 {
			f.recordExit(agent)
			return nil
		}

		h.step("kill the processes")

		for _, p := range left {
			if err := send(p, os.Kill); err != nil {
				return err
			}
		}

		for _, p := range left {
			for alive(p) {
				if err := retry.Sleep(ctx, killPoll); err != nil {
					return i18n.Errorf("wait for the end of process %d: %w", p.pid, err)
				}
			}
		}

		known = append(known, left...)
	}
}

// moveToGarbage releases the address of a machine, and then hides its folder with one rename.
func (h *Handler) release(ctx context.Context, root string, f folder) error {
	rec, err := f.record()
	if err != nil {
		return err
	}

	unlock, err := lock(ctx, root)
	if err != nil {
		return err
	}
	defer unlock()

	h.step("remove what is left of an earlier one")

	if err := removeAll(garbage(f)); err != nil {
		return err
	}

	h.step("give the address back") // before its record is removed; no process of the machine listens there any more

	if err := releaseAddress(root, rec.Address, f); err != nil {
		return err
	}

	h.step("rename the folder")
	return os.Rename(string(f), garbage(f))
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
