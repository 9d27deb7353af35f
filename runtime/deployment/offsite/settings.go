// Package offsite keeps the backups of one server or a cluster in a restic repository.
//
// Data is the entry point for plans, statuses and restores. A Scheduler makes the backups, and a Guard keeps machines
// from starting without their data.
package offsite

import (
	"cmp"
	"net/url"
	"path"
	"regexp"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/model/cron"
	"github.com/roboconf/workbench/runtime/target"
)

// Kind is the kind of a Storage.
type Kind uint8

// The kinds. Nowhere means that no backups are made.
const (
	Nowhere Kind = iota
	Folder
	SFTP
	S3
)

// Storage is a location for backups. It can hold the repositories of any applications and environments.
type Storage struct {
	Kind             Kind
	Address          string // as the user wrote it
	User, Host, Port string // for SFTP; the port may be empty
	Path             string // for S3, the URL
}

var loginWordPattern = regexp.MustCompile(`^[A-Za-z0-9_:][A-Za-z0-9_.:-]*$`)

// ParseStorage parses the value of targetkeys.Backup. As with sftp, the folder of an SFTP address is relative to the
// home folder, unless it begins with a second slash.
func ParseStorage(address string) (Storage, error) {
	if address == "" {
		return Storage{}, nil
	}
	if path.IsAbs(address) && path.Clean(address) != "/" && !strings.Contains(address, ":") {
		return Storage{Kind: Folder, Address: address, Path: path.Clean(address)}, nil
	}

	if u, err := url.Parse(address); err == nil && u.Host != "" && !strings.ContainsAny(address, "?#") {
		_, password := u.User.Password()
		switch scheme := map[string]string{"s3": "https", "s3+http": "http"}[u.Scheme]; {
		case scheme != "" && u.User == nil && strings.Trim(u.Path, "/") != "":
			return Storage{Kind: S3, Address: address, Path: scheme + "://" + u.Host + path.Clean(u.Path)}, nil
		case u.Scheme == "sftp" && !password && loginWordPattern.MatchString(u.User.Username()) &&
			loginWordPattern.MatchString(u.Hostname()):
			return Storage{
				SFTP, address, u.User.Username(), u.Hostname(), u.Port(), strings.TrimPrefix(u.Path, "/"),
			}, nil
		}
	}

	return Storage{}, i18n.Errorf("the line backup of the environment must be sftp://USER@HOST/FOLDER, " +
		"s3://HOST/BUCKET or an absolute folder, without a password")
}

// Settings are the backup settings of an environment.
type Settings struct {
	Storage
	Schedule *cron.Schedule
	HostKey  string
	// InCluster is false for one server.
	InCluster bool
	values    map[string]string // all server settings, with their defaults
}

// Read returns the backup settings in the properties of an environment. After an error, they have no storage.
func Read(environment map[string]string) (s Settings, err error) {
	s.values = target.ServerSettings(environment)
	for _, k := range targetkeys.Server {
		s.values[k.Name] = cmp.Or(s.values[k.Name], k.Default)
	}

	s.InCluster = target.InCluster(environment)
	s.Storage, err = ParseStorage(s.values[targetkeys.Backup])
	if err != nil || s.Kind == Nowhere {
		return Settings{InCluster: s.InCluster}, err
	}

	if s.Kind == Folder && s.InCluster {
		return Settings{}, i18n.Errorf("a cluster cannot keep backups in the folder %s, which no node has for good; "+
			"write backup = sftp://USER@HOST/FOLDER or s3://HOST/BUCKET into the environment", s.Address)
	}

	s.Schedule, err = cron.Parse(s.values[targetkeys.BackupSchedule], "")
	if err != nil {
		return Settings{}, i18n.Errorf("%s: %w", targetkeys.BackupSchedule, err)
	}

	if key := s.values[targetkeys.BackupHostKey]; key != "" {
		s.HostKey, err = ParseHostKey(key)
		if err != nil {
			return Settings{}, i18n.Errorf("%s: %w", targetkeys.BackupHostKey, err)
		}
	}

	for _, key := range []string{targetkeys.BackupAccessKey, targetkeys.BackupSecretKey} {
		names := secret.NamesIn(s.values[key])
		if s.Kind == S3 && (len(names) != 1 || s.values[key] != "${secret:"+names[0]+"}") {
			return Settings{}, i18n.Errorf("backups to S3 need the line %s = ${secret:NAME} in the environment", key)
		}
	}

	return s, nil
}

// Maker names what makes the backups, as the subject of a sentence.
func (s Settings) Maker() i18n.Text {
	if s.InCluster {
		return "the cluster"
	}
	return "the server"
}

// thisMaker is like Maker, for a sentence that also speaks of another server or cluster.
func (s Settings) thisMaker() i18n.Text {
	if s.InCluster {
		return "this cluster"
	}
	return "this server"
}

// Secrets returns the names of the secrets with the S3 access key and secret key. It returns nil for other kinds of
// storage.
func (s Settings) Secrets() []string {
	if s.Kind != S3 {
		return nil
	}
	return secret.NamesIn(s.values[targetkeys.BackupAccessKey], s.values[targetkeys.BackupSecretKey])
}

// ParseHostKey returns the type and the key in a line of a .pub file, or of ssh-keyscan.
func ParseHostKey(line string) (string, error) {
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
	if err != nil {
		return "", i18n.Errorf("write the public key of the host, as in its file /etc/ssh/ssh_host_ed25519_key.pub")
	}
	return keyText(key), nil
}

func keyText(key ssh.PublicKey) string {
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}
