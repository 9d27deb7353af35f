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
	done := make(chan struct{})

	h.mu.Lock()
	if h.respawns == nil {
		h.respawns = map[string]<-chan struct{}{}
	}

	h.respawns[e.View.Path] = done
	h.mu.Unlock()

	h.wg.Go(func() {
		defer close(done)

		if r := h.restartService(ctx, e.View); r.Failed() {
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
func (h *effectHandler) restartService(ctx context.Context, v agent.View) plugin.Result {
	r := agent.Run{Op: lifecycle.Start, View: v}
	p, served := h.cfg.findPlugin(v.Installer)
	_, simulated := p.(*mock.Plugin)
	lacksSecrets := served && !simulated && len(h.secrets.store.missingIDs(secretsOf(h.cfg.App, r))) > 0
	if !served || lacksSecrets {
		return plugin.Fail("it can only start after the running recipe")
	}

	if err := h.openBalancer(ctx, r); err != nil {
		return plugin.ResultOf(err)
	}

	c := h.newCall(r)
	c.Group = "" // The process group file belongs to the running recipe.
	return h.callPlugin(ctx, p, c, r)
}

// awaitRespawn waits until the Respawn of an instance has finished, if one is in progress.
func (h *effectHandler) awaitRespawn(path string) {
	h.mu.Lock()
	done := h.respawns[path]
	delete(h.respawns, path)
	h.mu.Unlock()

	if done != nil {
		<-done
	}
}
