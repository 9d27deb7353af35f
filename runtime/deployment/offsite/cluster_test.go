package offsite

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

func TestAClusterRefusesAFolder(t *testing.T) {
	for address, isValid := range map[string]bool{"/srv/backups": false, "sftp://me@vault/backups": true} {
		data := Data{Target: map[string]string{"handler": "kubernetes", target.ServerPrefix + "backup": address}}
		if review := data.Review(t.Context(), nil, Change{}); (review.Blockers == nil) != isValid {
			t.Errorf("%s: %+v", address, review)
		}
	}
}

// stageOfVolumes is a stage that only keeps named volumes.
type stageOfVolumes struct{ target.Stage }

func (stageOfVolumes) CheckInstall(_ context.Context, parts []target.BackupPart) error {
	unkept := slices.DeleteFunc(slices.Clone(parts), func(p target.BackupPart) bool {
		return p.Kind == target.BackupVolume
	})
	if len(unkept) == 0 {
		return nil
	}
	return &target.UnkeptError{Parts: unkept, Files: []i18n.Text{"notes.db"}}
}

func TestOnlyAPartialRestoreDropsFiles(t *testing.T) {
	volume := target.BackupPart{Kind: target.BackupVolume}
	b := stagedBackup{
		stage: stageOfVolumes{}, data: Manifest{Parts: []target.BackupPart{{Kind: target.BackupWritten}, volume}},
	}

	_, err := b.checkInstall(t.Context(), false)
	if _, isUnkept := errors.AsType[*target.UnkeptError](err); !isUnkept || len(b.data.Parts) != 2 {
		t.Errorf("got %+v, %v", b.data.Parts, err)
	}

	leftOut, err := b.checkInstall(t.Context(), true)
	if err != nil || len(leftOut) != 1 || !slices.Equal(b.data.Parts, []target.BackupPart{volume}) {
		t.Errorf("got %+v, %q, %v", b.data.Parts, leftOut, err)
	}
}
