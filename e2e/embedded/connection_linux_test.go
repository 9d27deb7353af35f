//go:build e2e

package embedded_test

import (
	"net"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// The key may be in the SSH agent only.
func TestKeyOfTheAgent(t *testing.T) {
	f := newFarm(t, 1)
	text, err := os.ReadFile(f.path("client_key"))
	if err != nil {
		t.Fatal(err)
	}

	key, err := ssh.ParseRawPrivateKey(text)
	if err != nil {
		t.Fatal(err)
	}

	keys := agent.NewKeyring()
	if err := keys.Add(agent.AddedKey{PrivateKey: key}); err != nil {
		t.Fatal(err)
	}

	at := filepath.Join(t.TempDir(), "agent")
	l, err := net.Listen("unix", at)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()

	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() { _ = agent.ServeAgent(keys, conn) }() // it ends with the connection
		}
	}()

	t.Setenv("SSH_AUTH_SOCK", at)
	t.Setenv("HOME", t.TempDir())
	p := f.properties("")
	delete(p, "scp.keyfile")
	h := sshtarget.New()
	defer h.Close()

	if err := h.Probe(t.Context(), p); err != nil {
		t.Error(err)
	}
}
