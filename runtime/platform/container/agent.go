package container

import (
	"context"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/sys/linuxbin"
	"github.com/roboconf/workbench/runtime/target"
)

// findAgent returns the command of an agent that can run on an engine, and the engine's CPU architecture. The command
// is nil if no program is known.
func (p *Provider) findAgent(ctx context.Context, e *docker.Engine) (agent []string, processor string, err error) {
	if p.deployment.Programs.Own == nil {
		return nil, "", nil
	}

	if processor, err = e.Processor(ctx); err == nil {
		agent, err = p.deployment.Programs.Agent(ctx, processor)
	}

	return agent, processor, err
}

// probeHostAccess returns why a container cannot reach this host. It returns "" if a container can, or if that cannot
// be tested.
func (p *Provider) probeHostAccess(ctx context.Context, e *docker.Engine, agent []string) i18n.Text {
	if p.deployment.Reached || agent == nil || linuxbin.Check(agent[0], p.processor) != nil {
		return ""
	}

	reason, err := e.TryAgent(ctx, p.deployment.Domain, agent)
	if err != nil && p.deployment.Progress != nil {
		p.deployment.Progress(i18n.Textf("warning: %s", err))
	}

	return reason
}

// chooseAgent returns the agent command for a machine, which is either ownCommand, the command of this program, or the
// small agent. The small agent is better in an image, where it is also process 1, on a remote engine, which needs a
// copy for each machine, and on a single server, which has little memory.
func (p *Provider) chooseAgent(ownCommand []string, runsImage bool) []string {
	preferSmall := runsImage || p.isolated || target.OnOneServer(p.deployment.Target)
	if ownCommand == nil || (!preferSmall && linuxbin.Check(ownCommand[0], p.processor) == nil) {
		return ownCommand
	}

	agent, err := p.deployment.Programs.Installed().Agent(context.Background(), p.processor)
	if err != nil { // the plan has already refused this case
		return ownCommand
	} else if len(agent) == 1 {
		agent = append(agent, "--drain=2s")
	}

	return agent
}
