package managerd

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/target"
)

// agentAccount returns the broker account of one agent. The password is derived from seed and the machine's key, so
// creating the same machine again yields the same password. The next machine at the same path gets a different one.
func agentAccount(seed []byte, key target.Key) bus.Account {
	sum := hmac.New(sha256.New, seed)
	sum.Write([]byte(key.Token())) // a hash never fails
	a := bus.AgentAccount(key.Domain, key.App, key.Scope)
	a.Password = hex.EncodeToString(sum.Sum(nil))
	return a
}

// readOrCreateSeed reads the secret in a data folder from which the agents' passwords are derived. It creates the
// secret on first use.
func readOrCreateSeed(dir string) ([]byte, error) {
	file := filepath.Join(dir, "seed")
	text, err := os.ReadFile(file)
	if err == nil {
		seed, err := hex.DecodeString(strings.TrimSpace(string(text)))
		if err != nil || len(seed) < 16 {
			return nil, i18n.Errorf("read %s: it is damaged; restore it from a backup, "+
				"or remove it and undeploy every machine", file)
		}
		return seed, nil
	}

	if !errors.Is(err, fs.ErrNotExist) {
		return nil, i18n.Errorf("read %s: %w", file, err)
	}

	seed := make([]byte, 32)
	_, _ = rand.Read(seed) // never fails
	if err := atomicfile.Write(file, []byte(hex.EncodeToString(seed)+"\n"), 0o600); err != nil {
		return nil, i18n.Errorf("keep the secret of accounts: %w", err)
	}

	return seed, nil
}
