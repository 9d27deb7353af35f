package lab

import (
	"context"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

// Console returns a link that logs a browser in and shows a page of this application. For a manager that is reached
// over SSH, the first call opens a tunnel.
func (r *Run) Console(ctx context.Context, page api.ConsolePage) (string, error) {
	link, err := client.Get(ctx, r.client, api.PostLink, api.LinkRequest{Tunnel: r.deployment.OverSSH})
	if err != nil {
		return "", err
	}

	if r.deployment.OverSSH {
		tunnel, err := r.tunnel()
		if err != nil {
			return "", err
		}
		link.Address = tunnel.Address
	}

	page.Application = r.status.Name
	return page.URL(link), nil
}
