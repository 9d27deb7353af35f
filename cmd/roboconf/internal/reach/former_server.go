package reach

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/remote"
)

// lastServer returns remote.Options.Last. It refuses an environment whose files have lost its server.
func lastServer(dir string, e environment.Environment) (remote.LastServer, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return "", err
	}

	last := remote.LastServerOf(filepath.Dir(root), dir, e.Name)
	if err := last.Check(e); err != nil || !e.OneServer() {
		return "", err
	}

	return last, nil
}

// doubtingAbsence returns a transport that calls check before it passes on a first plan that could be applied, or that
// there is nothing to remove.
func doubtingAbsence(next client.Transport, check func(context.Context) error) client.Transport {
	return func(ctx context.Context, request client.Request, take client.Take) error {
		if _, plans := request.Parameters.(*api.PlanQuery); plans {
			return next(ctx, request, func(text json.RawMessage) error {
				var p api.Plan
				if i18n.Unmarshal(text, &p) == nil && p.New && p.Blocked() == nil {
					if err := check(ctx); err != nil {
						return err
					}
				}
				return take(text)
			})
		}

		err := next(ctx, request, take)
		if _, removes := request.Parameters.(*api.RemovalRequest); removes && errors.Is(err, api.ErrNoDeployment) {
			return cmp.Or(check(ctx), err)
		}

		return err
	}
}

// checkPreviousServer refuses an environment without one server if its cloud or one of its first hosts has that. So a
// new clone notices a removed line too. What cannot be asked counts as no server, because most environments never had
// one.
func (h *Host) checkPreviousServer(ctx context.Context, dir, name string) error {
	const maxHosts, timeout = 8, 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	e, _ := environment.Open(dir, name) // without files, it has no possible servers

	possible := e.PossibleServers()
	found := make([]string, maxHosts)
	app := sync.OnceValue(func() string { return remote.NameOf(dir) })
	var all sync.WaitGroup
	for n, e := range possible[:min(len(possible), maxHosts)] {
		all.Go(func() {
			if e.Manager.InCloud() {
				if server, err := h.CloudServer(dir, name); err == nil {
					found[n], _ = server.IDIn(ctx, e)
				}
			} else if remote.Serves(ctx, e, app()) {
				found[n] = e.Manager.String()
			}
		})
	}

	all.Wait()

	if server := cmp.Or(found...); server != "" {
		return remote.LineRemoved(name, server)
	}

	return nil
}
