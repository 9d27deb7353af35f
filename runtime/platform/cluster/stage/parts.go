package stage

import (
	"path"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/cluster"
	"github.com/roboconf/workbench/runtime/target/staging"
)

// partOf returns the part of a backup that one server would make of a volume.
func partOf(v cluster.DataVolume) target.BackupPart {
	p := target.BackupPart{NamedVolume: v.NamedVolume, Kind: target.BackupVolume, Folder: v.Folder}
	p.Dir = staging.PartDir(p)

	return p
}

// describe names the volume of a part for users.
func describe(p target.BackupPart) i18n.Text {
	return i18n.Textf("the volume %s", path.Join(p.Path, p.Name)[1:])
}

func stagedFolder(p target.BackupPart) string { return path.Join(target.StageData, p.Dir) }
