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
	discovery := Engines(platform.Deployment{Target: c.Properties})
	e, err := docker.Connect(ctx, discovery, "")
	requirements := []api.Requirement{CheckEngine(e, err)}
	if err == nil {
		defer e.Close()
		if _, _, err := p.findAgent(ctx, e); err != nil {
			requirements = append(requirements, api.Requirement{Name: "agent", Problem: i18n.FromError(err)})
		}
	}

	return cmp.Or(i18n.Raw(discovery.Known), "containers of this host"), requirements
}

// Engine is a container engine that has answered.
type Engine interface {
	Host() string
	Version() string
}

// CheckEngine describes the result of connecting to an engine.
func CheckEngine(e Engine, err error) api.Requirement {
	requirement := api.Requirement{Name: "container engine"}
	switch {
	case errors.Is(err, docker.ErrPermission):
		requirement.Problem = i18n.FromError(err)
		requirement.Fix = "add yourself to the group of the socket, then log in again"
	case err != nil:
		requirement.Problem = i18n.FromError(err)
		requirement.Fix = "install and start Docker or Podman, or set DOCKER_HOST; otherwise, machines are processes"
	default:
		requirement.Found = i18n.Textf("%s answers, API %s", e.Host(), e.Version())
	}

	return requirement
}
