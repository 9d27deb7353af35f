package deployment

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// listOwnMachines returns the machines that carry the label of this deployment.
func (f Record) listOwnMachines(ctx context.Context, provider platform.Provider) ([]platform.Machine, error) {
	return f.listMachines(ctx, provider, f.Domain)
}

// listMachines returns the machines that carry the label of a domain, or of any domain if domain is empty. If some
// hosts do not answer, it returns the machines of the other hosts together with a target.Unanswered error.
func (f Record) listMachines(
	ctx context.Context, provider platform.Provider, domain string,
) ([]platform.Machine, error) {
	var all []platform.Machine
	silent := target.Unanswered{}
	for _, properties := range provider.Targets() {
		properties, err := f.resolveSecrets(properties)
		if err != nil {
			return nil, err
		}

		list, err := provider.Handler().List(ctx, properties, domain)
		if hosts := (target.Unanswered{}); errors.As(err, &hosts) {
			maps.Copy(silent, hosts)
		} else if err != nil {
			return nil, err
		}

		for _, m := range list {
			same := func(e platform.Machine) bool { return e.Key == m.Key }
			if !slices.ContainsFunc(all, same) { // Two targets may share a host.
				all = append(all, platform.Machine{Machine: m, Properties: properties})
			}
		}
	}

	if len(silent) > 0 {
		return all, i18n.Errorf("list the machines: %w", silent)
	}

	return all, nil
}

// Published returns, by machine path, the ports that are also open on this host. Each value is a space-separated list
// of entries such as 127.0.0.1:8080->80.
func Published(ctx context.Context, f Handle) (map[string]string, error) {
	if !f.Platform().Publishes {
		return nil, nil
	}

	provider := f.openProvider(nil)
	defer provider.Close()

	all, err := f.listOwnMachines(ctx, provider)
	ports := map[string]string{}
	for _, m := range all {
		// A container that failed to start may have the same path.
		if m.Key.App == f.Name && m.Published != "" {
			ports[m.Key.Scope] = m.Published
		}
	}

	return ports, err
}
