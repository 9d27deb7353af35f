package local

import (
	"maps"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/secretenv"
	"github.com/roboconf/workbench/runtime/target"
)

// envKey returns the property that sets a variable.
func envKey(name string) string { return strings.TrimSuffix(keyEnv, "<NAME>") + name }

// hideSecrets replaces the variables that have secrets by their references.
func (r *record) hideSecrets(s target.Spec) {
	r.Env = maps.Clone(r.Env)
	r.References = map[string]string{}
	for name := range r.Env {
		if written, secret := s.References[envKey(name)]; secret {
			r.References[name] = written
			delete(r.Env, name)
		}
	}
}

// revealSecrets returns the record with all variables in Env. It must not be stored.
func (h *Handler) revealSecrets(rec record, s target.Spec) (record, error) {
	config, _ := h.readSettings(s.Properties) // only the variables are needed
	env := map[string]string{}
	secrets := s.Secrets
	for name, written := range rec.References {
		switch {
		case s.References[envKey(name)] == written:
			env[name] = config.env[name]
		case h.resolve == nil:
			return rec, i18n.Errorf("set the variable %s: the value of %s is not known here", name, written)
		default:
			value, found, err := h.resolve(written)
			if err != nil {
				return rec, i18n.Errorf("set the variable %s: %w", name, err)
			}
			env[name] = value
			secrets = slices.Concat(secrets, found)
		}
	}

	secretenv.Mark(env, secrets)
	maps.Copy(env, rec.Env)
	rec.Env = env

	return rec, nil
}
