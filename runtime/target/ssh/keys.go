package ssh

import (
	"bytes"
	"net"
	"os"
	"slices"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
)

// defaultKeys are the private keys that the built-in client tries.
var defaultKeys = []string{"~/.ssh/id_ed25519", "~/.ssh/id_ecdsa", "~/.ssh/id_rsa"}

// keyFiles returns the private key files that a login tries in addition to the keys of the SSH agent. The files may not
// exist.
func (l login) keyFiles() (files []string) {
	if l.keyFile != "" {
		return []string{l.keyFile}
	}

	names := slices.Concat(l.options["identityfile"], filesInOverriddenHome(defaultKeys...))
	if l.options == nil {
		names = defaultKeys
	}

	for _, name := range names {
		files = append(files, expandHome(name))
	}

	return files
}

func readKey(file string) (ssh.Signer, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return ssh.ParsePrivateKey(text)
}

// withCertificate returns the signers for a key. If there is a certificate next to the key file, it comes first
// (ssh(1), -i).
func withCertificate(file string, key ssh.Signer) []ssh.Signer {
	text, _ := os.ReadFile(file + "-cert.pub") // most keys have none
	public, _, _, _, _ := ssh.ParseAuthorizedKey(text)
	if certificate, ok := public.(*ssh.Certificate); ok {
		if signer, err := ssh.NewCertSigner(certificate, key); err == nil {
			return []ssh.Signer{signer, key}
		}
	}

	return []ssh.Signer{key}
}

// agentSockets returns the sockets of the SSH agents that answer: first the agent of the user's last command, then the
// agent of this process. If none answers, it returns the last known socket, or "".
func (p *connectionPool) agentSockets() []string {
	known := slices.Compact([]string{p.userSSHAgent(), os.Getenv("SSH_AUTH_SOCK")})
	known = slices.DeleteFunc(known, func(socket string) bool { return socket == "" })
	alive := slices.DeleteFunc(slices.Clone(known), func(socket string) bool {
		conn, err := dialAgent(socket)
		return err != nil || conn.Close() != nil
	})
	if len(alive) > 0 {
		return alive
	}

	return append(known, "")[:1]
}

func dialAgent(socket string) (net.Conn, error) {
	conn, err := net.DialTimeout("unix", socket, dialTimeout)
	if err != nil {
		return nil, err
	}
	return conn, conn.SetDeadline(time.Now().Add(dialTimeout))
}

// agentKeys returns the keys of an SSH agent, or nil if socket is "".
func agentKeys(socket string) ([]*agent.Key, error) {
	if socket == "" {
		return nil, nil
	}

	conn, err := dialAgent(socket)
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	return agent.NewClient(conn).List()
}

func hasKey(keys []*agent.Key, key ssh.PublicKey) bool {
	return key != nil &&
		slices.ContainsFunc(keys, func(k *agent.Key) bool { return bytes.Equal(k.Blob, key.Marshal()) })
}
