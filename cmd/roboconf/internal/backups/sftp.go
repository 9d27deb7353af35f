package backups

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sshargs"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// sftpHost is the host that stores the backups, as the user reaches it.
type sftpHost struct {
	offsite.Settings
	login environment.Login // the login for the server, which may work for this host too
}

func (p sftpHost) port() string { return cmp.Or(p.Port, "22") }

func (p sftpHost) knownHostKeys(ctx context.Context) []string {
	return remote.BackupHostKeys(ctx, p.Settings, p.login)
}

// authorize appends a line to authorized_keys on the host, unless the file already has its key. It needs no shell
// there.
func (p sftpHost) authorize(ctx context.Context, line string) (added bool, err error) {
	dir, err := os.MkdirTemp("", "roboconf-sftp-")
	if err != nil {
		return false, err
	}
	defer os.RemoveAll(dir)

	known := ""
	for _, key := range p.knownHostKeys(ctx) {
		known += "backup " + key + "\n"
	}

	if err := os.WriteFile(filepath.Join(dir, "known"), []byte(known), 0o600); err != nil {
		return false, err
	}

	// A missing file is an error, because an unreadable file looks the same, and must not be replaced.
	if err := p.runSFTP(ctx, dir, "get .ssh/authorized_keys keys"); err != nil {
		return false, err
	}

	keys, err := os.ReadFile(filepath.Join(dir, "keys"))
	if key, _ := offsite.ParseHostKey(line); err != nil || strings.Contains(string(keys), key) {
		return false, err
	}

	if err := os.WriteFile(filepath.Join(dir, "keys"), append(keys, "\n"+line+"\n"...), 0o600); err != nil {
		return false, err
	}

	return true, p.runSFTP(ctx, dir, "reput keys .ssh/authorized_keys") // reput only appends (sftp(1))
}

// runSFTP runs an sftp command with dir as the local folder. It tries the server's key file first, then the user's
// default keys.
func (p sftpHost) runSFTP(ctx context.Context, dir, command string) error {
	options := sshargs.Options(
		"ConnectTimeout=15",
		"StrictHostKeyChecking=yes",
		"HostKeyAlias=backup",
		"UserKnownHostsFile="+strconv.Quote(filepath.Join(dir, "known")),
	)
	args := append([]string{"-b", "-", "-S", "ssh", "-P", p.port()}, options...)

	run := func(more ...string) error {
		var complaints strings.Builder
		cmd := exec.CommandContext(ctx, "sftp", slices.Concat(args, more, []string{p.User + "@[" + p.Host + "]"})...)
		cmd.Stdin = strings.NewReader("lcd " + strconv.Quote(dir) + "\n" + command + "\n")
		cmd.Stderr = &complaints

		if err := cmd.Run(); err != nil {
			return i18n.Errorf("%s", cmp.Or(strings.Join(strings.Fields(complaints.String()), " "), err.Error()))
		}

		return nil
	}
	if p.login.KeyFile != "" && run("-i", p.login.KeyFile) == nil {
		return nil
	}

	return run()
}
