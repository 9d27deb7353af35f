package api

import (
	"net/http"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
)

// These are the routes for the data backups of one server or a cluster.
var (
	PostBackupRun = route[None, Report]("POST /v1/backups", Operator, Stream,
		"Backs up the data of one server or a cluster now, with texts about the progress")
	PostBackupList = route[BackupRequest, []DataBackup]("POST /v1/backups/list", Admin, 0,
		"The backups of the data, the oldest first")
	PostBackupFetch = route[BackupRequest, BackupChunk]("POST /v1/backups/fetch", Admin, Stream,
		"A backup of the data as a tar archive with gzip, not encrypted")
	PostBackupAccess = route[BackupAccessRequest, BackupAccess]("POST /v1/backups/access", Admin, 0,
		"The keys of the backups")
	PostBackupRestore = route[DataRestoreRequest, Report]("POST /v1/backups/restore", Admin, GatewayOnly|Stream,
		"Reads a backup, undeploys the application, and replaces its data; a plan then starts it")
)

// ErrBackupKey asks for the key of the backups.
var ErrBackupKey = defineError("backup_key", http.StatusConflict, "the key of the backups is missing or wrong")

// BackupRequest selects a data backup.
type BackupRequest struct {
	ID  string `json:"id,omitempty"`  // the backup; by default the latest
	Key string `json:"key,omitempty"` // the key; by default the server's key
	// Direct makes the gateway read the backups with the container engine of its own host, and not in a cluster.
	Direct bool `json:"direct,omitempty"`
}

// DataRestoreRequest restores a data backup. Its body is the key of the backup, or empty to use the server's key.
type DataRestoreRequest struct {
	Body
	ID      string `json:"id,omitempty"`      // the backup; by default the latest
	Archive bool   `json:"archive,omitempty"` // the body is a fetched backup instead of a key
	// Partial leaves out the files that are in no volume, which a cluster cannot keep.
	Partial bool `json:"partial,omitempty"`
}

// DataBackup describes a backup of the data of one server or a cluster.
type DataBackup struct {
	ID    string    `json:"id"`
	Time  time.Time `json:"time"`
	Host  string    `json:"host"`  // the name of the server
	Bytes int64     `json:"bytes"` // the size before compression
	// Series changes whenever the data start empty. A backup only replaces older backups of the same series.
	Series string `json:"series"`
	// Incomplete is set if the backup lacks data that a server had only in memory.
	Incomplete bool `json:"incomplete,omitempty"`
}

// BackupChunk is a part of a fetched backup.
type BackupChunk struct {
	Backup *DataBackup `json:"backup,omitempty"` // only set in the first chunk
	Data   []byte      `json:"data,omitempty"`
}

// BackupAccessRequest tells the server what the user knows about the backups.
type BackupAccessRequest struct {
	HostKeys []string `json:"hostKeys,omitempty"` // the public keys of the SFTP host
	KeyGiven bool     `json:"keyGiven,omitempty"` // the user has received the key
}

// BackupAccess has the keys that give access to the backups.
type BackupAccess struct {
	Key      string `json:"key"`      // the key that encrypts the backups
	KeyGiven bool   `json:"keyGiven"` // a user has received the key
	// AuthorizedKey is the line that an SFTP host needs in order to accept the server.
	AuthorizedKey string `json:"authorizedKey"`
	Works         bool   `json:"works"` // the last backup to this destination succeeded
}

// BackupStatus says how recent the backups of one server or a cluster are.
type BackupStatus struct {
	Place string    `json:"place,omitempty"` // the destination; missing if no backups are made
	Last  time.Time `json:"last,omitzero"`   // the time of the last successful backup
	Next  time.Time `json:"next,omitzero"`
	// InCluster is set if a cluster makes the backups, and not one server.
	InCluster bool `json:"inCluster,omitempty"`
	// Omitted names the data that the last backup left out because of the application's settings.
	Omitted    []i18n.Text `json:"omitted,omitempty"`
	Alarms     []i18n.Text `json:"alarms,omitempty"`     // alerts about late, incomplete or failed backups
	KeyPending bool        `json:"keyPending,omitempty"` // no user has received the key yet
}
