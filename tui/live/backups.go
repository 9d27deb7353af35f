package live

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
)

// BackedUp is a Lab that may have backups.
type BackedUp interface {
	// Backups returns the state of the backups, or nil unless the lab is a single-server environment.
	Backups(ctx context.Context) (*api.BackupStatus, error)
	// BackupKey returns the key of the backups. If kept is true, it also tells the server that the user has stored the
	// key.
	BackupKey(ctx context.Context, kept bool) (string, error)
}
