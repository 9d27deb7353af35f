package stage

import (
	"cmp"
	"context"
	"io"
	"path"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/staging"
)

// Collect copies the volumes while their machines run. The machines are only paused to copy what has changed in the
// meantime.
func (s *stage) Collect(ctx context.Context, o target.CollectOptions) (target.Collected, error) {
	inv, err := s.takeInventory(ctx)
	if err != nil {
		return target.Collected{}, err
	}

	if err := inv.checkMounts(); err != nil {
		return target.Collected{}, err
	}

	copiers, transfers, err := inv.planReading(inv.volumes)
	if err != nil {
		return target.Collected{}, err
	}

	gaps := s.flush(ctx, inv.machines, o.Instances)

	err = s.withCopiers(ctx, copiers, func() (err error) {
		transfers, err = s.measure(ctx, transfers)
		if err != nil {
			return err
		}

		return s.copyAtOneMoment(ctx, transfers, inv.writers(), o)
	})
	if err != nil {
		return target.Collected{}, err
	}

	collected := target.Collected{Unsaved: gaps.Unsaved, Omitted: gaps.Omitted}
	for _, t := range transfers {
		collected.Parts = append(collected.Parts, t.part)
	}

	return collected, nil
}

// checkMounts returns an error if a machine mounts a volume that is gone, because a backup without it would displace
// those that have it.
func (inv inventory) checkMounts() error {
	for _, m := range inv.machines {
		for _, mount := range m.Mounts {
			isMounted := func(v volume) bool { return v.ID == mount.VolumeID && v.place == m.place }
			if !slices.ContainsFunc(inv.volumes, isMounted) {
				return i18n.Errorf("the volume %s of %s is gone, or is being deleted", mount.VolumeID, m.Key.Scope)
			}
		}
	}

	return nil
}

// planReading returns the copiers that read some volumes: one on each node that has some of them, and one for each
// volume whose node only the scheduler knows.
func (inv inventory) planReading(volumes []volume) (copiers []*copier, transfers []transfer, _ error) {
	type location struct {
		place *target.Spec
		node  string
	}
	byLocation := map[location]*copier{}

	for _, v := range volumes {
		if v.IsBlank {
			continue
		}

		node, err := inv.nodeOf(v)
		if err != nil {
			return nil, nil, err
		}

		c := byLocation[location{v.place, node}]
		if c == nil || node == "" {
			c = &copier{place: *v.place, spec: cluster.WorkerSpec{Node: node, ReadOnly: true}}
			byLocation[location{v.place, node}] = c
			copiers = append(copiers, c)
		}

		transfers = append(transfers, c.add(v.DataVolume, partOf(v.DataVolume)))
	}

	return copiers, transfers, nil
}

// nodeOf returns the node on which a volume can be read, or "" if the scheduler must choose.
func (inv inventory) nodeOf(v volume) (node string, _ error) {
	for _, m := range inv.machines {
		_, isUser := m.mountOf(v)
		switch {
		case !isUser:
		case m.Unreachable != "" && !v.AllNodes:
			return "", i18n.Errorf("the volume %s cannot be read, because %s is %s", v.ID, m.Key.Scope, m.Unreachable)
		case m.Runs || !v.AllNodes:
			node = cmp.Or(node, m.Node)
		}
	}

	return cmp.Or(node, v.Node), nil
}

// writer is a running machine that can write to volumes.
type writer struct {
	machine
	sharedFolders []string // where it mounts volumes that other nodes read
}

// writers returns the machines that must be paused. If an unreachable machine writes to a shared volume, the mode
// staging.Verified notices that.
func (inv inventory) writers() (list []writer) {
	for _, m := range inv.machines {
		w := writer{machine: m}
		writes := false

		for _, v := range inv.volumes {
			mount, isUser := m.mountOf(v)
			if !isUser || mount.ReadOnly {
				continue
			}

			writes = true
			if v.AllNodes {
				w.sharedFolders = append(w.sharedFolders, mount.Folder)
			}
		}

		if writes && m.Runs {
			list = append(list, w)
		}
	}

	return list
}

// transportTo returns a transport for the helpers of a machine.
func (s *stage) transportTo(m machine) execwire.Transport {
	spec := *m.place
	spec.Key = m.Key

	return func(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
		_, err := s.Engine.Shell(ctx, spec, cluster.Terminal{In: in, Out: out, Err: errOut}, command)
		return err
	}
}

// maxFlushes limits the helpers that run at the same time.
const maxFlushes = 8

// flush asks the servers of all machines to save their data, and returns what the backup will lack.
func (s *stage) flush(ctx context.Context, machines []machine, instances []string) (all staging.Gaps) {
	running := slices.DeleteFunc(slices.Clone(machines), func(m machine) bool { return !m.Runs })

	for batch := range slices.Chunk(running, maxFlushes) {
		results := make([]staging.Gaps, len(batch))

		var work sync.WaitGroup
		for i, m := range batch {
			work.Go(func() { results[i] = s.flushMachine(ctx, m, instances) })
		}
		work.Wait()

		for _, gaps := range results {
			all.Unsaved = append(all.Unsaved, gaps.Unsaved...)
			for _, what := range gaps.Omitted {
				all.Omit(what)
			}
		}
	}

	return all
}

func (s *stage) flushMachine(ctx context.Context, m machine, instances []string) (gaps staging.Gaps) {
	report := gaps.Flush(ctx, s.transportTo(m), m.Key.Scope, instances)
	if len(m.Mounts) == 0 { // The backup has nothing of this machine, so a helper that fails costs it nothing.
		gaps.Unsaved = nil
	}

	for _, server := range report.Servers {
		contains := func(mount cluster.DataMount) bool { return staging.IsWithin(server.Dir, mount.Folder) }
		gaps.AddServer(m.Key.Scope, server, slices.ContainsFunc(m.Mounts, contains))
	}

	if report.HasDataFolder {
		gaps.Omit(i18n.Textf("the files in $ROBOCONF_DATA_DIR on %s, which is in no volume", m.Key.Scope))
	}

	return gaps
}

// measure checks that the stage has room for the volumes. It returns the transfers without those of volumes that no
// machine has started with.
func (s *stage) measure(ctx context.Context, transfers []transfer) (filled []transfer, _ error) {
	var total int64
	for _, t := range transfers {
		sizes, err := t.sizesOf(ctx, []string{t.folder})
		if err != nil {
			return nil, err
		}

		if sizes[0] != noFolder {
			total += sizes[0]
			filled = append(filled, t)
		}
	}

	return filled, s.NeedRoom(ctx, total)
}

// copyAtOneMoment makes the stage an exact copy of the volumes while their writers are paused.
func (s *stage) copyAtOneMoment(
	ctx context.Context, transfers []transfer, writers []writer, o target.CollectOptions,
) error {
	if len(writers) == 0 {
		return s.copyToStage(ctx, transfers, staging.Verified)
	}

	copyRunning := func() error { return s.copyToStage(ctx, transfers, staging.Running) }
	if err := staging.CopyWhileRunning(copyRunning); err != nil {
		return err
	}

	return s.whilePaused(ctx, writers, o, func(ctx context.Context) error {
		return s.copyToStage(ctx, transfers, staging.Verified)
	})
}

// copyToStage copies what has changed in the volumes since the last call.
func (s *stage) copyToStage(ctx context.Context, transfers []transfer, mode staging.Mode) error {
	return inParallel(ctx, transfers, func(ctx context.Context, t transfer) error {
		receive := target.StageScript{
			Text: staging.CopyScript,
			Args: []string{"receive", string(mode), stagedFolder(t.part), path.Join(staging.ListsDir, t.part.Dir)},
		}

		if err := connect(ctx, sender(t.worker, mode, t.folder), endpoint{s.worker, receive}); err != nil {
			return i18n.Errorf("copy %s: %w", describe(t.part), err)
		}

		return nil
	})
}
