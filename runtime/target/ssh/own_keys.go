package ssh

import (
	"cmp"
	"os"
	"strings"

	"golang.org/x/crypto/ssh"
)

// OwnKeys returns the user's public keys from the usual files and from the SSH agent. It maps each line for
// authorized_keys to a name for users.
func OwnKeys() map[string]string {
	all := map[string]string{}
	add := func(key ssh.PublicKey, name string) {
		if _, certificate := key.(*ssh.Certificate); !certificate {
			all[strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))] = name
		}
	}

	inAgent, _ := agentKeys(os.Getenv("SSH_AUTH_SOCK")) // an SSH agent that has exited has no keys
	for _, k := range inAgent {
		if key, err := ssh.ParsePublicKey(k.Blob); err == nil {
			add(key, cmp.Or(k.Comment, ssh.FingerprintSHA256(key)))
		}
	}

	for _, file := range defaultKeys {
		text, _ := os.ReadFile(expandHome(file) + ".pub") // it is needed if the private key has a passphrase
		if private, err := readKey(expandHome(file)); err == nil {
			add(private.PublicKey(), file)
		} else if key, _, _, _, err := ssh.ParseAuthorizedKey(text); err == nil {
			add(key, file)
		}
	}

	return all
}
