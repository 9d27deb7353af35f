package agentd

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/cause"
	"github.com/roboconf/workbench/runtime/plugin/external"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/logfile"
	"github.com/roboconf/workbench/runtime/plugin/mock"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/script"
	"github.com/roboconf/workbench/runtime/plugin/service"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// submitRecipe passes a recipe to the goroutine that runs recipes. It ignores a second call for the same run. The
// result is posted as an Ended event.
func (h *effectHandler) submitRecipe(r agent.Run) {
	if h.lastStartedID == r.ID {
		return
	}

	h.lastStartedID = r.ID
	h.reservePorts(&r.View)

	h.mu.Lock()
	h.runningID = r.ID
	h.cancelCause = nil
	h.mu.Unlock()

	h.runs <- r // This does not block, because the agent requests one recipe at a time.
}

// runRecipes runs one recipe after another until the context is cancelled.
func (h *effectHandler) runRecipes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-h.runs:
			h.runAndReport(ctx, r)
		case do := <-h.betweenRecipes:
			do()
		}
	}
}

// runAndReport runs one recipe under the locks that serialise recipes, and posts its result.
func (h *effectHandler) runAndReport(ctx context.Context, r agent.Run) {
	if h.cfg.Turn != nil {
		h.cfg.Turn.Lock()
		defer h.cfg.Turn.Unlock()
	}

	h.recipeMu.Lock()
	defer h.recipeMu.Unlock()

	work, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	h.mu.Lock()
	h.cancel = cancel

	if h.cancelCause != nil {
		cancel(h.cancelCause)
	}
	h.mu.Unlock()

	startTime := time.Now()
	h.awaitRespawn(r.View.Path)
	result := h.runRecipe(work, r)

	h.mu.Lock()
	h.cancel = nil
	h.runningID = 0
	h.mu.Unlock()

	h.loop.Post(agent.Ended{
		ID:           r.ID,
		ExitCode:     result.ExitCode,
		Error:        result.Reason(),
		Took:         time.Since(startTime),
		Cause:        result.Cause,
		NeedsRestart: result.NeedsRestart,
	})

	h.services.Resume(r.View.Path)
}

// cancelRun kills the recipe with the given ID (LC-132), unless it has already finished.
func (h *effectHandler) cancelRun(id uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.runningID == id {
		h.cancelLocked(context.Canceled)
	}
}

// cancelRecipe kills the running recipe, if there is one, with the given cause.
func (h *effectHandler) cancelRecipe(cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.runningID != 0 {
		h.cancelLocked(cause)
	}
}

// cancelLocked cancels the recipe that is running or about to start. The caller must hold mu.
func (h *effectHandler) cancelLocked(cause error) {
	h.cancelCause = cause
	if h.cancel != nil {
		h.cancel(cause)
	}
}

// runRecipe executes one operation on one instance. It prepares the machine, the secrets and the files beforehand, and
// removes directories after an undeployment.
func (h *effectHandler) runRecipe(ctx context.Context, r agent.Run) plugin.Result {
	p, served := h.cfg.findPlugin(r.View.Installer)
	if !served {
		return plugin.Fail(i18n.Textf("no plugin serves the installer %q", r.View.Installer))
	}

	if err := h.keepTempDir(); err != nil {
		return plugin.ResultOf(err)
	}

	out := newOutputSender(r.ID, h.loop.Post)
	defer out.close()

	if result := h.setUpMachine(ctx, r, out); result.Failed() {
		return result
	}

	if _, simulated := p.(*mock.Plugin); !simulated && !r.CopyOnly {
		unused, err := h.fetchSecrets(ctx, r, out)
		if err != nil {
			return plugin.ResultOf(err)
		}
		defer h.dropSecrets(r.View.Path, unused)
	}

	if err := h.openBalancer(ctx, r); err != nil {
		return plugin.ResultOf(err)
	}

	c := h.newCall(r)
	c.Output = out.addLine
	if err := h.writeFiles(ctx, p, c, r); err != nil || r.CopyOnly {
		return plugin.ResultOf(err)
	}

	if err := h.shareFiles(c); err != nil {
		return plugin.ResultOf(i18n.Errorf("share the written files with %s: %w", r.View.Data[model.SurgeOf], err))
	}

	result := h.callUnlessApplied(ctx, p, c, r)
	if r.Op == lifecycle.Undeploy && !result.Failed() {
		for _, place := range r.Remove {
			dir := files.Dir(h.cfg.Dir, place.Installer, place.Path)
			if err := errors.Join(files.Remove(dir), service.Remove(h.cfg.Dir, place.Path)); err != nil {
				return plugin.ResultOf(err)
			}
			h.dropSecrets(place.Path, h.secrets.store.usedBy(place.Path))
			h.balancer.Release(place.Path)
		}
	}

	return result
}

// shareFiles lets a temporary replica use the files that the original instance has written. When the replica is
// undeployed, it hands the replica's files over to the original.
func (h *effectHandler) shareFiles(c *plugin.Call) error {
	original := c.View.Data[model.SurgeOf]
	if original == "" {
		return nil
	}

	s := files.Surge{Copy: c.Dir, Original: files.Dir(h.cfg.Dir, c.View.Installer, original), Patched: h.patchedFiles()}
	switch c.Op {
	case lifecycle.Start:
		return s.Share()
	case lifecycle.Undeploy:
		// If the account does not exist, the replica has never run.
		uid, gid, _ := process.Owner(cmp.Or(c.View.Policy.User, c.RunAs))
		return s.HandOver(uid, gid)
	}

	return nil
}

// newCall returns the plugin call for a recipe, with its replicas folded and the values of its secrets filled in. The
// caller sets the functions that receive the output.
func (h *effectHandler) newCall(r agent.Run) *plugin.Call {
	c := &h.cfg
	path := r.View.Path
	r = replaceSecrets(c.App, h.balancer.Fold(r), h.secrets.store.lookupValue)

	dataOf := path
	if r.Op != lifecycle.Undeploy { // The undeploy script may delete the data.
		dataOf = cmp.Or(r.View.Data[model.SurgeOf], path)
	}

	return &plugin.Call{
		Op:        r.Op,
		View:      r.View,
		Change:    r.Change,
		Dir:       files.Dir(c.Dir, r.View.Installer, path),
		DataDir:   files.DataDir(c.Dir, dataOf),
		ConfigDir: files.ConfigDir(c.Dir, path),
		NoRestart: r.NoRestart,
		Drained:   r.Drained,
		Environ:   c.Environ,
		Secrets:   h.textsToMask(),
		RunAs:     c.RunAs[strings.ToLower(r.View.Installer)],
		Group:     c.processGroupFile(),
		Who:       plugin.Who{Domain: c.Domain, App: c.App, Scope: c.Scope, Request: r.Request(), Trace: r.Trace()},
	}
}

// writeFiles creates the directory of an instance with the files of its recipe (LC-20, step 3), or replaces them.
func (h *effectHandler) writeFiles(ctx context.Context, p plugin.Plugin, c *plugin.Call, r agent.Run) error {
	if r.Op == lifecycle.Initialize {
		if err := p.Preflight(ctx); err != nil {
			return i18n.Errorf("this machine cannot serve the installer %s: %w", r.View.Installer, err)
		}
	}

	if err := h.undoPatches(c.Dir, r); err != nil {
		return err
	}

	switch {
	case r.Replace:
		defer h.probes.add(func(context.Context) { h.probes.reloadChecks(r.View.Path) })

		err := files.Replace(c.Dir, r.Files(), h.cfg.MaxRecipeBytes, h.blobs.Open)
		if err == nil && strings.EqualFold(r.View.Installer, script.Name) {
			err = script.New().Initialize(ctx, c) // Scripts call each other, so all must be executable.
		}

		// An account that does not exist yet gets the files later.
		if uid, gid, _ := process.Owner(r.View.Policy.User); err == nil && uid >= 0 {
			err = files.GivePrivate(c.Dir, uid, gid)
		}

		return err

	case r.Op == lifecycle.Initialize:
		return files.Write(c.Dir, r.Files(), h.cfg.MaxRecipeBytes, h.blobs.Open)
	}

	return nil
}

// recipeTimeout returns the time limit of a recipe (PL-70). The limit of the request takes precedence over the recipe's
// own limit, which takes precedence over the agent's default.
func (h *effectHandler) recipeTimeout(dir string, r agent.Run) (time.Duration, error) {
	if d := r.Timeout(); d > 0 {
		return d, nil
	}

	d, set, err := settings.Timeout(dir, r.Op)
	if !set || err != nil {
		d = h.cfg.Timeout
	}

	return d, err
}

// callPlugin runs the operation, logs its output and determines the cause of a failure.
func (h *effectHandler) callPlugin(ctx context.Context, p plugin.Plugin, c *plugin.Call, r agent.Run) plugin.Result {
	log := h.cfg.Log.With("path", r.View.Path, "operation", r.Op.String())
	file := &lazyLog{folder: logfile.Folder{Path: h.cfg.pathOf("logs")}, view: r.View, op: r.Op}
	c.Log = file.writeLine
	c.Warn = func(text string) { log.Warn(process.Mask(text, c.Secrets)) }

	result := h.runWithTimeout(ctx, p, c, r)
	result = result.Because(process.MaskText(result.Reason(), c.Secrets))
	if err := file.close(result); err != nil {
		log.Warn("save the output of a recipe", "error", err)
	}

	if result.Failed() {
		log.Warn("recipe failed", "exitCode", result.ExitCode, "error", result.Error)
		result.Cause = findFailureCause(p, c, result, &file.last)
		if result.Error == "" {
			result = result.Because(i18n.Textf("exit code %d", result.ExitCode))
		}
	} else {
		log.Debug("recipe succeeded")
	}

	return result
}

// runWithTimeout runs the operation within its time limit. The wait for open connections does not count towards the
// limit.
func (h *effectHandler) runWithTimeout(
	ctx context.Context, p plugin.Plugin, c *plugin.Call, r agent.Run,
) plugin.Result {
	limit, err := h.recipeTimeout(c.Dir, r)
	stopsService := r.Op == lifecycle.Stop && r.View.Policy.Service()
	if err != nil && !stopsService { // A service is stopped in any case.
		return plugin.ResultOf(err)
	}

	if supervisor, isReal := h.services.(*service.Supervisor); isReal {
		limit = max(limit, supervisor.MinimumTimeout(c))
	}

	// A machine that its cluster moves gets no drain from the manager, but its importers keep running.
	isDrained := r.Drained || (r.Op == lifecycle.Stop && h.mayLeave.Load())
	if r.Op == lifecycle.Stop {
		h.readiness.awaitWithdrawal(ctx, isDrained)
	}

	if isDrained {
		h.services.Drain(ctx, c)
	}

	// The cause names the whole limit, because less of it remains when the plugin begins.
	ctx, cancel := context.WithTimeoutCause(ctx, limit, i18n.Errorf("timeout after %v", limit))
	defer cancel()

	if r.Op == lifecycle.Initialize {
		return plugin.ResultOf(p.Initialize(ctx, c))
	}

	return h.services.Run(ctx, p, c)
}

// findFailureCause returns the cause of a failure: the last line of output, and the location that the output names. If
// it names none, the location is the script or the external installer.
func findFailureCause(p plugin.Plugin, c *plugin.Call, r plugin.Result, output *cause.Output) lifecycle.Cause {
	if r.Cause.File != "" {
		r.Cause.Output = cmp.Or(r.Cause.Output, output.Last())
		return r.Cause
	}

	if _, ok := p.(external.Plugin); ok {
		found := output.Cause(cause.Folders{Recipe: c.Dir, Config: c.ConfigDir, Work: c.Dir})
		found.File = cmp.Or(found.File, model.InstallerFile(c.View.Installer))
		return found
	}

	found := output.Cause(cause.Folders{Recipe: c.Dir, Config: c.ConfigDir, Work: filepath.Join(c.Dir, "scripts")})
	if found.File == "" && strings.EqualFold(c.View.Installer, script.Name) {
		found.File = script.File(c.Dir, c.Op)
		found.Line = r.Cause.Line
	}

	return found
}
