package docker

import (
	"archive/tar"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"maps"
	"path"

	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/target"
)

// fillScript replaces the content of each mounted volume with its part in the stage.
const fillScript = `shopt -s nullglob
for volume in ` + volumesDir + `*; do
	from=` + target.StageData + `/${volume##*/}
	find "$volume" -mindepth 1 -delete
	if [[ -d $from ]]; then cp -a "$from/." "$volume"; fi
	sync -f "$volume"
done`

// Install restores the parts of a backup. It fills the volumes, and puts the other parts where a new machine finds the
// data of its predecessor.
func (s *stage) Install(ctx context.Context, parts []target.BackupPart) error {
	if machines, err := s.listMachines(ctx); err != nil {
		return err
	} else if machines != nil {
		return i18n.Errorf("the container of %s still exists", machines[0].key.Scope)
	}

	volumes, err := s.engine.Volumes(ctx, s.app.Domain)
	if err != nil {
		return err
	}

	for _, v := range volumes {
		if v.App == s.app.App && v.toNamedVolume().Name == writtenVolume.name { // these files are newer than the backup
			if err := s.engine.RemoveVolume(ctx, v.Name); err != nil {
				return err
			}
		}
	}

	var mounts []mount.Mount
	for _, p := range parts {
		if volume, err := s.placePart(ctx, p); err != nil {
			return err
		} else if volume != "" {
			mounts = append(mounts, partMount(volume, p, false))
		}
	}

	copier, err := s.openCopier(ctx, mounts, nil)
	if err != nil {
		return err
	}

	return cmp.Or(copier.runBash(ctx, target.StageScript{Text: fillScript}), copier.close(ctx))
}

// placePart creates the volume for a part and returns its name. A part that needs no volume is installed immediately,
// and the name is empty.
func (s *stage) placePart(ctx context.Context, p target.BackupPart) (volume string, err error) {
	key := target.Key{Domain: s.app.Domain, App: s.app.App, Scope: p.Path}
	if err := s.handler.recordKeptPath(key); err != nil {
		return "", err
	}

	switch p.Kind {
	case target.BackupDataDir:
		from := client.CopyFromContainerOptions{SourcePath: path.Join(target.StageData, p.Dir, archiveName)}
		got, err := s.engine.api.CopyFromContainer(ctx, s.id, from)
		if err != nil {
			return "", err
		}
		defer got.Content.Close()

		return "", atomicfile.WriteFunc(s.handler.keptFile(key, dataSuffix), 0o600, func(w io.Writer) (err error) {
			outer := tar.NewReader(got.Content)
			if _, err = outer.Next(); err == nil {
				_, err = relocateArchive(w, outer, agentData[1:])
			}
			return err
		})

	case target.BackupAnonymous:
		file := s.handler.keptFile(key, volumesSuffix)
		volumes := map[string]string{}
		maps.Copy(volumes, readKeptVolumes(file))

		created, err := s.engine.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: volumes[p.Folder]})
		if err != nil {
			return "", err
		}

		volumes[p.Folder] = created.Volume.Name
		text, _ := json.Marshal(volumes) // strings can always be encoded
		return created.Volume.Name, atomicfile.Write(file, text, 0o600)
	}

	k := keptFolder{p.Name, p.Folder}
	_, err = s.engine.ensureKeptVolumes(ctx, key, s.handler.owner(key.App), []keptFolder{k})
	return k.volumeName(key), err
}
