package agentd

import (
	"context"
	"os"
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/agentd/session"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/service"
)

// viewRequest is an internal event that asks for the view of an instance. The journal leaves it out.
type viewRequest struct {
	path string
	view chan agent.View // capacity 1
}

// serveSessions answers the helper processes of roboconf exec and roboconf forward until stop is called.
func (h *effectHandler) serveSessions() (stop func()) {
	if h.cfg.Sessions {
		stop, err := session.Listen(h.cfg.Dir, h.execContext)
		if err == nil {
			return stop
		}
		h.cfg.Log.Warn("roboconf exec and forward will not work", "error", err)
	}

	return func() {}
}

// execContext returns the context in which a command runs in an instance, based on its current imports.
func (h *effectHandler) execContext(ctx context.Context, path string) (none service.ExecContext, err error) {
	supervisor, isReal := h.services.(*service.Supervisor)
	if !isReal {
		return none, i18n.Errorf("its recipes are only simulated, so it has no program")
	}

	if path == h.cfg.Scope { // For the machine itself, only its ports are of use.
		return service.ExecContext{Address: h.cfg.Address}, nil
	}

	q := viewRequest{path, make(chan agent.View, 1)}
	r := agent.Run{Op: lifecycle.Start}
	h.loop.Post(q)
	select {
	case r.View = <-q.view:
	case <-ctx.Done():
		return none, ctx.Err()
	}

	if _, err := os.Stat(files.Dir(h.cfg.Dir, r.View.Installer, path)); err != nil || r.View.Path == "" {
		return none, i18n.Errorf("it is not deployed; see roboconf why %s", path)
	}

	if err := h.fetchSecretsForExec(ctx, r); err != nil {
		return none, err
	}

	if err := h.openPools(ctx, &r.View); err != nil {
		return none, err
	}

	execCtx, err := supervisor.ExecContext(h.newCall(r))
	execCtx.Pools = h.balancer.PoolsOf(path)

	return execCtx, err
}

// refreshPatience is how long a command waits for a running recipe, if the agent already has values for its secrets.
const refreshPatience = 200 * time.Millisecond

// fetchSecretsForExec fetches the secrets of imports that no recipe has received yet. It also asks for generated
// secrets again, because these change without a recipe of their exporter.
func (h *effectHandler) fetchSecretsForExec(ctx context.Context, r agent.Run) error {
	ids := secretsOf(h.cfg.App, r)

	var useStored <-chan time.Time
	if len(h.secrets.store.missingIDs(ids)) == 0 {
		if !slices.ContainsFunc(ids, isGenerated) {
			return nil
		}
		useStored = time.After(refreshPatience)
	}

	result := make(chan error, 1)
	fetch := func() {
		out := newOutputSender(0, func(fsm.Event) {})
		defer out.close()
		_, err := h.fetchSecrets(ctx, r, out)
		result <- err
	}

	select {
	case h.betweenRecipes <- fetch:
		return <-result
	case <-useStored:
		return nil
	case <-ctx.Done():
		return i18n.Errorf("it gets its secrets after the recipe that runs on its machine; try again then")
	}
}

func isGenerated(id message.SecretID) bool {
	return slices.ContainsFunc(slices.Collect(model.SecretRefs(id.Ref)), model.SecretRef.Generated)
}
