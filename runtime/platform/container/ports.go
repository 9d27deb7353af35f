package container

import (
	"context"

	"github.com/roboconf/workbench/docker/hostport"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/target"
)

// PlanPorts chooses a host port for each fixed port that the machines of q publish. The plan has a refusal for each
// port that cannot be assigned. The choices are not stored until the caller calls Keep on the plan.
func (p *Provider) PlanPorts(ctx context.Context, q platform.PortQuery) (plan platform.PortPlan, err error) {
	var requests []hostport.Request
	for _, m := range q.Machines {
		for _, item := range targetkeys.Items(m.Properties[model.DockerPorts]) {
			port, err := model.ParsePublishedPort(item)
			if err == nil && port.Host != 0 { // a reference has no value yet
				requests = append(requests, hostport.Request{Path: m.Path, PublishedPort: port})
			}
		}
	}

	if len(requests) == 0 {
		return plan, nil
	}

	choices, err := p.machines.ChoosePorts(ctx, p.deployment.Domain, q.App, func(host hostport.Host) []hostport.Choice {
		plan.Held = heldPorts(host.Holders)

		for i, h := range host.Holders {
			host.Holders[i].Leaves = h.Path != "" && !q.Stays(h.Path)
		}

		host.Pinned = q.Pinned

		yields := func(h hostport.Holder) bool { return q.Free || (q.Promoted && h.Sibling) }

		return host.Choose(requests, yields)
	})
	if err != nil {
		return plan, err
	}

	plan.Chosen = map[string][]model.PublishedPort{}
	for i, c := range choices {
		plan.Chosen[c.Path] = append(plan.Chosen[c.Path], c.WithHostPort(c.Port))
		choices[i].Movable = q.Free
		if c.Port == 0 {
			plan.Refusals = append(plan.Refusals, platform.PortRefusal{Path: c.Path, Reason: c.Refusal()})
		} else if note := c.Note(); note != "" {
			plan.Notes = append(plan.Notes, note)
		}
	}

	plan.Keep = func() error { return portStore(p.deployment).Keep(p.deployment.Domain, q.App, choices) }
	return plan, nil
}

// heldPorts returns the open ports of each machine of the application, by its path.
func heldPorts(holders []hostport.Holder) map[string][]uint16 {
	held := map[string][]uint16{}

	for _, h := range holders {
		if h.Path == "" {
			continue
		}

		open := held[h.Path]
		if !h.Stopped {
			open = append(open, h.Host)
		}
		held[h.Path] = open
	}

	return held
}

// TakenPort implements platform.Replacer.
func (p *Provider) TakenPort(ctx context.Context, s target.Spec) (i18n.Text, error) {
	return p.machines.TakenPort(ctx, s)
}

// ForgetPorts implements platform.PortPlanner.
func (p *Provider) ForgetPorts(app string) error {
	return portStore(p.deployment).Forget(p.deployment.Domain, app)
}

func portStore(d platform.Deployment) hostport.Store { return hostport.Store{Dir: d.User.PortsDir} }
