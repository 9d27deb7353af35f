package container

import (
	"cmp"
	"context"
	"errors"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/platform"
)

// Check checks that the engine of a target answers, and that there is an agent for it.
func (p *Provider) Check(ctx context.Context, c platform.Check) (i18n.Text, []api.Requirement) {
	from := Engines(platform.Deployment{Target: c.Properties})
	e, err := docker.Connect(ctx, from, "")
	needs := []api.Requirement{CheckEngine(e, err)}
	if err == nil {
		defer e.Close()
		if _, _, err := p.findAgent(ctx, e); err != nil {
			needs = append(needs, api.Requirement{Name: "agent", Problem: i18n.FromError(err)})
		}
	}

	return cmp.Or(i18n.Raw(from.Known), "containers of this host"), needs
}

// Engine is a container engine that has answered.
type Engine interface {
	Host() string
	Version() string
}

// CheckEngine describes the result of connecting to an engine.
func CheckEngine(e Engine, err error) api.Requirement {
	n := api.Requirement{Name: "container engine"}
	switch {
	case errors.Is(err, docker.ErrPermission):
		n.Problem = i18n.FromError(err)
		n.Fix = "add yourself to the group of the socket, then log in again"
	case err != nil:
		n.Problem = i18n.FromError(err)
		n.Fix = "install and start Docker or Podman, or set DOCKER_HOST; otherwise, machines are processes"
	default:
		n.Found = i18n.Textf("%s answers, API %s", e.Host(), e.Version())
	}

	return n
}
