package brokers

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/sys/atomicfile"
	"github.com/roboconf/workbench/runtime/bus"
)

const secretsFile = "secrets.json"

// credentials holds the broker credentials of a deployment.
type credentials struct {
	Manager string            `json:"manager"`           // the password of the manager's user on a managed broker
	Brokers map[Choice]Choice `json:"brokers,omitempty"` // addresses with credentials, by their redacted form
}

// readSecrets returns the credentials of a deployment. The first call creates them.
func (d Deployment) readSecrets() (credentials, error) {
	s := credentials{Brokers: map[Choice]Choice{}}

	text, err := os.ReadFile(filepath.Join(d.Dir, secretsFile))
	if errors.Is(err, fs.ErrNotExist) {
		var b [24]byte
		_, _ = rand.Read(b[:]) // It never fails.
		s.Manager = hex.EncodeToString(b[:])
		return s, d.writeSecrets(s)
	}

	if err == nil {
		err = json.Unmarshal(text, &s)
	}

	if err != nil {
		return s, i18n.Errorf("read the credentials of the deployment: %w; roboconf down removes it", err)
	}

	return s, nil
}

func (d Deployment) writeSecrets(s credentials) error {
	file := filepath.Join(d.Dir, secretsFile)
	text, _ := json.Marshal(s) // It contains only strings.
	if err := atomicfile.Write(file, text, 0o600); err != nil {
		return i18n.Errorf("write %s: %w", file, err)
	}

	return nil
}

func (d Deployment) changeSecrets(change func(*credentials)) error {
	s, err := d.readSecrets()
	if err != nil {
		return err
	}

	change(&s)
	return d.writeSecrets(s)
}

// Resolve returns the settings for an external broker, with the values of its secrets and with its certificate in PEM.
// find looks up a secret.
func (all Drivers) Resolve(address Choice, find func(name string) (string, error)) (bus.Settings, error) {
	s, err := address.parseSettings()
	if err != nil {
		return s, err
	}

	s.Password, _, err = secret.Resolve(s.Password, find)
	if err != nil {
		return s, err
	}

	passphrase, _, err := secret.Resolve(os.Getenv("ROBOCONF_BROKER_KEY_PASSWORD"), find)
	if err != nil {
		return s, err
	}

	return s, all.ConvertCertificate(&s, passphrase)
}
