package deployment

import (
	"context"
)

// Published returns the ports of machines that are also open on this host, by path, such as 127.0.0.1:8080->80, separated by blanks.
func Published(ctx context.Context, f Record) (map[string]string, error) {
	if !f.Platform().Publishes {
		return nil, nil
	}
	here := f.openProvider(nil)
	defer here.Close()
	all, err := f.existing(ctx, here)
	ports := map[string]string{}
	for _, m := range all {
		if m.Key.App == f.Name {
			ports[m.Key.Scope] = m.Published
		}
	}
	return ports, err
}
