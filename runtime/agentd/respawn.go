package agentd

import (
	"context"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/mock"
)

// respawn starts a crashed service concurrently with the running recipe.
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

// restartService runs the start operation of a service with the secrets that the agent already has. The output only
// goes to the log file.
func (h *effectHandler) startAgain(ctx context.Context, v agent.View) plugin.Result {
	r := agent.Run{Op: lifecycle.Start, View: v}
	p, served := h.c.find(v.Installer)
	_, simulated := p.(*mock.Plugin)
	lacksSecrets := served && !simulated && len(h.secrets.kept.missing(secretsOf(h.c.App, r))) > 0
	if !served || lacksSecrets {
		return plugin.Fail("it can only start after the running recipe")
	}

	c := h.newCall(r)
	c.Group = "" // The process group file belongs to the running recipe.
	return h.call(ctx, p, c, r)
}

// awaitRespawn waits until the Respawn of an instance has finished, if one is in progress.
func (h *effectHandler) awaitRespawn(path string) {
	h.mu.Lock()
	ended := h.respawns[path]
	delete(h.respawns, path)
	h.mu.Unlock()

	if ended != nil {
		<-ended
	}
}
