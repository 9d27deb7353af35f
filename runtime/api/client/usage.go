package client

import (
	"context"
	"errors"

	"github.com/roboconf/workbench/runtime/api"
)

// Usage returns the resource usage that the agents measure, which takes up to two seconds. It returns nil for an older
// manager, which cannot measure.
func (c *Client) Usage(ctx context.Context) (api.Usage, error) {
	usage, err := Get(ctx, c, api.GetUsage, api.None{})
	if errors.Is(err, api.ErrOldManager) {
		return nil, nil
	}
	return usage, err
}
