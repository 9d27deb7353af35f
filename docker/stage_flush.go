package docker

import (
	"context"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/execwire"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/staging"
)

// flushMachine asks the servers of a machine to write the data that they hold only in memory, and records the results.
func (plan *backupPlan) flushMachine(ctx context.Context, m machineContainer, instances []string) {
	if !m.mayNeedFlush(ctx) {
		return
	}

	run := func(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
		_, err := m.engine.Shell(ctx, m.ID, Terminal{In: in, Out: out, Err: errOut}, command)
		return err
	}

	for _, server := range plan.Flush(ctx, run, m.key.Scope, instances).Servers {
		plan.addFlushed(m, server)
	}
}

// mayNeedFlush reports whether the container may run a server that needs a flush. This saves most machines from running
// a helper. It returns true if the engine cannot tell, because its host lacks ps(1).
func (c machineContainer) mayNeedFlush(ctx context.Context) bool {
	if c.State.Status != container.StateRunning && c.State.Status != container.StatePaused {
		return false
	}

	top, err := c.engine.api.ContainerTop(ctx, c.ID, client.ContainerTopOptions{Arguments: []string{"-eo", "pid,comm"}})
	names := strings.Fields(strings.Join(slices.Concat(top.Processes...), " "))
	return err != nil || len(names) == 0 || slices.ContainsFunc(names, execwire.NeedsFlush)
}

// addFlushed decides how the files of a server get into the backup, or notes why they do not.
func (plan *backupPlan) addFlushed(m machineContainer, s execwire.Flushed) {
	kind := m.mountTypeOf(s.Dir)
	if kind == mount.TypeBind && !s.Volatile { // omitHostPaths reports this folder.
		return
	}

	isCopied := kind == mount.TypeVolume || staging.IsWithin(s.Dir, dataFolder)
	hasSaved := !s.Volatile && s.Failure == ""

	// A restore mounts a volume there, which must hide no files of the image.
	if hasSaved && !isCopied && kind == "" && s.Dedicated {
		p := plan.addPart(m.backupPart(target.BackupAnonymous, keptFolder{folder: s.Dir}), "")
		if !slices.ContainsFunc(plan.layers, func(l layerPart) bool { return l.BackupPart == p }) {
			plan.layers = append(plan.layers, layerPart{p, m})
		}
		plan.addWriter(m)

		return
	}

	plan.AddServer(m.key.Scope, s, isCopied)
}

// addExpectedFolders adds the folders of a container that addFlushed has found for an earlier copy.
func (plan *backupPlan) addExpectedFolders(m machineContainer, expected []target.BackupPart) {
	for _, p := range expected {
		isInContainer := p.Kind == target.BackupAnonymous && p.Path == m.key.Scope && m.mountTypeOf(p.Folder) == ""
		if isInContainer && !slices.Contains(plan.parts, p) {
			plan.layers = append(plan.layers, layerPart{plan.addPart(p, ""), m})
			plan.addWriter(m)
		}
	}
}

// mountTypeOf returns the type of the innermost mount that contains a folder, or "" if there is none. It ignores the
// agent's volume, which is not in a backup.
func (c machineContainer) mountTypeOf(folder string) mount.Type {
	var inner container.MountPoint
	all := slices.Clone(c.Mounts)
	for destination := range c.HostConfig.Tmpfs {
		all = append(all, container.MountPoint{Type: mount.TypeTmpfs, Destination: destination})
	}

	for _, p := range all {
		containsFolder := staging.IsWithin(folder, p.Destination) && p.Destination != agentData
		if containsFolder && len(p.Destination) > len(inner.Destination) {
			inner = p
		}
	}

	return inner.Type
}

// omitHostPaths records that the backup omits the files and folders of the host to which a machine can write.
func (plan *backupPlan) omitHostPaths(m machineContainer) {
	for _, p := range m.Mounts {
		if p.Type != mount.TypeBind || !p.RW {
			continue
		}

		if info, err := os.Stat(p.Source); err != nil || info.IsDir() || info.Mode().IsRegular() {
			plan.Omit(i18n.Textf("the mounted path %s", p.Source))
		}
	}
}

// copyFolder copies a folder of a container as if it were a volume.
func (s *stage) copyFolder(ctx context.Context, p layerPart) error {
	got, err := s.engine.api.CopyFromContainer(ctx, p.machine.ID, client.CopyFromContainerOptions{SourcePath: p.Folder})
	if err != nil {
		return err
	}
	defer got.Content.Close()

	return s.Run(ctx, target.StageScript{
		Text: `cd "$(mktemp -d -p /stage)"; tar -xpi --numeric-owner; mkdir -p "$2"; mv -T "./$1" "$2"`,
		Args: []string{path.Base(p.Folder), path.Join(target.StageData, p.Dir)},
		In:   got.Content,
	})
}
