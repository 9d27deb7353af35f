package agentd

import (
	"context"
	"fmt"
	"time"

	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/logfile"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// begin passes a recipe to the goroutine that runs recipes. It ignores a second call for the same run. The result
// comes as an Ended event.
func (h *effectHandler) begin(r agent.Run) {
	if h.begun == r.ID {
		return
	}
	h.begun = r.ID
	h.mu.Lock()
	h.running, h.cancelled = r.ID, nil
	h.mu.Unlock()
	h.runs <- r // does not block: the agent requests one recipe at a time
}

// recipes runs one recipe after another until the context ends.
func (h *effectHandler) recipes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-h.runs:
			h.one(ctx, r)
		}
	}
}

func (h *effectHandler) one(ctx context.Context, r agent.Run) {
	if h.c.Turn != nil {
		h.c.Turn.Lock()
		defer h.c.Turn.Unlock()
	}
	work, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	h.mu.Lock()
	h.cancel = cancel
	if h.cancelled != nil {
		cancel(h.cancelled)
	}
	h.mu.Unlock()
	begun := time.Now()
	result := h.recipe(work, r)
	h.mu.Lock()
	h.cancel, h.running = nil, 0
	h.mu.Unlock()
	h.loop.Post(agent.Ended{ID: r.ID, ExitCode: result.ExitCode, Error: result.Error, Took: time.Since(begun)})
}

// cancelRun kills a recipe (LC-132), unless it has already ended.
func (h *effectHandler) cancelRun(id uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running == id {
		h.kill(context.Canceled)
	}
}

// cancelRecipe kills the running recipe, if any, for a reason.
func (h *effectHandler) cancelRecipe(why error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running != 0 {
		h.kill(why)
	}
}

// kill cancels the running recipe, or the one about to start. The caller holds mu.
func (h *effectHandler) kill(why error) {
	h.cancelled = why
	if h.cancel != nil {
		h.cancel(why)
	}
}

// recipe executes one operation on one instance. It writes the files before and removes directories afterwards.
func (h *effectHandler) recipe(ctx context.Context, r agent.Run) plugin.Result {
	p, served := h.c.find(r.View.Installer)
	if !served {
		return plugin.Result{Error: fmt.Sprintf("no plugin serves the installer %q", r.View.Installer)}
	}
	if err := h.keepTempDir(); err != nil {
		return plugin.Result{Error: err.Error()}
	}
	dir := files.Dir(h.c.Dir, r.View.Installer, r.View.Path)
	if r.Op == lifecycle.Initialize {
		if err := h.prepareDir(ctx, p, dir, r); err != nil {
			return plugin.Result{Error: err.Error()}
		}
	}
	limit, err := h.limit(dir, r)
	if err != nil {
		return plugin.Result{Error: err.Error()}
	}
	// The cause names the whole limit: what is left of it when the plugin begins is shorter.
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("timeout after %v", limit))
	defer cancel()
	result := h.call(ctx, p, dir, r)
	if r.Op == lifecycle.Undeploy && !result.Failed() {
		for _, place := range r.Remove {
			if err := files.Remove(files.Dir(h.c.Dir, place.Installer, place.Path)); err != nil {
				return plugin.Result{Error: err.Error()}
			}
		}
	}
	return result
}

// prepareDir creates the directory of an instance with the files of its recipe (LC-20, step 3).
func (h *effectHandler) prepareDir(ctx context.Context, p plugin.Plugin, dir string, r agent.Run) error {
	if err := p.Preflight(ctx); err != nil {
		return fmt.Errorf("this machine cannot serve the installer %s: %w", r.View.Installer, err)
	}
	return files.Write(dir, r.Files(), h.c.MaxRecipeBytes, h.blobs.Open)
}

// limit returns the time limit of a recipe: that of the request, else of the recipe itself, else of the agent
// (PL-70).
func (h *effectHandler) limit(dir string, r agent.Run) (time.Duration, error) {
	if d := r.Timeout(); d > 0 {
		return d, nil
	}
	d, set, err := settings.Timeout(dir, r.Op)
	if !set || err != nil {
		d = h.c.Timeout
	}
	return d, err
}

// call runs the operation through the plugin.
func (h *effectHandler) call(ctx context.Context, p plugin.Plugin, dir string, r agent.Run) plugin.Result {
	log := h.c.Log.With("path", r.View.Path, "operation", r.Op.String())
	out := newOutputSender(r.ID, h.loop.Post)
	c := &plugin.Call{
		Op: r.Op, View: r.View, Change: r.Change, Dir: dir, Environ: h.c.Environ, Secrets: h.c.Secrets, RunAs: h.c.RunAs[r.View.Installer],
		Who:    plugin.Who{Domain: h.c.Domain, App: h.c.App, Scope: h.c.Scope, Request: r.Request(), Trace: r.Trace()},
		Output: out.line, Group: h.c.group(),
		Warn: func(text string) { log.Warn(text) },
	}
	file := &lateLog{folder: logfile.Folder{Path: h.c.path("logs")}, view: r.View, op: r.Op}
	c.Log = file.line
	result := plugin.Result{}
	if r.Op == lifecycle.Initialize {
		if err := p.Initialize(ctx, c); err != nil {
			result.Error = err.Error()
		}
	} else {
		result = p.Run(ctx, c)
	}
	out.end()
	if err := file.close(result); err != nil {
		log.Warn("save the output of a recipe", "error", err)
	}
	if result.Failed() {
		log.Warn("recipe failed", "exitCode", result.ExitCode, "error", result.Error)
		if result.Error == "" {
			result.Error = fmt.Sprintf("exit code %d", result.ExitCode)
		}
	} else {
		log.Debug("recipe succeeded")
	}
	return result
}
