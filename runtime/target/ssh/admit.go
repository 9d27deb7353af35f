package ssh

import (
	"context"
	"errors"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/target"
)

// managerKeyOptions let a manager use its key for tunnels to the broker and for shells, besides running commands
// (sshd(8), AUTHORIZED_KEYS FILE FORMAT).
const managerKeyOptions = "restrict,port-forwarding,pty "

// These scripts add a line to authorized_keys and remove it. Losing a key would lock its owner out. So a key is only
// ever appended, and the file is only replaced by a complete one.
const (
	admitScript = `umask 077
mkdir -p ~/.ssh && cd ~/.ssh && exec 9<. && flock 9 || exit 1
grep -qsxF "$1" authorized_keys && exit 0
[ ! -s authorized_keys ] || [ -z "$(tail -c 1 authorized_keys)" ] || echo >>authorized_keys || exit 1
printf '%s\n' "$1" >>authorized_keys`
	dismissScript = `umask 077
cd ~/.ssh 2>/dev/null && exec 9<. && flock 9 && grep -qsxF "$1" authorized_keys || exit 0
file=$(readlink -f authorized_keys) && new=$(mktemp "$file.XXXXXX") || exit 1
grep -vxF "$1" "$file" >"$new"
[ $? -le 1 ] && mv "$new" "$file" && exit 0
rm -f "$new"
exit 1`
)

// Admit authorizes an SSH key on all hosts of a target, using the user's own access. It returns the keys of the hosts
// as lines of a known_hosts file.
func (h *Handler) Admit(ctx context.Context, properties map[string]string, key string) (known string, err error) {
	return h.runOnAllHosts(ctx, properties, "admit the manager", admitScript, managerKeyOptions+strings.TrimSpace(key))
}

// Dismiss removes a key that Admit has authorized.
func (h *Handler) Dismiss(ctx context.Context, properties map[string]string, key string) error {
	_, err := h.runOnAllHosts(ctx, properties, "dismiss the manager",
		dismissScript, managerKeyOptions+strings.TrimSpace(key))
	return err
}

// runOnAllHosts runs a script on every host, with the permissions of the account. Unless the script is dismissScript,
// it returns the keys of the hosts as lines of a known_hosts file.
func (h *Handler) runOnAllHosts(ctx context.Context, properties map[string]string, op i18n.Text, script,
	argument string,
) (known string, err error) {
	s, r := h.readSettings(properties)
	if err := r.Err(i18n.Key(op), ""); err != nil {
		return "", err
	}

	type result struct {
		line string
		err  error
	}

	for i, got := range forEachHost(s.hosts, func(to host) result {
		c, err := h.connect(ctx, s, to)
		if err != nil {
			return result{err: err}
		}

		_, err = c.run(ctx, shellword.Remote("sh", "-c", script, "sh", argument), nil)
		if err != nil || script == dismissScript {
			return result{err: err}
		}

		key, err := c.hostKey(ctx)
		if err != nil {
			return result{err: err}
		}

		if certificate, ok := key.(*ssh.Certificate); ok {
			key = certificate.Key
		}

		return result{line: knownhosts.Line([]string{knownhosts.Normalize(to.Address())}, key)}
	}) {
		if got.err != nil {
			err = errors.Join(err, i18n.Errorf("%s: %w", s.hosts[i].ID(), got.err))
			continue
		}
		known += got.line + "\n"
	}

	return known, classifyError(op, target.Spec{}, err)
}
