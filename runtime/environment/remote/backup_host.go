package remote

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/deployment/offsite"
	"github.com/roboconf/workbench/runtime/environment"
)

// BackupHostKeys returns the public keys that the user trusts for the SFTP host of the backups. It finds the
// known_hosts files with ssh -G, which prints the configuration (see ssh(1)).
func BackupHostKeys(ctx context.Context, p offsite.Settings, login environment.Login) (keys []string) {
	if p.HostKey != "" {
		return []string{p.HostKey}
	}

	port := cmp.Or(p.Port, "22")
	files := strings.Split(login.KnownHosts, ",")
	// If this fails, no key is known.
	config, _ := exec.CommandContext(ctx, "ssh", "-G", "-p", port, p.Host).Output()
	for line := range strings.Lines(string(config)) {
		if key, value, _ := strings.Cut(line, " "); strings.HasSuffix(key, "knownhostsfile") {
			files = append(files, strings.Fields(value)...)
		}
	}

	name := p.Host
	if port != "22" {
		name = "[" + name + "]:" + port
	}

	home, _ := os.UserHomeDir() // if this fails, no key is found in the home folder
	for _, file := range files {
		if rest, inHome := strings.CutPrefix(strings.TrimSpace(file), "~/"); inHome {
			file = filepath.Join(home, rest)
		}

		found, _ := exec.CommandContext(ctx, "ssh-keygen", "-F", name, "-f", strings.TrimSpace(file)).Output()
		for line := range strings.Lines(string(found)) {
			if key, err := offsite.ParseHostKey(line); err == nil && !strings.HasPrefix(line, "@") {
				keys = append(keys, key)
			}
		}
	}

	return keys
}

// backupBlockers returns a reason to refuse a first push if the user's ssh does not know the backup host. The server
// could then not look for earlier backups, so the push is refused before anything is installed.
func (r *Application) backupBlockers(ctx context.Context) []i18n.Text {
	s, _ := offsite.Read(r.env.Target) // the plan reports errors
	if r.state.Deployed || r.machineOffErr != nil || s.Kind != offsite.SFTP ||
		BackupHostKeys(ctx, s, r.env.Manager.Login) != nil {
		return nil
	}
	return []i18n.Text{i18n.Textf("your ssh does not know %s, the host of the backups: log in there once, "+
		"or write backup.host-key into the environment", s.Host)}
}
