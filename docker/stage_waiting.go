package docker

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"

	"github.com/roboconf/workbench/runtime/target"
)

// waitingPart is a part of a backup with data folders that wait in a file on this host for the next machine at their
// path.
type waitingPart struct {
	target.BackupPart
	file string
	size int64
}

// addWaiting adds the data that a replacement or a restore has left for machines that have not started yet.
func (plan *backupPlan) addWaiting(h *Handler, app target.Key, machines []machineContainer) error {
	dir := filepath.Dir(h.keptFile(app, ""))
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}

	for _, f := range files {
		if filepath.Ext(f.Name()) != pathSuffix {
			continue
		}

		scope, err := os.ReadFile(filepath.Join(dir, f.Name()))
		if err != nil {
			return err
		}

		k := target.Key{Domain: app.Domain, App: app.App, Scope: string(scope)}
		hasData := func(m machineContainer) bool {
			return m.key.Scope == k.Scope &&
				m.State.Status != container.StateCreated
		}
		if filepath.Base(h.keptFile(k, pathSuffix)) != f.Name() || slices.ContainsFunc(machines, hasData) {
			continue
		}

		next := machineContainer{key: k}
		volumes := readKeptVolumes(h.keptFile(k, volumesSuffix))
		for _, folder := range slices.Sorted(maps.Keys(volumes)) {
			plan.addPart(next.backupPart(target.BackupAnonymous, keptFolder{folder: folder}), volumes[folder])
		}

		archive := h.keptFile(k, dataSuffix)
		if info, err := os.Stat(archive); err == nil {
			p := plan.addPart(next.backupPart(target.BackupDataDir, keptFolder{folder: dataFolder}), "")
			plan.waiting = append(plan.waiting, waitingPart{p, archive, info.Size()})
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}

	return nil
}

// writeArchive writes the waiting data in the form in which the engine returns the data folders of a container.
func (p waitingPart) writeArchive(to io.Writer) error {
	from, err := os.Open(p.file)
	if err != nil {
		return err
	}
	defer from.Close()

	_, err = renameEntries(to, from, func(name string) string { return strings.TrimPrefix(name, agentData[1:]+"/") })
	return err
}

// copyWaiting copies a waiting part from this host into the stage.
func (s *stage) copyWaiting(ctx context.Context, p waitingPart) error {
	in, out := io.Pipe()
	done := make(chan error)
	go func() { done <- out.CloseWithError(p.writeArchive(out)) }()
	return cmp.Or(s.saveArchive(ctx, p.BackupPart, in), in.Close(), <-done)
}
