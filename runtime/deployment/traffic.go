package deployment

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
)

// SetMaintenance begins, changes or ends the maintenance of an application on one server.
func (s *Running) SetMaintenance(ctx context.Context, q api.MaintenanceRequest) error {
	if err := s.Current().CheckServing(); err != nil {
		return err
	}

	return s.site.SetMaintenance(ctx, q)
}

// ReadRequests calls take for each entry of the proxy's request log that matches a query.
func (s *Running) ReadRequests(ctx context.Context, q api.RequestQuery, take func(api.LoggedRequest) error) error {
	ctx, cancel := s.cancelOnShutdown(ctx)
	defer cancel()

	return s.site.ReadRequests(ctx, q, take)
}
