package offsite

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
)

// sshKey derives the SSH key with which a server logs in from the key of the backups, so that its successor needs
// nothing else.
func sshKey(key string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte("roboconf backup sftp\x00" + key))
	return ed25519.NewKeyFromSeed(seed[:])
}

// AuthorizedKey returns the line of authorized_keys that gives a server SFTP, and no shell (sshd(8)).
func AuthorizedKey(key string) string {
	public, _ := ssh.NewPublicKey(sshKey(key).Public()) // The package supports this type of key.
	return `restrict,command="internal-sftp" ` + keyText(public) + " roboconf-backup"
}

// Repository has the backups of an application in an environment.
type Repository struct {
	Settings
	target.Stage
	Application, Environment string
	Key                      string
	HostKeys                 []string // the SFTP host keys, used unless the settings have one
	Credentials              []string // the values of Settings.Secrets
}

// Dir returns the path of the repository within its storage.
func (r Repository) Dir() string {
	plain := func(name string) string { return strings.ReplaceAll(url.QueryEscape(name), "%", "_") }
	return plain(r.Application) + "/" + plain(r.Environment)
}

// The exit codes of restic 0.17 and later (restic backup --help), and of timeout(1).
const (
	exitNoRepository = 10
	exitWrongKey     = 12
	exitTimeout      = 124
)

// ErrNone means that the storage has no repository for the environment.
var ErrNone = i18n.Errorf("it has no backups of this environment")

// sshSetup is a script that configures the SSH host "backup" and logs in. It writes the key to /dev/shm, which is
// in memory.
const sshSetup = `umask 077; mkdir -p /root/.ssh; cat >/dev/shm/key; printf 'backup %s\n' "${@:4}" >/run/known_hosts
printf '%s\n' "User $1" "HostName $2" "Port $3" 'HostKeyAlias backup' 'UserKnownHostsFile /run/known_hosts' \
	'StrictHostKeyChecking yes' 'IdentityFile /dev/shm/key' 'BatchMode yes' 'ConnectTimeout 15' 'ServerAliveInterval 20' \
	>/root/.ssh/config
` + sshLogin

// sshLogin is a script that tries to log in. It exits with exitUnreachable if the port accepts no connection, because
// sftp has one exit code for all failures.
const sshLogin = `sftp -b /dev/null backup && exit
timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "$2" "$3" 2>/dev/null || exit 69
exit 1`

const exitUnreachable = 69

// Connect logs in to the storage and opens the repository. It must be called before the other methods. If the storage
// answers, the error is ErrNone for a missing repository, and api.ErrBackupKey for a wrong key.
func (r Repository) Connect(ctx context.Context) error {
	if r.Kind == SFTP {
		if err := r.logIn(ctx); err != nil {
			return err
		}
	}

	// Without the timeout, restic would retry for 15 minutes.
	err := r.runRestic(ctx, nil, "timeout 30 restic cat config --no-lock")
	switch failed, ok := errors.AsType[*target.StageError](err); {
	case !ok:
		return err
	case failed.Code == exitNoRepository:
		return i18n.Errorf("%s: %w", r.Address, ErrNone)
	case failed.Code == exitWrongKey:
		return api.ErrBackupKey.Errorf("the backups in %s have another key", r.Address)
	case failed.Code == exitTimeout && r.Kind == S3 && answerOfS3(failed) != "":
		return i18n.Errorf("%s refuses the request: %s", r.Address, answerOfS3(failed))
	case failed.Code == exitTimeout:
		return i18n.Errorf("%s does not answer: %w", r.Address, err)
	}

	return i18n.Errorf("the backups in %s cannot be read: %w", r.Address, err)
}

// logIn runs a script on the server that installs the SSH key of the backups and tries to log in to the SFTP storage.
// It fails if no host key is known. Its error distinguishes an unreachable host from a refused login.
func (r Repository) logIn(ctx context.Context) error {
	if r.HostKey != "" {
		r.HostKeys = []string{r.HostKey}
	} else if r.HostKeys == nil {
		return i18n.Errorf("%s does not know the key of the host %s: log in there once with ssh and run "+
			"this again, or write backup.host-key into the environment", r.Maker(), r.Host)
	}

	private, _ := ssh.MarshalPrivateKey(sshKey(r.Key), "") // The package supports this type of key.
	err := r.Run(ctx, target.StageScript{
		Text: sshSetup,
		Args: append([]string{r.User, r.Host, cmp.Or(r.Port, "22")}, r.HostKeys...),
		In:   bytes.NewReader(pem.EncodeToMemory(private)),
	})

	if failed, ok := errors.AsType[*target.StageError](err); ok && failed.Code == exitUnreachable {
		return i18n.Errorf("%s cannot reach %s (%w); check its name and port, its SSH server and its firewall",
			r.Maker(), r.Address, err)
	} else if err != nil {
		return i18n.Errorf("%s cannot log in to %s (%w); if it is denied, the key of the backups is wrong, or "+
			"authorized_keys there lacks the line of roboconf backup key --ssh", r.Maker(), r.Address, err)
	}

	return nil
}

// runRestic runs a script with the environment variables that restic needs, see "Preparing a new repository" in its
// manual.
func (r Repository) runRestic(ctx context.Context, out io.Writer, script string, args ...string) error {
	// GOGC is low because servers may have little memory.
	env := []string{"RESTIC_PASSWORD=" + r.Key, "RESTIC_CACHE_DIR=/stage/cache", "GOGC=20"}
	location := path.Join(target.StageMount, r.Dir())
	switch r.Kind {
	case SFTP:
		location = "sftp:backup:" + path.Join(r.Path, r.Dir())
	case S3:
		location = "s3:" + r.Path + "/" + r.Dir()
		env = append(env, "AWS_ACCESS_KEY_ID="+r.Credentials[0], "AWS_SECRET_ACCESS_KEY="+r.Credentials[1],
			"AWS_DEFAULT_REGION="+r.values[targetkeys.BackupRegion])
	}

	env = append(env, "RESTIC_REPOSITORY="+location)
	err := r.Run(ctx, target.StageScript{Text: script, Args: args, Env: env, Out: out})
	if failed, ok := errors.AsType[*target.StageError](err); ok {
		return resticError{failed}
	}

	return err
}

const (
	seriesTag     = "series-"
	incompleteTag = "incomplete"
)

// tags returns the comma-separated tags of a backup. As a filter, such a list selects the snapshots that have all of
// these tags (restic's manual, "Removing snapshots according to a policy").
func (m Manifest) tags() string {
	return seriesTag + m.Series + ",branch-" + cmp.Or(m.Branch, "first")
}

// Save stores the stage as a backup, and checks the repository with a sample of its data. If create is true, it first
// creates the repository.
func (r Repository) Save(ctx context.Context, create bool, host string, m Manifest) error {
	first := "restic unlock" // It only removes the locks of processes that have exited.
	if create {
		first = "restic init"
	}

	script := first + `; cd "$1"; restic backup -q --force --host="$2" --tag="$3" --time="$4" .`
	at := m.Time.UTC().Format(time.DateTime) // The stage uses UTC.

	tags := m.tags()
	if m.Unsaved != "" {
		tags += "," + incompleteTag
	}

	if err := r.runRestic(ctx, nil, script, target.StageDir, host, tags, at); err != nil {
		return i18n.Errorf("write to %s: %w", r.Address, err)
	}

	if err := r.runRestic(ctx, nil, "restic check -q --read-data-subset=5%"); err != nil {
		return i18n.Errorf("the backups in %s may be damaged; repair them with restic, or name another folder: %w",
			r.Address, err)
	}

	return nil
}

// Prune removes the backups of the series and branch of m that the retention settings no longer keep. All backups of
// the last day stay.
func (r Repository) Prune(ctx context.Context, m Manifest) error {
	err := r.runRestic(ctx, nil, `restic forget -q --prune --group-by= --keep-within=24h "$@"`, "--tag="+m.tags(),
		"--keep-daily="+r.values[targetkeys.BackupDaily], "--keep-weekly="+r.values[targetkeys.BackupWeekly],
		"--keep-monthly="+r.values[targetkeys.BackupMonthly])
	if err != nil {
		return i18n.Errorf("the data are saved, but old backups were not removed: %w", err)
	}
	return nil
}

// List returns the backups, oldest first. The JSON fields are described in restic's manual, "Scripting".
func (r Repository) List(ctx context.Context) ([]api.DataBackup, error) {
	var out bytes.Buffer

	var snapshots []struct {
		ID, Hostname string
		Time         time.Time
		Tags         []string
		Summary      struct {
			Bytes int64 `json:"total_bytes_processed"`
		}
	}

	// restic only warns about a snapshot that it cannot read, so an older snapshot would be mistaken for the latest.
	err := r.runRestic(ctx, &out, `restic snapshots --json --no-lock 2>/run/errors && [[ ! -s /run/errors ]] ||
		{ cat /run/errors >&2; exit 1; }`)
	if err = cmp.Or(err, json.Unmarshal(out.Bytes(), &snapshots)); err != nil {
		err = i18n.Errorf("the backups in %s cannot be read: %w", r.Address, err)
	}

	list := []api.DataBackup{}
	for _, s := range snapshots {
		for _, tag := range s.Tags {
			if series, ok := strings.CutPrefix(tag, seriesTag); ok {
				list = append(list, api.DataBackup{
					ID:         s.ID[:min(8, len(s.ID))],
					Time:       s.Time,
					Host:       s.Hostname,
					Bytes:      s.Summary.Bytes,
					Series:     series,
					Incomplete: slices.Contains(s.Tags, incompleteTag),
				})
			}
		}
	}

	slices.SortFunc(list, func(a, b api.DataBackup) int { return a.Time.Compare(b.Time) })
	return list, err
}

// Find returns the backup with an id, or the latest one if id is empty, see Choose.
func (r Repository) Find(ctx context.Context, id string) (api.DataBackup, error) {
	list, unread := r.List(ctx)
	b, err := Choose(list, id)
	if unread != nil && id == "" && err == nil {
		return b, i18n.Errorf("%w; the latest one that is listed is %s", unread, b.ID)
	} else if err != nil {
		return b, cmp.Or(unread, err)
	}

	return b, nil
}

// ambiguityPeriod is how long after a start with empty data the latest backup may not be the one that a user means.
const ambiguityPeriod = 30 * 24 * time.Hour

// Choose returns the backup with an id from a list that is sorted by time. For an empty id, it returns the latest
// backup, but fails if that is incomplete, or if the data have recently started empty.
func Choose(list []api.DataBackup, id string) (none api.DataBackup, _ error) {
	if len(list) == 0 {
		return none, ErrNone
	}

	if id != "" {
		if at := slices.IndexFunc(list, func(b api.DataBackup) bool { return b.ID == id }); at >= 0 {
			return list[at], nil
		}
		return none, i18n.Errorf("there is no backup %s; roboconf backup list shows them", id)
	}

	latest := list[len(list)-1]
	first := list[slices.IndexFunc(list, func(b api.DataBackup) bool { return b.Series == latest.Series })]
	for _, b := range slices.Backward(list) {
		if b.Series != latest.Series && b.Time.Before(first.Time) && latest.Time.Sub(first.Time) < ambiguityPeriod {
			return none, i18n.Errorf("data have started empty after the backup %s, so name the one that you want: "+
				"that one, or the latest, %s", b.ID, latest.ID)
		}
	}

	if latest.Incomplete {
		return none, i18n.Errorf("the latest backup, %s, lacks data that were only in memory, so name the one that "+
			"you want; roboconf backup list shows them", latest.ID)
	}

	return latest, nil
}

// Load reads a whole backup into the stage.
func (r Repository) Load(ctx context.Context, b api.DataBackup) error {
	if err := r.NeedRoom(ctx, 2*b.Bytes); err != nil { // The stage and the volumes each need a copy.
		return err
	}
	const script = `restic restore -q --no-lock --sparse --verify --target="$1" "$2"`
	return wrapReadError(b, r.runRestic(ctx, nil, script, target.StageDir, b.ID))
}

// Export writes a backup as an archive for Import.
func (r Repository) Export(ctx context.Context, b api.DataBackup, w io.Writer) error {
	return wrapReadError(b, r.runRestic(ctx, w, `restic dump -q --no-lock "$1" / | gzip -1`, b.ID))
}

// wrapReadError adds advice to an error from reading a backup. It returns nil for nil.
func wrapReadError(b api.DataBackup, err error) error {
	if err == nil {
		return nil
	}
	return i18n.Errorf("the backup %s cannot be read whole; if it is damaged, name an older one: %w", b.ID, err)
}
