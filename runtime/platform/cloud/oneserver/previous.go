package oneserver

import (
	"context"

	"github.com/roboconf/workbench/runtime/environment"
)

// IDIn returns the id of the server in the environment e, or "" if there is none. e is one of the results of
// environment.Environment.PossibleServers.
func (s Server) IDIn(ctx context.Context, e environment.Environment) (id string, err error) {
	given := func(_, _ string) (environment.Environment, error) { return e, nil }
	err = s.withSession(ctx, given, func(c *session) error {
		id = c.machine.ID
		return nil
	})
	return id, err
}
