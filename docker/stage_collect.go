package docker

import (
	"archive/tar"
	"cmp"
	"context"
	_ "embed"
	"errors"
	"io"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

//go:embed stage_copy.sh
var copyScript string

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

// NamedVolumes implements target.BackupHandler.
func (h *Handler) NamedVolumes(ctx context.Context, app target.Key) (list []target.NamedVolume, err error) {
	e, err := h.engine(ctx, "")
	if err != nil {
		return nil, err
	}

	all, err := e.Volumes(ctx, app.Domain)
	for _, v := range all {
		if v.App == app.App {
			list = append(list, v.named())
		}
	}

	return list, err
}

// toNamedVolume returns the path of the volume's machine and the name that the model gives the volume.
func (v Volume) named() target.NamedVolume {
	prefix := kept{}.volume(target.Key{Domain: v.Deployment, App: v.App, Scope: v.Path})
	return target.NamedVolume{Path: v.Path, Name: strings.TrimPrefix(v.Name, prefix)}
}

// machines returns the containers of the application.
func (s *stage) machines(ctx context.Context) (list []inspected, err error) {
	with := client.Filters{}.Add("label", target.LabelDomain+"="+s.app.Domain)
	found, err := s.engine.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: with})
	for _, item := range found.Items {
		if k, ours := target.KeyOf(item.Labels); ours && k.Domain == s.app.Domain && k.App == s.app.App {
			c, err := s.engine.machine(ctx, k)
			if err != nil {
				return nil, err
			}
			list = append(list, c)
		}
	}

	return list, err
}

// backupPlan lists what a backup copies.
type collection struct {
	parts   []target.BackupPart
	mounts  []mount.Mount
	layers  []layerPart
	waiting []waitingPart
	writers []inspected // the machines that must be paused

	unsaved, omitted []i18n.Text // see target.Collected
}

// layerPart is a part of a backup that is stored in a container, not in a volume.
type layerPart struct {
	target.BackupPart
	of inspected
}

// addPart adds a part, and returns it with its folder name, which is the same in every backup. volume is the volume
// that holds the part, or empty if there is none.
func (c *collection) add(p target.BackupPart, volume string) target.BackupPart {
	p.Dir = target.Key{App: p.Path, Scope: cmp.Or(p.Name, p.Folder)}.Name(nameLimit)

	if !slices.Contains(c.parts, p) {
		c.parts = append(c.parts, p)
	}

	m := partMount(volume, p, true)
	if volume != "" && !slices.ContainsFunc(c.mounts, func(has mount.Mount) bool { return has.Target == m.Target }) {
		c.mounts = append(c.mounts, m)
	}

	return p
}

// partMount returns the mount under which the copier sees the volume of a part.
func partMount(volume string, p target.BackupPart, readOnly bool) mount.Mount {
	return mount.Mount{Type: mount.TypeVolume, Source: volume, Target: volumesDir + p.Dir, ReadOnly: readOnly}
}

// addWriter adds a machine to the machines that must be paused, if it is running.
func (c *collection) addWriter(m inspected) {
	known := slices.ContainsFunc(c.writers, func(w inspected) bool { return w.ID == m.ID })
	if !known && m.State.Status == container.StateRunning {
		c.writers = append(c.writers, m)
	}
}

// collectVolumes decides which volumes are copied, and which machines are paused for that.
func collectVolumes(volumes []Volume, machines []inspected) (c collection) {
	for _, m := range machines {
		for _, p := range m.Mounts {
			isAgentFolder := p.Destination == agentData || slices.Contains(copiedFolders, p.Destination)
			if p.Type != mount.TypeVolume || isAgentFolder {
				continue
			}

			if anonymous.MatchString(p.Name) {
				c.add(m.part(target.BackupAnonymous, kept{folder: p.Destination}), p.Name)
			}
			if p.RW {
				c.addWriter(m)
			}
		}
	}

	for _, v := range volumes {
		p := target.BackupPart{NamedVolume: v.named(), Kind: target.BackupVolume, Folder: v.Folder}
		if p.Name == writtenVolume.name {
			p.Kind = target.BackupWritten
		}
		c.add(p, v.Name)
	}

	return c
}

// backupPart describes a folder of the machine as a part of a backup.
func (c inspected) part(kind target.BackupPartKind, k kept) target.BackupPart {
	of := target.NamedVolume{Path: c.key.Scope, Name: k.name}
	return target.BackupPart{NamedVolume: of, Kind: kind, Folder: k.folder}
}

// addLayers adds the data that a replacement of the machine would take from its container: the written files and the
// data folders.
func (c *collection) addLayers(ctx context.Context, m inspected) error {
	add := func(kind target.BackupPartKind, k kept) {
		c.layers = append(c.layers, layerPart{c.add(m.part(kind, k), ""), m})
		c.addWriter(m)
	}

	if m.movesFiles() {
		if files, _, err := m.written(ctx); err != nil {
			return err
		} else if len(files) > 0 {
			add(target.BackupWritten, writtenVolume)
		}
	}

	if slices.ContainsFunc(c.waiting, func(p waitingPart) bool { return p.Path == m.key.Scope }) {
		return nil
	}

	return m.withDataFolder(ctx, func(archive io.Reader) error {
		for in := tar.NewReader(archive); ; {
			switch head, err := in.Next(); {
			case errors.Is(err, io.EOF):
				return nil
			case err != nil:
				return err
			case head.Typeflag != tar.TypeDir:
				add(target.BackupDataDir, kept{folder: dataFolder})
				return nil
			}
		}
	})
}

// withDataFolder calls do with an archive of the data folders, if the container has them.
func (c inspected) withDataFolder(ctx context.Context, do func(io.Reader) error) error {
	got, err := c.engine.api.CopyFromContainer(ctx, c.ID, client.CopyFromContainerOptions{SourcePath: dataFolder})
	if err != nil {
		return ignoreAbsent(err)
	}
	defer got.Content.Close()

	return do(got.Content)
}

// Collect copies the volumes while their machines run. The machines are only paused to copy what has changed in the
// meantime.
func (s *stage) Collect(ctx context.Context, o target.CollectOptions) (target.Collected, error) {
	volumes, err := s.engine.Volumes(ctx, s.app.Domain)
	machines, unlisted := s.machines(ctx)
	volumes = slices.DeleteFunc(volumes, func(v Volume) bool { return v.App != s.app.App })

	c := collectVolumes(volumes, machines)
	err = cmp.Or(err, c.addWaiting(s.handler, s.app, machines))
	for _, m := range machines {
		c.flush(ctx, m, o.Instances)
		c.omitHostPaths(m)
		err = cmp.Or(err, c.addLayers(ctx, m))
	}

	if err = cmp.Or(err, unlisted); err == nil {
		err = s.copyAll(ctx, c, o)
	}

	return target.Collected{Parts: c.parts, Unsaved: c.unsaved, Omitted: c.omitted}, err
}

// copyAll copies all parts of a backup into the stage. It copies the volumes while their writers run, then pauses the
// writers for a last pass and for the parts that are stored in containers.
func (s *stage) copyAll(ctx context.Context, c collection, o target.CollectOptions) (err error) {
	copier, err := s.openCopier(ctx, c.mounts, c.writers)
	if err != nil {
		return err
	}
	defer func() { err = cmp.Or(err, copier.close(ctx)) }()

	size, err := copier.number(ctx, "mkdir -p "+volumesDir+"; du -sB1 "+volumesDir+" || true") // files may vanish
	for _, p := range c.waiting {
		size += p.size
	}

	if err = cmp.Or(err, s.NeedRoom(ctx, size)); err != nil {
		return err
	}

	for _, p := range c.waiting {
		if err := s.copyWaiting(ctx, p); err != nil {
			return err
		}
	}

	for range 3 { // much may have changed during a long pass
		began := time.Now()
		if err := copier.copyVolumes(ctx, "running"); err != nil {
			return err
		} else if time.Since(began) < 5*time.Second {
			break
		}
	}

	return copier.whilePaused(ctx, c.writers, o, func() error {
		var work sync.WaitGroup
		errs := make([]error, len(c.layers))
		for n, p := range c.layers {
			work.Go(func() { errs[n] = s.copyLayer(ctx, p) })
		}

		err := copier.copyVolumes(ctx, "paused")
		work.Wait()
		return cmp.Or(err, cmp.Or(errs...))
	})
}

// openCopier starts a container that mounts the stage and the given volumes. The container also unpauses the machines
// in paused if this process fails to do so, see resumeScript.
func (s *stage) openCopier(ctx context.Context, mounts []mount.Mount, paused []inspected) (*buildContainer, error) {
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

	return s.start(ctx, s.engine, "", program, host)
}

// copyVolumes runs copyScript for all mounted volumes in parallel. mode is "running" or "paused".
func (w *buildContainer) copyVolumes(ctx context.Context, mode string) error {
	const each = `shopt -s nullglob; cd ` + volumesDir + `; copies=()
for v in *; do bash -c "$1" copy "$2" "$PWD/$v" "` + target.StageData + `/$v" "/stage/lists/$v" & copies+=($!); done
for copy in "${copies[@]}"; do wait "$copy"; done`
	return w.bash(ctx, target.StageScript{Text: each, Args: []string{copyScript, mode}})
}

// whilePaused pauses machines, calls do, and unpauses them. Their connections stay open, and their requests wait.
func (w *buildContainer) whilePaused(
	ctx context.Context, machines []inspected, o target.CollectOptions, do func() error,
) (err error) {
	if machines == nil {
		return do()
	}

	if _, err := io.WriteString(w.input.Conn, "\n"); err != nil { // see resumeScript
		return err
	}

	var paths []string
	for _, m := range machines {
		paths = append(paths, m.key.Scope)
	}

	defer o.Pausing(paths)()

	ctx = context.WithoutCancel(ctx)
	for _, m := range machines {
		if _, err := w.engine.api.ContainerPause(ctx, m.ID, client.ContainerPauseOptions{}); err != nil {
			return err
		}

		defer func() {
			if _, failed := w.engine.api.ContainerUnpause(ctx, m.ID, client.ContainerUnpauseOptions{}); failed != nil {
				err = i18n.Errorf("%s did not stay paused for the copy, which may take two minutes at most: %w",
					m.key.Scope, failed)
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
		return p.of.withDataFolder(ctx, save)
	}

	return p.of.withWritten(ctx, func(archive *io.SectionReader) error { return save(archive) })
}
