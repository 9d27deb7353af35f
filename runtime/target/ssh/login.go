package ssh

import (
	"cmp"
	"context"
	"errors"
	"os"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/i18n"
)

var (
	errHostKey     = i18n.Errorf("the identity of the host is not known")
	errDenied      = i18n.Errorf("the login is refused")
	errUnreachable = i18n.Errorf("the host is unreachable")
)

// login is one attempt to log in to a host.
type login struct {
	settings
	route
	to      host
	account string
	agent   string        // the socket of the SSH agent; "" for none
	pinned  ssh.PublicKey // the only key that the host may have; nil if the known hosts decide
}

// dial logs in to a host. account is the account that worked the last time, or "" if there is none.
func (p *connectionPool) dial(ctx context.Context, s settings, to host, account string) (*connection, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	l := login{settings: s, route: s.resolveRoute(ctx, to), to: to}
	c, err := p.tryLogins(ctx, l, l.accountsToTry(to, cmp.Or(to.User, s.user, account)))
	switch {
	case err == nil:
	case l.refusal != "":
		err = i18n.Errorf("%w; the configuration of ssh is not used: %s", err, l.refusal)
	case l.fromTarget && (hostAnswer{err: err}).isSilent():
		err = i18n.Errorf("%w; a manager on another host does not use your jump hosts: it needs its own way to %s, "+
			"for example a ProxyJump in its ~/.ssh/config", err, l.asked.Name)
	}

	return c, err
}

// tryLogins tries accounts and SSH agents until the host accepts one.
func (p *connectionPool) tryLogins(ctx context.Context, l login, accounts []string) (c *connection, err error) {
	connect, err := l.chooseClient()
	if err != nil {
		return nil, err
	}

	agents := p.agentSockets()
	l.account = accounts[0]
	l.agent = agents[0]

	l.pinned, err = p.pinnedKey(ctx, l)
	if err != nil {
		return nil, i18n.Errorf("connect to %s: %w", l.to.ID(), err)
	}

	for _, l.account = range accounts {
		for _, l.agent = range agents {
			if c, err = connect(l, ctx); err == nil {
				return c, nil
			}

			if !errors.Is(err, errDenied) {
				return nil, i18n.Errorf("connect to %s: %w", l.to.ID(), err)
			}
		}
	}

	l.agent = agents[0]
	tried := i18n.Join(" or ", i18n.RawAll(accounts)...)
	return nil, i18n.Errorf("log in to %s as %s: %w; %s", l.to.ID(), tried, err, l.adviceFor(err))
}

// chooseClient returns the function that logs in. That is normally the ssh program. It is the built-in client if ssh
// cannot be used, or if the target specifies both the private key and how to trust the host.
func (l login) chooseClient() (func(login, context.Context) (*connection, error), error) {
	builtin := l.options == nil
	if l.keyFile != "" {
		info, err := os.Stat(l.keyFile)
		if err != nil {
			return nil, i18n.Errorf("read the key of the account: %w", err)
		}

		open := info.Mode().Perm()&0o077 != 0 // ssh ignores such a key
		if _, err := readKey(l.keyFile); err == nil && (open || l.anyHost || l.configuredHostKey(l.to) != "") {
			builtin = true
		}
	}

	if builtin {
		return login.connectBuiltin, nil
	}

	return login.connectOpenSSH, nil
}

// adviceFor says how a refused login can be fixed.
func (l login) adviceFor(refusal error) i18n.Text {
	if strings.Contains(refusal.Error(), tooManyKeys) {
		return "the SSH agent has more keys than the host tries: set " + keyIdentity +
			", or IdentityFile and IdentitiesOnly in ~/.ssh/config"
	}

	inAgent, silent := agentKeys(l.agent)
	usable := len(inAgent) > 0
	for _, file := range l.keyFiles() {
		_, err := readKey(file)
		if locked := (*ssh.PassphraseMissingError)(nil); errors.As(err, &locked) && !hasKey(inAgent, locked.PublicKey) {
			return i18n.Textf("the key %s is locked by a passphrase: add it to an SSH agent with ssh-add", file)
		}
		usable = usable || !errors.Is(err, os.ErrNotExist)
	}

	switch {
	case silent != nil && l.keyFile == "":
		return "the SSH agent has ended: run a command of this environment in a terminal whose agent has the key"
	case !usable:
		return "this account has no SSH key: add one with ssh-add, create one with ssh-keygen, or set " + keyIdentity
	}

	return "add the public key of this account to ~/.ssh/authorized_keys there, or set " +
		keyUser + " and " + keyIdentity
}

// tooManyKeys is in the message with which sshd hangs up after MaxAuthTries.
const tooManyKeys = "Too many authentication failures"

// proxyFailure converts the error output of a jump host or a proxy command to an error. It returns nil if there was no
// output.
func proxyFailure(stderr string) error {
	lines := strings.FieldsFunc(stderr, func(r rune) bool { return r == '\r' || r == '\n' })
	for _, line := range lines {
		switch {
		case strings.Contains(line, "Host key verification failed"):
			return i18n.Errorf("%w: that of its jump host; connect once with ssh", errHostKey)
		case strings.Contains(line, "Permission denied ("), strings.Contains(line, tooManyKeys):
			return i18n.Errorf("%w by its jump host: %s", errDenied, strings.TrimSuffix(line, "."))
		case strings.Contains(line, "open failed: "):
			_, reason, _ := strings.Cut(line, "open failed: ")
			return i18n.Errorf("%w from its jump host: %s", errUnreachable, reason)
		}
	}

	if len(lines) == 0 {
		return nil
	}

	return i18n.Errorf("%w: its proxy says: %s", errUnreachable, lines[len(lines)-1])
}
