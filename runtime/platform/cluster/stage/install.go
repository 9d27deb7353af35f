package stage

import (
	"cmp"
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/staging"
)

// filling is a part of the backup in the stage that becomes a volume.
type filling struct {
	target.BackupPart
	bytes int64
}

// CheckInstall refuses files that are in no named volume, and parts that are too large for their existing volumes.
func (s *stage) CheckInstall(ctx context.Context, parts []target.BackupPart) error {
	if _, err := s.Model(s.app); err != nil {
		return err
	}

	if err := s.refuseUnkept(ctx, parts); err != nil {
		return err
	}

	fillings, err := s.measureParts(ctx, parts)
	if err != nil {
		return err
	}

	inv, err := s.takeInventory(ctx)
	if err != nil {
		return err
	}

	return s.checkExistingVolumes(ctx, inv, fillings)
}

// refuseUnkept returns a *target.UnkeptError if parts have files that are in no named volume.
func (s *stage) refuseUnkept(ctx context.Context, parts []target.BackupPart) error {
	var unkept target.UnkeptError
	for _, p := range parts {
		if p.Kind == target.BackupVolume {
			continue
		}

		files, err := s.listFiles(ctx, p)
		if err != nil {
			return err
		}

		if len(files) > 0 {
			unkept.Parts = append(unkept.Parts, p)
			unkept.Files = append(unkept.Files, i18n.Textf("%s on %s", api.Few(files), p.Path))
		}
	}

	if unkept.Parts == nil {
		return nil
	}

	return &unkept
}

// These scripts print the first files in a folder, and in the archives of a folder that may be missing.
const (
	listFolderScript   = `find "$1" ! -type d -printf '%P\n' | sed -n '1,100p'`
	listArchivesScript = `shopt -s nullglob; for archive in "$1"/*; do tar -tPf "$archive"; done |
sed '/\/$/d' | sed -n '1,100p'`
)

// listFiles returns the paths that the first files of a part have on their machine.
func (s *stage) listFiles(ctx context.Context, p target.BackupPart) (files []string, _ error) {
	script := listArchivesScript
	folder := "/"
	switch p.Kind {
	case target.BackupAnonymous:
		script = listFolderScript
		folder = p.Folder
	case target.BackupDataDir:
		folder = path.Dir(p.Folder)
	}

	var out strings.Builder
	if err := s.Run(ctx, target.StageScript{Text: script, Args: []string{stagedFolder(p)}, Out: &out}); err != nil {
		return nil, err
	}

	for line := range strings.Lines(out.String()) {
		files = append(files, path.Join(folder, strings.TrimSuffix(line, "\n")))
	}

	return files, nil
}

// measureParts returns the parts that become volumes, with their sizes.
func (s *stage) measureParts(ctx context.Context, parts []target.BackupPart) (list []filling, _ error) {
	var folders []string
	for _, p := range parts {
		if p.Kind == target.BackupVolume {
			list = append(list, filling{BackupPart: p})
			folders = append(folders, stagedFolder(p))
		}
	}

	sizes, err := s.sizesOf(ctx, folders)
	if err != nil {
		return nil, err
	}

	for i, size := range sizes {
		if size == noFolder {
			return nil, i18n.Errorf("the backup lacks the files of %s", describe(list[i].BackupPart))
		}
		list[i].bytes = size
	}

	return list, nil
}

// capacityScript prints the bytes that a folder can hold once it has been emptied.
const capacityScript = `folder=$1; [[ -d $folder ]] || folder=${folder%/*}
echo $(($(df -B1 --output=avail "$folder" | tail -n 1) + $(du -sB1 "$folder" | cut -f 1 || true)))`

// checkExistingVolumes measures the volumes whose requested size may not be enough. Their file system decides, because
// some kinds of storage ignore that size.
func (s *stage) checkExistingVolumes(ctx context.Context, inv inventory, fillings []filling) error {
	needed := map[target.NamedVolume]int64{}
	for _, f := range fillings {
		needed[f.NamedVolume] = f.bytes
	}

	isLargeEnough := func(v volume) bool {
		bytes, isReplaced := needed[v.NamedVolume]
		return !isReplaced || withHeadroom(bytes) <= v.Bytes
	}

	copiers, transfers, err := inv.planReading(slices.DeleteFunc(slices.Clone(inv.volumes), isLargeEnough))
	if err != nil {
		return err
	}

	return s.withCopiers(ctx, copiers, func() error {
		for _, t := range transfers {
			var capacity int64
			script := target.StageScript{Text: capacityScript, Args: []string{t.folder}}
			if err := t.scan(ctx, script, &capacity); err != nil {
				return err
			}

			if bytes := needed[t.part.NamedVolume]; bytes > capacity {
				return i18n.Errorf("%s is too small: the backup has %d MiB for it, and it holds %d MiB; enlarge it",
					describe(t.part), bytes>>20, capacity>>20)
			}
		}

		return nil
	})
}

// withHeadroom returns the size of a volume in which data of some size fit, and can still grow.
func withHeadroom(bytes int64) int64 { return bytes + bytes/2 }

// fillScript replaces the content of the folder $2 with what a sender of the script $1 writes. The folder
// $2.complete has the files of an image that an interrupted start would still move there.
const fillScript = `rm -rf "$2.complete"; mkdir -p "$2"; find "$2" -mindepth 1 -delete
bash -c "$1" bash receive ` + string(staging.Paused) + ` "$2" "$(mktemp -d)"
sync -f "$2"`

// Install replaces the content of volumes with the parts of a backup. It creates the volumes that are missing.
func (s *stage) Install(ctx context.Context, parts []target.BackupPart) error {
	inv, err := s.takeInventory(ctx)
	if err != nil {
		return err
	}
	if len(inv.machines) > 0 {
		return i18n.Errorf("the container of %s still exists", inv.machines[0].Key.Scope)
	}

	model, err := s.Model(s.app)
	if err != nil {
		return err
	}

	if err := s.refuseUnkept(ctx, parts); err != nil {
		return err
	}

	fillings, err := s.measureParts(ctx, parts)
	if err != nil {
		return err
	}

	copiers, transfers, err := s.planWriting(ctx, model, fillings)
	if err != nil {
		return err
	}

	return s.withCopiers(ctx, copiers, func() error {
		return inParallel(ctx, transfers, s.fill)
	})
}

// fill copies a part from the stage into its volume.
func (s *stage) fill(ctx context.Context, t transfer) error {
	receive := target.StageScript{Text: fillScript, Args: []string{staging.CopyScript, t.folder}}

	err := connect(ctx, sender(s.worker, staging.Paused, stagedFolder(t.part)), endpoint{t.worker, receive})
	if err != nil {
		return i18n.Errorf("fill %s: %w", describe(t.part), err)
	}

	return nil
}

// planWriting creates the missing volumes of some parts, and returns a copier for each set of volumes that must be on
// one node. Volumes of the model that the backup lacks are not created, so that the next plan can warn of them.
func (s *stage) planWriting(
	ctx context.Context, model []target.Spec, fillings []filling,
) (copiers []*copier, transfers []transfer, _ error) {
	minBytes := map[target.NamedVolume]int64{}
	unplaced := map[target.NamedVolume]target.BackupPart{}
	for _, f := range fillings {
		minBytes[f.NamedVolume] = withHeadroom(f.bytes)
		unplaced[f.NamedVolume] = f.BackupPart
	}

	machines := slices.Concat(model, s.machinesForUnused(model, fillings))
	volumes := make([][]cluster.DataVolume, len(machines))
	reachesAllNodes := map[target.NamedVolume]bool{}
	for i, m := range machines {
		m = cluster.WithOnlyVolumes(m, slices.Collect(maps.Keys(minBytes)))
		if len(cluster.VolumeIdentities(m)) == 0 {
			continue
		}

		var err error
		if volumes[i], err = s.Engine.EnsureVolumes(ctx, m, minBytes); err != nil {
			return nil, nil, err
		}

		for _, v := range volumes[i] {
			reachesAllNodes[v.NamedVolume] = v.AllNodes
		}
	}

	for _, group := range groupByNode(machines, reachesAllNodes) {
		first := machines[group[0]]
		c := &copier{place: target.Spec{Key: s.app, Origin: first.Origin, Properties: first.Properties}}
		for _, i := range group {
			c.spec.Machines = append(c.spec.Machines, machines[i])
			for _, v := range volumes[i] {
				if part, isUnplaced := unplaced[v.NamedVolume]; isUnplaced {
					delete(unplaced, v.NamedVolume)
					c.spec.Node = cmp.Or(c.spec.Node, v.Node)
					transfers = append(transfers, c.add(v, part))
				}
			}
		}

		if len(c.spec.Volumes) > 0 {
			copiers = append(copiers, c)
		}
	}

	for _, part := range unplaced {
		return nil, nil, i18n.Errorf("the cluster has no volume for %s", describe(part))
	}

	return copiers, transfers, nil
}

// machinesForUnused returns a machine for each part that no machine of the model mounts. Its volume waits for a later
// model, or for a machine that a rule adds.
func (s *stage) machinesForUnused(model []target.Spec, fillings []filling) (list []target.Spec) {
	for _, f := range fillings {
		mounts := func(m target.Spec) bool { return slices.Contains(cluster.VolumeIdentities(m), f.NamedVolume) }
		if !slices.ContainsFunc(model, mounts) {
			list = append(list, cluster.MachineWithVolume(s.places[0], f.NamedVolume, f.Folder))
		}
	}

	return list
}

// groupByNode returns the indexes of the machines that must be on one node, because they share volumes, also through
// other machines.
func groupByNode(machines []target.Spec, reachesAllNodes map[target.NamedVolume]bool) (groups [][]int) {
	share := func(a, b int) bool {
		others := cluster.VolumeIdentities(machines[b])
		return slices.ContainsFunc(cluster.VolumeIdentities(machines[a]), func(v target.NamedVolume) bool {
			return !reachesAllNodes[v] && slices.Contains(others, v)
		})
	}

	isGrouped := make([]bool, len(machines))
	for first := range machines {
		if isGrouped[first] {
			continue
		}

		group := []int{first}
		for i := 0; i < len(group); i++ {
			for other := first + 1; other < len(machines); other++ {
				if !isGrouped[other] && share(group[i], other) {
					isGrouped[other] = true
					group = append(group, other)
				}
			}
		}

		groups = append(groups, group)
	}

	return groups
}
