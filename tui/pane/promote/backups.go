package promote

import (
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

type (
	// Backups reports the state of the backups of the open environment at a point in time. Status may be nil.
	Backups struct {
		Status *api.BackupStatus
		Time   time.Time
	}
	// ShowBackupKey asks the root model to show the key of the backups.
	ShowBackupKey struct{}
)

// drawBackups draws the age of the last backup and the alarms. It returns the next free line.
func (p *Pane) drawBackups(g *cell.Grid, t *theme.Theme, y int) int {
	b := p.backups.Status
	if b == nil {
		return y
	}

	if b.KeyPending {
		y = drawParagraph(g, t, 1, y, "You have no copy of the backup key yet. Press K to get it.", theme.Warning)
	}

	for _, alarm := range b.Alarms {
		y = drawParagraph(g, t, drawCheckMark(g, t, 1, y, false), y, alarm, theme.Severe)
	}

	for _, line := range present.Backup(b, p.backups.Time) {
		y = drawParagraph(g, t, 1, y, line, theme.Text)
	}

	return y
}

func (p *Pane) backupKeyAction() pane.Action {
	a := pane.Action{
		ID:    "promote.key",
		Key:   "K",
		Title: "Key of the backups",
		Off:   p.busyReason,
		Do:    emit(ShowBackupKey{}),
	}
	if b := p.backups.Status; b == nil || b.Place == "" || !p.isOpenSelected() {
		a.Off = "select an open environment that has backups"
	}
	return a
}
