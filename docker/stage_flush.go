package docker

import (
	"bytes"
	"cmp"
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
)

// flushMachine asks the servers of a machine to write the data that they hold only in memory, and records the results.
func (plan *backupPlan) flushMachine(ctx context.Context, m machineContainer, instances []string) {
	if !m.mayNeedFlush(ctx) {
		return
	}

	onMachine := slices.DeleteFunc(slices.Clone(instances), func(p string) bool { return !isWithin(p, m.key.Scope) })
	report, err := m.runFlushHelper(ctx, onMachine)
	if err != nil {
		plan.unsaved = append(plan.unsaved, i18n.Textf("%s could not be asked to save its data: %v", m.key.Scope, err))
	}

	for _, server := range report.Servers {
		plan.addFlushed(m, server)
	}
}

func isWithin(file, folder string) bool { return strings.HasPrefix(file+"/", path.Clean(folder)+"/") }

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

// runFlushHelper runs the helper that flushes the servers of the given instances, and returns its report.
func (c machineContainer) runFlushHelper(ctx context.Context, instances []string) (r execwire.FlushReport, _ error) {
	run := func(ctx context.Context, command []string, in io.Reader, out, errOut io.Writer) error {
		_, err := c.engine.Shell(ctx, c.ID, Terminal{In: in, Out: out, Err: errOut}, command)
		return err
	}

	session, err := execwire.Open(ctx, run, execwire.Request{Mode: execwire.Flush, Path: c.key.Scope, Args: instances})
	if err != nil {
		return r, err
	}

	var out bytes.Buffer
	_, err = session.Run(strings.NewReader(""), &out, io.Discard)
	err = cmp.Or(err, i18n.Unmarshal(out.Bytes(), &r))

	return r, err
}

// addFlushed decides how the files of a server get into the backup, or notes why they do not.
func (plan *backupPlan) addFlushed(m machineContainer, s execwire.Flushed) {
	scope := m.key.Scope
	kind := m.mountTypeOf(s.Dir)
	switch {
	case s.Volatile:
		plan.addOmitted(i18n.Textf("the data of %s on %s, which is set to save nothing", s.Program, scope))
	case kind == mount.TypeBind:
		// omitHostPaths reports this folder.
	case s.Failure != "":
		plan.unsaved = append(plan.unsaved,
			i18n.Textf("%s on %s has not saved its data (%s); see docs/guides/backups.md",
				s.Program, scope, s.Failure))
	case kind == mount.TypeVolume, isWithin(s.Dir, dataFolder):
		// The backup already includes this folder.
	case kind == "" && s.Dedicated: // a restore mounts a volume there, which must hide no files of the image
		p := plan.addPart(m.backupPart(target.BackupAnonymous, keptFolder{folder: s.Dir}), "")
		if !slices.ContainsFunc(plan.layers, func(l layerPart) bool { return l.BackupPart == p }) {
			plan.layers = append(plan.layers, layerPart{p, m})
		}
		plan.addWriter(m)
	default:
		plan.addOmitted(i18n.Textf("the data of %s on %s, whose folder %s is in no volume", s.Program, scope, s.Dir))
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
		containsFolder := isWithin(folder, p.Destination) && p.Destination != agentData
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
			plan.addOmitted(i18n.Textf("the mounted path %s", p.Source))
		}
	}
}

// addOmitted adds an entry to the sorted list of what the backup omits, unless it is already there.
func (plan *backupPlan) addOmitted(what i18n.Text) {
	if at, known := slices.BinarySearch(plan.omitted, what); !known {
		plan.omitted = slices.Insert(plan.omitted, at, what)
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
