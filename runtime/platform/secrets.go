package platform

import (
	"os"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secret"
)

// OwnSecret reads a secret of the user.
func OwnSecret(name string) (string, error) {
	store, err := secret.Own(os.Getenv)
	if err != nil {
		return "", err
	}
	return store.Value(name)
}

// ResolveSecrets returns the properties of a target of an environment with the values of their secrets, for calls to
// its handler that no manager makes. It may run commands of the target, so a user must have named the
// environment.
func ResolveSecrets(properties map[string]string) (map[string]string, error) {
	all := make(map[string]string, len(properties))
	for key, value := range properties {
		known, _, err := secret.Resolve(value, OwnSecret)
		if err != nil {
			return nil, i18n.Errorf("read the property %s of the target: %w", key, err)
		}
		all[key] = known
	}
	return all, nil
}
