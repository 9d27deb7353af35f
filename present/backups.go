package present

import (
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// BackupKeyAdvice is shown together with the key of the backups.
const BackupKeyAdvice i18n.Text = "Keep this key in a password manager, beside any earlier one. " +
	"Without it, no backup can be read once the server is lost."

// Backup returns lines that give the age of the last backup of an environment on one server, and what the backup omits.
// It returns nil if b is nil.
func Backup(b *api.BackupStatus, now time.Time) []i18n.Text {
	switch {
	case b == nil:
		return nil
	case b.Place == "":
		return []i18n.Text{"backup: none; the environment file has no backup setting"}
	case b.Last.IsZero():
		return []i18n.Text{i18n.Textf("backup: none yet in %s", b.Place)}
	}

	lines := []i18n.Text{i18n.Textf("backup: %s old, in %s", api.Elapsed(now.Sub(b.Last)), b.Place)}
	if len(b.Omitted) > 0 {
		lines = append(lines, i18n.Textf("not in the backup: %s", i18n.Join("; ", b.Omitted...)))
	}

	return lines
}
