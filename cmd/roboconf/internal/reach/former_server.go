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

// checkLastServer returns the value for remote.Options.Last, which is "" unless the environment runs on one server. It
// returns an error if the files of the environment no longer name the server on which it was last seen.
func checkLastServer(dir string, e environment.Environment) (remote.LastServer, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return "", err
	}

	last := remote.LastServerOf(filepath.Dir(root), dir, e.PlaceName())
	if err := last.Check(e); err != nil || !e.OneServer() {
		return "", err
	}

	return last, nil
}

// checkWhenNotDeployed wraps a transport so that check is called before two kinds of answers are passed on: a first
// plan that could be applied, and the error that there is nothing to remove. An error from check replaces the answer.
func checkWhenNotDeployed(next client.Transport, check func(context.Context) error) client.Transport {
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

// checkPreviousServer returns an error if the files of an environment do not put it on one server, but such a server
// exists in its cloud or on one of its first hosts. This way, even a new clone of the project notices that the line was
// removed. A host or cloud that cannot be reached counts as having no server, because most environments never had one.
func (h *Host) checkPreviousServer(ctx context.Context, dir, name string) error {
	const maxHosts, timeout = 8, 10 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	e, _ := environment.Open(dir, name) // an environment without files has no possible servers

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
		return remote.OneServerRemovedError(name, server)
	}

	return nil
}
