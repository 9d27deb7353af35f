package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"io"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/codec/tarfile"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/staging"
)

// resumeScript unpauses the containers in its arguments when its input is closed, as happens after a crash of this
// process, or two minutes after the first byte of input. Debian always has perl-base.
const resumeScript = `use IO::Socket::UNIX; use IO::Select;
sysread(STDIN, $_, 1) or exit;
IO::Select->new(\*STDIN)->can_read(120);
for (@ARGV) {
	my $engine = IO::Socket::UNIX->new("/engine.sock") or next;
	print $engine "POST /containers/$_/unpause HTTP/1.0\r\nContent-Length: 0\r\n\r\n";
	my $answer = <$engine>;
}`

const (
	volumesDir  = "/volumes/" // holds the mounts of the parts, under their names in the stage
	archiveName = "all.tar"
)

// NamedVolumes returns the volumes that exist on the engine for an application. Only the domain and the application of
// the key are used.
func (h *Handler) NamedVolumes(ctx context.Context, app target.Key) (list []target.NamedVolume, err error) {
	e, err := h.engineAt(ctx, "")
	if err != nil {
		return nil, err
	}

	all, err := e.Volumes(ctx, app.Domain)
	for _, v := range all {
		if v.App == app.App {
			list = append(list, v.toNamedVolume())
		}
	}

	return list, err
}

// toNamedVolume returns the path of the volume's machine and the name that the model gives the volume.
func (v Volume) toNamedVolume() target.NamedVolume {
	prefix := keptFolder{}.volumeName(target.Key{Domain: v.Deployment, App: v.App, Scope: v.Path})
	return target.NamedVolume{Path: v.Path, Name: strings.TrimPrefix(v.Name, prefix)}
}

// listMachines returns the containers of the application.
func (s *stage) listMachines(ctx context.Context) (list []machineContainer, err error) {
	filters := client.Filters{}.Add("label", target.LabelDomain+"="+s.app.Domain)
	found, err := s.engine.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: filters})
	for _, item := range found.Items {
		if k, ours := machineKeyOf(item.Labels, item.Names...); ours && k.Domain == s.app.Domain && k.App == s.app.App {
			c, err := s.engine.inspectMachine(ctx, k)
			if err != nil {
				return nil, err
			}
			list = append(list, c)
		}
	}

	return list, err
}

// backupPlan lists what a backup copies.
type backupPlan struct {
	parts   []target.BackupPart
	mounts  []mount.Mount
	layers  []layerPart
	waiting []waitingPart
	writers []machineContainer // the machines that must be paused

	staging.Gaps
}

// layerPart is a part of a backup that is stored in a container, not in a volume.
type layerPart struct {
	target.BackupPart
	machine machineContainer
}

// addPart adds a part, and returns it with its folder name, which is the same in every backup. volume is the volume
// that holds the part, or empty if there is none.
func (plan *backupPlan) addPart(p target.BackupPart, volume string) target.BackupPart {
	p.Dir = staging.PartDir(p)

	if !slices.Contains(plan.parts, p) {
		plan.parts = append(plan.parts, p)
	}

	m := partMount(volume, p, true)
	if volume != "" && !slices.ContainsFunc(plan.mounts, func(has mount.Mount) bool { return has.Target == m.Target }) {
		plan.mounts = append(plan.mounts, m)
	}

	return p
}

// partMount returns the mount under which the copier sees the volume of a part.
func partMount(volume string, p target.BackupPart, readOnly bool) mount.Mount {
	return mount.Mount{Type: mount.TypeVolume, Source: volume, Target: volumesDir + p.Dir, ReadOnly: readOnly}
}

// addWriter adds a machine to the machines that must be paused, if it is running.
func (plan *backupPlan) addWriter(m machineContainer) {
	known := slices.ContainsFunc(plan.writers, func(w machineContainer) bool { return w.ID == m.ID })
	if !known && m.State.Status == container.StateRunning {
		plan.writers = append(plan.writers, m)
	}
}

// collectVolumes decides which volumes are copied, and which machines are paused for that.
func collectVolumes(volumes []Volume, machines []machineContainer) (plan backupPlan) {
	for _, m := range machines {
		for _, p := range m.Mounts {
			isAgentFolder := p.Destination == agentData || slices.Contains(agentCopyFolders, p.Destination)
			if p.Type != mount.TypeVolume || isAgentFolder {
				continue
			}

			if anonymousVolumeName.MatchString(p.Name) {
				plan.addPart(m.backupPart(target.BackupAnonymous, keptFolder{folder: p.Destination}), p.Name)
			}
			if p.RW {
				plan.addWriter(m)
			}
		}
	}

	for _, v := range volumes {
		p := target.BackupPart{NamedVolume: v.toNamedVolume(), Kind: target.BackupVolume, Folder: v.Folder}
		if p.Name == writtenVolume.name {
			p.Kind = target.BackupWritten
		}
		plan.addPart(p, v.Name)
	}

	return plan
}

// backupPart describes a folder of the machine as a part of a backup.
func (c machineContainer) backupPart(kind target.BackupPartKind, k keptFolder) target.BackupPart {
	volume := target.NamedVolume{Path: c.key.Scope, Name: k.name}
	return target.BackupPart{NamedVolume: volume, Kind: kind, Folder: k.folder}
}

// addLayers adds the data that a replacement of the machine would take from its container: the written files and the
// data folders.
func (plan *backupPlan) addLayers(ctx context.Context, m machineContainer) error {
	add := func(kind target.BackupPartKind, k keptFolder) {
		plan.layers = append(plan.layers, layerPart{plan.addPart(m.backupPart(kind, k), ""), m})
		plan.addWriter(m)
	}

	if m.keepsWrittenFiles() {
		if files, _, err := m.listWritten(ctx); err != nil {
			return err
		} else if len(files) > 0 {
			add(target.BackupWritten, writtenVolume)
		}
	}

	if slices.ContainsFunc(plan.waiting, func(p waitingPart) bool { return p.Path == m.key.Scope }) {
		return nil
	}

	return m.withDataFolder(ctx, func(archive io.Reader) error {
		for head, err := range tarfile.Entries(tar.NewReader(archive)) {
			if err != nil {
				return err
			}

			if head.Typeflag != tar.TypeDir {
				add(target.BackupDataDir, keptFolder{folder: dataFolder})
				break
			}
		}

		return nil
	})
}

// withDataFolder calls do with an archive of the data folders, if the container has them.
func (c machineContainer) withDataFolder(ctx context.Context, do func(io.Reader) error) error {
	got, err := c.engine.api.CopyFromContainer(ctx, c.ID, client.CopyFromContainerOptions{SourcePath: dataFolder})
	if err != nil {
		return ignoreNotFound(err)
	}
	defer got.Content.Close()

	return do(got.Content)
}

// Collect copies the volumes while their machines run. The machines are only paused to copy what has changed in the
// meantime.
func (s *stage) Collect(ctx context.Context, o target.CollectOptions) (target.Collected, error) {
	volumes, err := s.engine.Volumes(ctx, s.app.Domain)
	if err != nil {
		return target.Collected{}, err
	}

	machines, err := s.listMachines(ctx)
	if err != nil {
		return target.Collected{}, err
	}

	volumes = slices.DeleteFunc(volumes, func(v Volume) bool { return v.App != s.app.App })
	plan := collectVolumes(volumes, machines)
	if err := plan.addWaiting(s.handler, s.app, machines); err != nil {
		return target.Collected{}, err
	}

	for _, m := range machines {
		plan.flushMachine(ctx, m, o.Instances)
		plan.addExpectedFolders(m, o.Expected)
		plan.omitHostPaths(m)
		if err := plan.addLayers(ctx, m); err != nil {
			return target.Collected{}, err
		}
	}

	err = s.copyAll(ctx, plan, o)
	return target.Collected{Parts: plan.parts, Unsaved: plan.Unsaved, Omitted: plan.Omitted}, err
}

// copyAll copies all parts of a backup into the stage. It copies the volumes while their writers run, then pauses the
// writers for a last pass and for the parts that are stored in containers.
func (s *stage) copyAll(ctx context.Context, plan backupPlan, o target.CollectOptions) (err error) {
	copier, err := s.openCopier(ctx, plan.mounts, plan.writers)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, copier.close(ctx)) }()

	size, err := copier.runForNumber(ctx, "mkdir -p "+volumesDir+"; du -sB1 "+volumesDir+" || true") // files may vanish
	for _, p := range plan.waiting {
		size += p.size
	}

	if err = cmp.Or(err, s.NeedRoom(ctx, size)); err != nil {
		return err
	}

	for _, p := range plan.waiting {
		if err := s.copyWaiting(ctx, p); err != nil {
			return err
		}
	}

	if err := staging.CopyWhileRunning(func() error { return copier.copyVolumes(ctx, staging.Running) }); err != nil {
		return err
	}

	return copier.whilePaused(ctx, plan.writers, o, func() error {
		var work sync.WaitGroup
		errs := make([]error, len(plan.layers))
		for n, p := range plan.layers {
			work.Go(func() { errs[n] = s.copyLayer(ctx, p) })
		}

		err := copier.copyVolumes(ctx, staging.Paused)
		work.Wait()
		return cmp.Or(err, cmp.Or(errs...))
	})
}

// openCopier starts a container that mounts the stage and the given volumes. The container also unpauses the machines
// in paused if this process fails to do so, see resumeScript.
func (s *stage) openCopier(
	ctx context.Context, mounts []mount.Mount, paused []machineContainer,
) (*buildContainer, error) {
	host := container.HostConfig{NetworkMode: "none", VolumesFrom: []string{s.id}, Mounts: mounts}
	program := []string{"perl", "-e", resumeScript}
	for _, m := range paused {
		program = append(program, m.ID)
	}

	if socket, local := strings.CutPrefix(s.engine.host, "unix://"); paused != nil && !local {
		return nil, i18n.Errorf("backups need an engine on the host of the manager, not %s", s.engine.host)
	} else if paused != nil {
		host.Mounts = append(host.Mounts, mount.Mount{Type: mount.TypeBind, Source: socket, Target: "/engine.sock"})
	}

	host.SecurityOpt = seesHostFiles()
	return s.engine.openContainerWith(ctx, "", s.image, program, host)
}

// copyVolumes runs staging.CopyScript for all mounted volumes in parallel.
func (c *buildContainer) copyVolumes(ctx context.Context, mode staging.Mode) error {
	const each = `shopt -s nullglob; cd ` + volumesDir + `; copies=()
for v in *; do
	bash -c "$1" bash copy "$2" "$PWD/$v" "` + target.StageData + `/$v" "` + staging.ListsDir + `/$v" &
	copies+=($!)
done
for copy in "${copies[@]}"; do wait "$copy"; done`
	return c.runBash(ctx, target.StageScript{Text: each, Args: []string{staging.CopyScript, string(mode)}})
}

// whilePaused pauses machines, calls do, and unpauses them. Their connections stay open, and their requests wait.
func (c *buildContainer) whilePaused(
	ctx context.Context, machines []machineContainer, o target.CollectOptions, do func() error,
) (err error) {
	if machines == nil {
		return do()
	}

	if _, err := io.WriteString(c.input.Conn, "\n"); err != nil { // see resumeScript
		return err
	}

	var paths []string
	for _, m := range machines {
		paths = append(paths, m.key.Scope)
	}

	defer o.Pausing(paths)()

	ctx = context.WithoutCancel(ctx)
	for _, m := range machines {
		if _, err := c.engine.api.ContainerPause(ctx, m.ID, client.ContainerPauseOptions{}); err != nil {
			return err
		}

		defer func() {
			if _, unpauseErr := c.engine.api.ContainerUnpause(ctx,
				m.ID, client.ContainerUnpauseOptions{}); unpauseErr != nil {
				err = i18n.Errorf("%s did not stay paused for the copy, which may take two minutes at most: %w",
					m.key.Scope, unpauseErr)
			}
		}()
	}

	return do()
}

// saveArchive stores an archive in the stage as the content of a part.
func (s *stage) saveArchive(ctx context.Context, p target.BackupPart, archive io.Reader) error {
	return s.Run(ctx, target.StageScript{
		Text: `mkdir -p "$1"; cat >"$1/$2"`,
		Args: []string{path.Join(target.StageData, p.Dir), archiveName},
		In:   archive,
	})
}

// copyLayer copies a part from its container into the stage.
func (s *stage) copyLayer(ctx context.Context, p layerPart) error {
	if p.Kind == target.BackupAnonymous {
		return s.copyFolder(ctx, p)
	}

	save := func(archive io.Reader) error { return s.saveArchive(ctx, p.BackupPart, archive) }

	if p.Kind == target.BackupDataDir {
		return p.machine.withDataFolder(ctx, save)
	}

	return p.machine.withWrittenArchive(ctx, func(archive *io.SectionReader) error { return save(archive) })
}
