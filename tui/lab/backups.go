package lab

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/tui/live"
)

var _ live.BackedUp = (*Run)(nil)

// Backups implements live.BackedUp. It fetches the state of the backups from the manager.
func (r *Run) Backups(ctx context.Context) (*api.BackupStatus, error) {
	st, err := r.client.Status(ctx)
	return st.Backup, err
}

// BackupKey implements live.BackedUp. It fetches the key of the backups. If kept is set, it also tells the server that
// the user has stored the key.
func (r *Run) BackupKey(ctx context.Context, kept bool) (string, error) {
	a, err := client.Get(ctx, r.client, api.PostBackupAccess, api.BackupAccessRequest{KeyGiven: kept})
	return a.Key, err
}
