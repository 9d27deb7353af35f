//go:build e2e

package embedded_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"github.com/roboconf/workbench/e2e/hosttest"
	sshtarget "github.com/roboconf/workbench/runtime/target/ssh"
)

// A manager on another host gets access to the hosts, and knows them; then that is taken back.
func TestAdmit(t *testing.T) {
	t.Parallel()
	f := newFarm(t, 2)
	h := sshtarget.New()
	defer h.Close()
	signer := hosttest.WriteKey(t, f.path("manager_key"))
	key := string(ssh.MarshalAuthorizedKey(signer.PublicKey()))
	list := filepath.Join(f.home(1), ".ssh", "authorized_keys")
	if err := os.Mkdir(filepath.Dir(list), 0o700); err != nil {
		t.Fatal(err)
	}
	const before = "# mine\nssh-ed25519 AAAA me@home"
	if err := os.WriteFile(list, []byte(before), 0o600); err != nil { // the last line has no end
		t.Fatal(err)
	}
	var known string
	for range 2 {
		var err error
		if known, err = h.Admit(t.Context(), f.properties(""), key); err != nil {
			t.Fatal(err)
		}
	}
	text, err := os.ReadFile(list)
	if want := before + "\nrestrict,port-forwarding,pty " + key; err != nil || string(text) != want {
		t.Errorf("got %q, %v, want %q", text, err, want)
	}

	if err := os.WriteFile(f.path("known_hosts"), []byte(known), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(f.path("authorized"), text, 0o600); err != nil { // the list that this SSH server reads
		t.Fatal(err)
	}
	p := f.properties("")
	p["scp.keyfile"] = f.path("manager_key")
	p["scp.known.hosts.file"] = f.path("known_hosts")
	delete(p, "hostkey.127.0.1.1")
	delete(p, "hostkey.127.0.1.2")
	other := sshtarget.New()
	defer other.Close()
	if err := other.Probe(t.Context(), p); err != nil {
		t.Errorf("as the manager: %v", err)
	}

	if err := h.Dismiss(t.Context(), f.properties(""), key); err != nil {
		t.Fatal(err)
	}
	for n := 1; n <= 2; n++ {
		text, err := os.ReadFile(filepath.Join(f.home(n), ".ssh", "authorized_keys"))
		if err != nil || strings.Contains(string(text), "restrict") || (n == 1 && string(text) != before+"\n") {
			t.Errorf("host %d keeps %q, %v", n, text, err)
		}
	}
}
