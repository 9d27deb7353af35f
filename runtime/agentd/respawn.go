package agentd

import (
	"context"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/mock"
)

// respawn starts a crashed service beside the running recipe.
func (h *effectHandler) respawn(ctx context.Context, e agent.Respawn) {
	ended := make(chan struct{})

	h.mu.Lock()
	if h.respawns == nil {
		h.respawns = map[string]<-chan struct{}{}
	}

	h.respawns[e.View.Path] = ended
	h.mu.Unlock()

	h.all.Go(func() {
		defer close(ended)

		if r := h.startAgain(ctx, e.View); r.Failed() {
			h.loop.Post(agent.ServiceChanged{
				Path:     e.View.Path,
				State:    agent.ServiceExited,
				ExitCode: r.ExitCode,
				Error:    r.Reason(),
				Cause:    r.Cause,
			})
			return
		}

		h.services.Resume(e.View.Path)
	})
}

// startAgain runs the start of a service with the secrets that the agent has. Its output goes to the log file alone.
func (h *effectHandler) startAgain(ctx context.Context, v agent.View) plugin.Result {
	r := agent.Run{Op: lifecycle.Start, View: v}
	p, served := h.c.find(v.Installer)
	_, simulated := p.(*mock.Plugin)
	if !served || (!simulated && len(h.secrets.kept.missing(secretsOf(h.c.App, r))) > 0) {
		return plugin.Fail("it can only start after the running recipe")
	}

	c := h.newCall(r)
	c.Group = "" // that file belongs to the running recipe
	return h.call(ctx, p, c, r)
}

// awaitRespawn waits until no Respawn of an instance is under way.
func (h *effectHandler) awaitRespawn(path string) {
	h.mu.Lock()
	ended := h.respawns[path]
	delete(h.respawns, path)
	h.mu.Unlock()

	if ended != nil {
		<-ended
	}
}
