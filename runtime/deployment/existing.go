package deployment

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/embedded"
)

// ownSecret reads a secret of the user. Tests replace it.
var ownSecret = func(name string) (string, error) {
	store, err := secret.Own(os.Getenv)
	if err != nil {
		return "", err
	}
	return store.Value(name)
}

// ResolveSecrets returns the properties of a target of an environment with the values of their secrets, for calls to its handler that no manager makes. It
// may run commands of the target, so a user must have named the environment.
func ResolveSecrets(properties map[string]string) (map[string]string, error) {
	all := make(map[string]string, len(properties))
	for key, value := range properties {
		known, _, err := secret.Resolve(value, ownSecret)
		if err != nil {
			return nil, fmt.Errorf("read the property %s of the target: %w", key, err)
		}
		all[key] = known
	}
	return all, nil
}

// existing is a machine that exists, with the properties of its target.
type existing struct {
	target.Machine
	properties map[string]string
}

// existing returns the machines with the label of the deployment.
func (f Record) existing(ctx context.Context, here infrastructure) ([]existing, error) {
	return f.labelled(ctx, here, f.Domain)
}

// labelled returns the machines with the label of a deployment, or of any when domain is "". If some hosts do not
// answer, it returns the machines of the others with an embedded.Unanswered.
func (f Record) labelled(ctx context.Context, here infrastructure, domain string) ([]existing, error) {
	var all []existing
	silent := embedded.Unanswered{}
	for _, properties := range here.targets(f.Recipes) {
		properties, err := ResolveSecrets(properties)
		if err != nil {
			return nil, err
		}
		list, err := here.handler().List(ctx, properties, domain)
		if hosts := (embedded.Unanswered{}); errors.As(err, &hosts) {
			maps.Copy(silent, hosts)
		} else if err != nil {
			return nil, err
		}
		for _, m := range list {
			if !slices.ContainsFunc(all, func(e existing) bool { return e.Key == m.Key }) { // two targets may share a host
				all = append(all, existing{m, properties})
			}
		}
	}
	if len(silent) > 0 {
		return all, fmt.Errorf("list the machines: %w", silent)
	}
	return all, nil
}
