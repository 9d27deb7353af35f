package ssh

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
)

// knownHostsFile is the user's file of known hosts.
const knownHostsFile = "~/.ssh/known_hosts"

// configuredHostKey returns the key or the fingerprint that the target requires of a host, or "" if it requires none.
func (s settings) configuredHostKey(of host) string {
	if s.anyHost {
		return ""
	}
	return cmp.Or(s.hostKeys[of.ID()], s.hostKeys[of.Name])
}

// pinnedKey returns the key that the target requires of a host, or nil if it requires none.
func (p *connectionPool) pinnedKey(ctx context.Context, l login) (ssh.PublicKey, error) {
	want := l.configuredHostKey(l.to)
	if whole, _, _, _, err := ssh.ParseAuthorizedKey([]byte(want)); err == nil || want == "" {
		return whole, nil
	}

	if key, known := p.hostKeys.Load(want); known {
		return key.(ssh.PublicKey), nil
	}

	key, err := l.findKey(ctx, want)
	if err == nil {
		p.hostKeys.Store(want, key)
	}

	return key, err
}

// keyTypes are the algorithms for each key that a host can have, in the order of OpenSSH.
var keyTypes = [][]string{
	{ssh.KeyAlgoED25519},
	{ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521},
	{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256, ssh.KeyAlgoRSA},
}

// findKey returns the host's key with the given fingerprint. It may connect several times, because a server shows only
// one key for each connection.
func (l login) findKey(ctx context.Context, fingerprint string) (ssh.PublicKey, error) {
	first := ""
	for _, algorithms := range keyTypes {
		var key ssh.PublicKey
		_, err := l.handshake(ctx, algorithms, func(shown ssh.PublicKey) error {
			key = shown
			return errHostKey // nothing more is needed
		})

		switch {
		case lacksAlgorithm(err):
		case !errors.Is(err, errHostKey) || key == nil:
			return nil, err
		case fingerprint == ssh.FingerprintSHA256(key), strings.EqualFold(fingerprint, ssh.FingerprintLegacyMD5(key)):
			return key, nil
		default:
			first = cmp.Or(first, ssh.FingerprintSHA256(key))
		}
	}

	return nil, wrongKeyError(cmp.Or(first, "of an unknown type"), fingerprint)
}

// lacksAlgorithm reports whether a server has no key of the types that were asked for.
func lacksAlgorithm(err error) bool {
	var failed *ssh.AlgorithmNegotiationError
	return errors.As(err, &failed) && failed.What == "host key"
}

func wrongKeyError(got, want string) error {
	return i18n.Errorf("%w: its fingerprint is %s, not %s", errHostKey, got, want)
}

// knownAddress returns the address under which the host is listed in known_hosts files.
func (l login) knownAddress() string {
	switch alias := l.option("hostkeyalias"); {
	case l.fromTarget: // see Admit
		return l.to.Address()
	case alias != "":
		return net.JoinHostPort(alias, "22")
	}
	return l.server.Address()
}

// changedKeyError returns the error for a host whose key differs from its entry in a known_hosts file.
func (l login) changedKeyError(file string) error {
	return i18n.Errorf("%w: it has another key than in %s; if that is right, remove the line with ssh-keygen -f %s -R %s",
		errHostKey, file, shellword.File(file), shellword.Join(knownhosts.Normalize(l.knownAddress())))
}

// unknownKeyError returns the error for a host that no known_hosts file lists.
func (l login) unknownKeyError(fingerprint string) error {
	key := strings.ReplaceAll(l.to.Name, ":", `\:`) // a colon would end the property key
	return i18n.Errorf("%w: connect once with ssh, or set hostkey.%s = %s if that is its fingerprint",
		errHostKey, key, fingerprint)
}

// hostKeyVerifier returns the function with which the built-in client checks the identity of the host, and the
// algorithms that the client may ask for.
func (l login) hostKeyVerifier() (verify func(ssh.PublicKey) error, algorithms []string, err error) {
	switch {
	case l.anyHost:
		return func(ssh.PublicKey) error { return nil }, nil, nil
	case l.pinned != nil:
		return func(key ssh.PublicKey) error {
			if !bytes.Equal(key.Marshal(), l.pinned.Marshal()) {
				return wrongKeyError(ssh.FingerprintSHA256(key), ssh.FingerprintSHA256(l.pinned))
			}
			return nil
		}, algorithmsOf(l.pinned), nil
	}

	files := slices.Concat(l.knownHostsFiles, []string{expandHome(knownHostsFile), "/etc/ssh/ssh_known_hosts"})
	known, err := knownhosts.New(slices.DeleteFunc(files, func(file string) bool {
		_, err := os.Stat(file)
		return err != nil
	})...)
	if err != nil {
		return nil, nil, i18n.Errorf("read the known hosts: %w", err)
	}

	var invalid *knownhosts.KeyError
	if errors.As(known(l.knownAddress(), &net.TCPAddr{}, noKey{}), &invalid) {
		for _, k := range invalid.Want { // the host could present a key of another type
			algorithms = append(algorithms, algorithmsOf(k.Key)...)
		}
	}

	if algorithms == nil {
		algorithms = slices.Concat(keyTypes...)
	}

	return func(key ssh.PublicKey) error {
		err := known(l.knownAddress(), &net.TCPAddr{}, key)
		switch {
		case err == nil:
			return nil
		case !errors.As(err, &invalid):
			return i18n.Errorf("%w: %w", errHostKey, err)
		case len(invalid.Want) > 0:
			return l.changedKeyError(invalid.Want[0].Filename)
		}

		return l.unknownKeyError(ssh.FingerprintSHA256(key))
	}, algorithms, nil
}

// algorithmsOf returns the signature algorithms of a host key.
func algorithmsOf(key ssh.PublicKey) []string {
	if key.Type() == ssh.KeyAlgoRSA {
		return []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256, ssh.KeyAlgoRSA}
	}
	return []string{key.Type()}
}

// noKey is a key that no host has.
type noKey struct{}

func (noKey) Type() string                        { return "none" }
func (noKey) Marshal() []byte                     { return []byte("none") }
func (noKey) Verify([]byte, *ssh.Signature) error { return errHostKey }
