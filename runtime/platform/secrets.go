package platform

import (
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
)

// OwnSecret reads a secret from the store of the user's account.
func OwnSecret(name string) (string, error) {
	store, err := secret.Own(os.Getenv)
	if err != nil {
		return "", err
	}
	return store.Value(name)
}

// Secrets returns the value of ${secret:NAME} for a deployment. A nil Secrets uses OwnSecret.
type Secrets func(name string) (string, error)

// Value returns a secret.
func (s Secrets) Value(name string) (string, error) {
	if s == nil {
		return OwnSecret(name)
	}
	return s(name)
}

// Resolve returns the properties of an environment's target with the values of their secrets, for calls to its handler
// that bypass the manager. It may run commands that the target names, so a user must have named the environment.
func (s Secrets) Resolve(properties map[string]string) (map[string]string, error) {
	all := make(map[string]string, len(properties))
	for key, value := range properties {
		known, _, err := secret.Resolve(value, s.Value)
		if err != nil {
			return nil, i18n.Errorf("read the property %s of the target: %w", key, err)
		}
		all[key] = known
	}

	return all, nil
}
