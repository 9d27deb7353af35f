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

// begin passes a recipe to the goroutine that runs recipes. It ignores a second call for the same run. The result
// comes as an Ended event.
func (h *effectHandler) begin(r agent.Run) {
	if h.begun == r.ID {
		return
	}

	h.begun = r.ID

	h.mu.Lock()
	h.running = r.ID
	h.cancelled = nil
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
		case do := <-h.betweenRecipes:
			do()
		}
	}
}

func (h *effectHandler) one(ctx context.Context, r agent.Run) {
	if h.c.Turn != nil {
		h.c.Turn.Lock()
		defer h.c.Turn.Unlock()
	}

	h.exclusive.Lock()
	defer h.exclusive.Unlock()

	work, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)

	h.mu.Lock()
	h.cancel = cancel

	if h.cancelled != nil {
		cancel(h.cancelled)
	}
	h.mu.Unlock()

	begun := time.Now()
	h.awaitRespawn(r.View.Path)
	result := h.recipe(work, r)

	h.mu.Lock()
	h.cancel = nil
	h.running = 0
	h.mu.Unlock()

	h.loop.Post(agent.Ended{
		ID:           r.ID,
		ExitCode:     result.ExitCode,
		Error:        result.Reason(),
		Took:         time.Since(begun),
		Cause:        result.Cause,
		NeedsRestart: result.NeedsRestart,
	})

	h.services.Resume(r.View.Path)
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
func (h *effectHandler) cancelRecipe(cause error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running != 0 {
		h.kill(cause)
	}
}

// kill cancels the running recipe, or the one about to start. The caller holds mu.
func (h *effectHandler) kill(cause error) {
	h.cancelled = cause
	if h.cancel != nil {
		h.cancel(cause)
	}
}

// recipe executes one operation on one instance. It writes the files before and removes directories afterwards.
func (h *effectHandler) recipe(ctx context.Context, r agent.Run) plugin.Result {
	p, served := h.c.find(r.View.Installer)
	if !served {
		return plugin.Fail(i18n.Textf("no plugin serves the installer %q", r.View.Installer))
	}

	if err := h.keepTempDir(); err != nil {
		return plugin.ResultOf(err)
	}

	out := newOutputSender(r.ID, h.loop.Post)
	defer out.end()

	if result := h.setUp(ctx, r, out); result.Failed() {
		return result
	}

	if _, simulated := p.(*mock.Plugin); !simulated && !r.CopyOnly {
		unused, err := h.fetchSecrets(ctx, r, out)
		if err != nil {
			return plugin.ResultOf(err)
		}
		defer h.dropSecrets(r.View.Path, unused)
	}

	c := h.newCall(r)
	c.Output = out.line
	if err := h.writeFiles(ctx, p, c, r); err != nil || r.CopyOnly {
		return plugin.ResultOf(err)
	}

	if err := h.shareFiles(c); err != nil {
		return plugin.ResultOf(i18n.Errorf("share the written files with %s: %w", r.View.Data[model.SurgeOf], err))
	}

	result := h.call(ctx, p, c, r)
	if r.Op == lifecycle.Undeploy && !result.Failed() {
		for _, place := range r.Remove {
			dir := files.Dir(h.c.Dir, place.Installer, place.Path)
			if err := errors.Join(files.Remove(dir), service.Remove(h.c.Dir, place.Path)); err != nil {
				return plugin.ResultOf(err)
			}
			h.dropSecrets(place.Path, h.secrets.kept.usedBy(place.Path))
		}
	}

	return result
}

// shareFiles lets a temporary copy use the files that its original has written, and hands its own over at its end.
func (h *effectHandler) shareFiles(c *plugin.Call) error {
	original := c.View.Data[model.SurgeOf]
	if original == "" {
		return nil
	}

	s := files.Surge{Copy: c.Dir, Original: files.Dir(h.c.Dir, c.View.Installer, original), Patched: h.patchedFiles()}
	switch c.Op {
	case lifecycle.Start:
		return s.Share()
	case lifecycle.Undeploy:
		uid, gid, _ := process.Owner(cmp.Or(c.View.Policy.User, c.RunAs)) // without its account, the copy has not run
		return s.HandOver(uid, gid)
	}

	return nil
}

// newCall returns the call for a recipe with the values of its secrets, without functions for its output.
func (h *effectHandler) newCall(r agent.Run) *plugin.Call {
	c := &h.c
	path := r.View.Path
	r = replaceSecrets(c.App, r, h.secrets.kept.value)

	dataOf := path
	if r.Op != lifecycle.Undeploy { // that script may delete the data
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
		Secrets:   h.masked(),
		RunAs:     c.RunAs[strings.ToLower(r.View.Installer)],
		Group:     c.group(),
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
		defer h.probes.add(func(context.Context) { h.probes.reload(r.View.Path) })

		err := files.Replace(c.Dir, r.Files(), h.c.MaxRecipeBytes, h.blobs.Open)
		if err == nil && strings.EqualFold(r.View.Installer, script.Name) {
			err = script.New().Initialize(ctx, c) // scripts call each other, so all must be executable
		}

		if uid, gid, _ := process.Owner(r.View.Policy.User); err == nil && uid >= 0 { // a new account gets them later
			err = files.GivePrivate(c.Dir, uid, gid)
		}

		return err

	case r.Op == lifecycle.Initialize:
		return files.Write(c.Dir, r.Files(), h.c.MaxRecipeBytes, h.blobs.Open)
	}

	return nil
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

// call runs the operation, and passes its output on.
func (h *effectHandler) call(ctx context.Context, p plugin.Plugin, c *plugin.Call, r agent.Run) plugin.Result {
	log := h.c.Log.With("path", r.View.Path, "operation", r.Op.String())
	file := &lateLog{folder: logfile.Folder{Path: h.c.path("logs")}, view: r.View, op: r.Op}
	c.Log = file.line
	c.Warn = func(text string) { log.Warn(process.Mask(text, c.Secrets)) }

	result := h.execute(ctx, p, c, r)
	result = result.Because(process.MaskText(result.Reason(), c.Secrets))
	if err := file.close(result); err != nil {
		log.Warn("save the output of a recipe", "error", err)
	}

	if result.Failed() {
		log.Warn("recipe failed", "exitCode", result.ExitCode, "error", result.Error)
		result.Cause = explain(p, c, result, &file.last)
		if result.Error == "" {
			result = result.Because(i18n.Textf("exit code %d", result.ExitCode))
		}
	} else {
		log.Debug("recipe succeeded")
	}

	return result
}

// execute runs the operation within its time limit. Waiting for connections does not count.
func (h *effectHandler) execute(ctx context.Context, p plugin.Plugin, c *plugin.Call, r agent.Run) plugin.Result {
	limit, err := h.limit(c.Dir, r)
	if err != nil && (r.Op != lifecycle.Stop || !r.View.Policy.Service()) { // a service ends in any case
		return plugin.ResultOf(err)
	}

	if r.Drained {
		h.services.Drain(ctx, c)
	}

	// The cause names the whole limit: what is left of it when the plugin begins is shorter.
	ctx, cancel := context.WithTimeoutCause(ctx, limit, i18n.Errorf("timeout after %v", limit))
	defer cancel()

	if r.Op == lifecycle.Initialize {
		return plugin.ResultOf(p.Initialize(ctx, c))
	}

	return h.services.Run(ctx, p, c)
}

// explain returns the cause of a failure: the last line, and the place that the output names, else the script or
// the external installer.
func explain(p plugin.Plugin, c *plugin.Call, r plugin.Result, output *cause.Output) lifecycle.Cause {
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
