package container

import (
	"context"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/target"
)

// findAgent returns the command of an agent for an engine, with its processor; nil if no program is known.
func (p *Provider) findAgent(ctx context.Context, e *docker.Engine) (agent []string, processor string, err error) {
	if p.deployment.Programs.Own == nil {
		return nil, "", nil
	}

	if processor, err = e.Processor(ctx); err == nil {
		agent, err = p.deployment.Programs.Agent(ctx, processor)
	}

	return agent, processor, err
}

// probe returns why a container does not reach this host; "" if it does, or if that cannot be tried.
func (p *Provider) probe(ctx context.Context, e *docker.Engine, agent []string) i18n.Text {
	if p.deployment.Reached || agent == nil || linuxbin.Check(agent[0], p.processor) != nil {
		return ""
	}

	apart, err := e.TryAgent(ctx, p.deployment.Domain, agent)
	if err != nil && p.deployment.Progress != nil {
		p.deployment.Progress(i18n.Textf("warning: %s", err))
	}

	return apart
}

// agentFor returns the agent of a machine. own is this program. The small one is better in an image, where it also is
// process 1, on a distant engine, which needs a copy for each machine, and on one server, which has little memory.
func (p *Provider) agentFor(own []string, runsImage bool) []string {
	small := runsImage || p.apart || target.OnOneServer(p.deployment.Target)
	if own == nil || (!small && linuxbin.Check(own[0], p.processor) == nil) {
		return own
	}

	agent, err := p.deployment.Programs.Installed().Agent(context.Background(), p.processor)
	if err != nil { // the plan has refused that
		return own
	} else if len(agent) == 1 {
		agent = append(agent, "--drain=2s")
	}

	return agent
}
