package targetkeys

// These keys say where and when a one-server environment is backed up.
const (
	Backup          = "backup"
	BackupSchedule  = "backup.schedule"
	BackupDaily     = "backup.keep.daily"
	BackupWeekly    = "backup.keep.weekly"
	BackupMonthly   = "backup.keep.monthly"
	BackupHostKey   = "backup.host-key"
	BackupAccessKey = "backup.access-key"
	BackupSecretKey = "backup.secret-key"
	BackupRegion    = "backup.region"
)

var serverBackupKeys = []Key{
	{
		Name:    Backup,
		Example: "sftp://USER@HOST/FOLDER",
		Does:    "Where the backups of the server go: an address of SFTP or S3, or a folder of the server.",
	},
	{
		Name:    BackupSchedule,
		Type:    Prose,
		Default: "30 3 * * *",
		Does:    "When backups are made: a cron expression, in the time zone of the server.",
	},
	{Name: BackupDaily, Type: Size, Default: "7", Does: "How many daily backups are kept."},
	{Name: BackupWeekly, Type: Count, Default: "4", Does: "How many weekly backups are kept."},
	{Name: BackupMonthly, Type: Count, Default: "6", Does: "How many monthly backups are kept."},
	{
		Name:    BackupHostKey,
		Example: "ssh-ed25519 KEY",
		Does:    "The public key of the SFTP host. By default it is the one that your ssh knows.",
	},
	{Name: BackupAccessKey, Example: "s3-id", Secret: true, Does: "The id of the access key for S3."},
	{Name: BackupSecretKey, Example: "s3-secret", Secret: true, Does: "The secret of the access key for S3."},
	{Name: BackupRegion, Example: "eu-west-3", Does: "The region of the bucket, if S3 needs it."},
}
