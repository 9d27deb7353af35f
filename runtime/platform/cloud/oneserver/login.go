package oneserver

import (
	"context"
	"net"
	"strings"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/platform/cloud"
	"github.com/roboconf/workbench/runtime/target"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// hostKeyLabel is the value of the label target.LabelHostKey. A booting server has only the temporary key. It has both
// keys until the temporary one is replaced, and only the permanent key when its setup is complete. Both keys fit into
// the 255 characters of a label.
type hostKeyLabel struct {
	temporary string // the host key in the user data
	permanent string // a host key that the server has generated, or its fingerprint
	// appliedSettings is the digest of the settings that were applied to a complete server. See session.settingsDigest.
	appliedSettings string
}

const labelVersion = "1"

// String encodes the label, using only characters that all clouds allow in tags.
func (l hostKeyLabel) String() string {
	return strings.Join([]string{labelVersion, l.appliedSettings, l.temporary, l.permanent}, "_")
}

func parseLabel(text string) (hostKeyLabel, bool) {
	parts := strings.Split(text, "_")
	if len(parts) != 4 || parts[0] != labelVersion || parts[2]+parts[3] == "" || strings.ContainsAny(text, "\r\n") {
		return hostKeyLabel{}, false
	}
	return hostKeyLabel{appliedSettings: parts[1], temporary: parts[2], permanent: parts[3]}, true
}

func (c *session) currentLabel() (hostKeyLabel, error) {
	l, valid := parseLabel(c.spec.Origin.HostKey)
	if !valid {
		return l, i18n.Errorf("the label %s of the server %s was changed, or is of a newer roboconf; "+
			"upgrade, or set it to 1___ followed by the fingerprint of its host key", target.LabelHostKey, c.machine.ID)
	}
	return l, nil
}

// isComplete reports whether the server exists and has finished its first setup.
func (c *session) isComplete() bool {
	l, _ := c.currentLabel() // a damaged label counts as complete, because the server may have data
	return c.exists() && l.temporary == ""
}

// shortKey returns the host key that a server has printed, or its fingerprint if it is too long for a label.
func shortKey(printed string) (string, error) {
	key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(printed))
	if err != nil {
		return "", i18n.Errorf("keep the host key: %w", err)
	}
	if key.Type() != ssh.KeyAlgoED25519 {
		return ssh.FingerprintSHA256(key), nil
	}

	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key))), nil
}

// sshHost returns the SSH login for the server, which must present hostKey. If this host did not create the server, the
// login uses the user's own keys.
func (c *session) sshHost(hostKey string) (environment.Host, error) {
	h, err := environment.ParseHost("ssh://" + cloud.Account + "@" + net.JoinHostPort(c.machine.Address, "22"))
	h.Login.HostKey = hostKey

	if c.access.Admitted(c.spec.Key, hostKey) {
		h.Login.KeyFile = c.access.KeyFile()
	}

	return h, err
}

// shell returns a function that runs scripts on the server, which must present hostKey.
func (c *session) shell(ctx context.Context, hostKey string) cloud.Shell {
	return func(script string, arguments ...string) (string, error) {
		host, err := c.sshHost(hostKey)
		if err != nil {
			return "", err
		}
		return c.Run(ctx, host, script, arguments...)
	}
}

// explainLockout adds to a login error how the user can get access to the server.
func (c *session) explainLockout(err error) error {
	err = i18n.Errorf("%w\nThe server admits the SSH keys of the user who created it. That user can add yours: "+
		"ssh-copy-id -f -i KEY.pub %s@%s", err, cloud.Account, c.machine.Address)
	if !c.hasVolume() {
		return err
	}
	return i18n.Errorf("%w\nIf all keys are lost, remove the machine %s in its cloud, but not its data volume, and push",
		err, c.machine.ID)
}

// RunOverSSH runs a script on a host as root, and returns its output.
func RunOverSSH(ctx context.Context, h environment.Host, script string, arguments ...string) (string, error) {
	hosts := sshtarget.New()
	defer hosts.Close()
	return hosts.Run(ctx, map[string]string{
		"handler": sshtarget.Name, "embedded.ip": cloud.Account + "@" + net.JoinHostPort(h.Name(), h.Port()),
		"scp.keyfile": h.Login.KeyFile, "hostkey." + h.Name(): h.Login.HostKey,
	}, script, arguments...)
}
