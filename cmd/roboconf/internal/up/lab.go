package up

import (
	"context"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/projects"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/managerd/template"
)

// Lab lets other commands do what roboconf up does.
type Lab struct {
	Streams cli.Streams
	Host    *reach.Host
}

// ReadFiles brings the changes of the project into the model in a folder, and returns the model.
func (l Lab) ReadFiles(ctx context.Context, dir string) (*template.Template, error) {
	if _, err := projects.OfferInit(ctx, l.Streams, dir); err != nil {
		return nil, err
	}

	r := renewer{streams: l.Streams, host: l.Host}
	return r.readFiles(ctx, appdir.ModelOf(dir), nil)
}

// Start starts some services of the application in a folder, as roboconf up -d does.
func (l Lab) Start(ctx context.Context, dir string, services []string) error {
	o := newOptions(l.Host)
	o.consent.askOnLoss = true
	o.request.Services = services
	o.source.Services = services

	return o.run(ctx, l.Streams, dir)
}
