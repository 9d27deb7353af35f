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

// existing returns the machines with the label of the deployment.
func (f Record) existing(ctx context.Context, here platform.Provider) ([]platform.Machine, error) {
	return f.labelled(ctx, here, f.Domain)
}

// labelled returns the machines with the label of a deployment, or of any when domain is "". If some hosts do not
// answer, it returns the machines of the others with an target.Unanswered.
func (f Record) labelled(ctx context.Context, here platform.Provider, domain string) ([]platform.Machine, error) {
	var all []platform.Machine
	silent := target.Unanswered{}
	for _, properties := range here.Targets() {
		properties, err := f.resolve(properties)
		if err != nil {
			return nil, err
		}

		list, err := here.Handler().List(ctx, properties, domain)
		if hosts := (target.Unanswered{}); errors.As(err, &hosts) {
			maps.Copy(silent, hosts)
		} else if err != nil {
			return nil, err
		}

		for _, m := range list {
			same := func(e platform.Machine) bool { return e.Key == m.Key }
			if !slices.ContainsFunc(all, same) { // two targets may share a host
				all = append(all, platform.Machine{Machine: m, Properties: properties})
			}
		}
	}

	if len(silent) > 0 {
		return all, i18n.Errorf("list the machines: %w", silent)
	}

	return all, nil
}

// Published returns the ports of machines that are also open on this host, by path, such as
// 127.0.0.1:8080->80, separated by blanks.
func Published(ctx context.Context, f Handle) (map[string]string, error) {
	if !f.Platform().Publishes {
		return nil, nil
	}

	here := f.openProvider(nil)
	defer here.Close()

	all, err := f.existing(ctx, here)
	ports := map[string]string{}
	for _, m := range all {
		if m.Key.App == f.Name && m.Published != "" { // a container that could not start may have the same path
			ports[m.Key.Scope] = m.Published
		}
	}

	return ports, err
}
