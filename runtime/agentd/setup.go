package agentd

import (
	"context"
	"os"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/logfile"
	"github.com/roboconf/workbench/runtime/plugin/mounts"
	"github.com/roboconf/workbench/runtime/plugin/packages"
)

// Setup is what a machine gets before its recipes, unless it is a container, whose engine provides that.
type Setup struct {
	Packages []string
	Volumes  []mounts.Volume // in the order of mounts.Parse
	Folders  []string        // those of all volumes of the model, also if they are on the disk of the machine
}

// deviceTimeout is how long a device may take to appear after the start of the agent.
const deviceTimeout = 3 * time.Minute

// setupState says what this process has done of a Setup. Only the goroutine that runs recipes uses it.
type setupState struct {
	installed, mounted bool
	deadline           time.Time // for devices
}

// setUp does what is left of the Setup before a recipe. What fails is tried again before the next one. Packages are
// only installed for a deployment, so that a machine starts again without a mirror.
func (h *effectHandler) setUp(ctx context.Context, r agent.Run, out *outputSender) plugin.Result {
	s := &h.setup
	want := h.c.Setup
	install := !s.installed && len(want.Packages) > 0 && (r.Op == lifecycle.Initialize || r.Op == lifecycle.Deploy)
	if !install && (s.mounted || len(want.Volumes)+len(want.Folders) == 0) {
		return plugin.Result{}
	}

	log := h.c.Log.With("path", r.View.Path, "operation", r.Op.String())
	file := &lateLog{folder: logfile.Folder{Path: h.c.path("logs")}, view: r.View, op: r.Op}
	c := &plugin.Call{
		Dir:     h.c.Dir,
		Environ: h.c.Environ,
		Secrets: h.c.Secrets,
		Group:   h.c.group(),
		Output:  out.line,
		Log:     file.line,
	}

	c.Warn = func(text string) {
		log.Warn(text)
		c.Print("warning: " + text)
	}

	ctx, cancel := context.WithTimeoutCause(ctx, h.c.Timeout, i18n.Errorf("timeout after %v", h.c.Timeout))
	defer cancel()

	var err error
	if install { // first, because a new volume gets what the packages put into its folder
		err = packages.System{Shared: h.c.SharedHost}.InstallForMachine(ctx, c, want.Packages)
		s.installed = err == nil
	}

	if err == nil && !s.mounted {
		err = mounts.Mount(ctx, want.Volumes, time.Until(s.deadline), c.Print)
		s.mounted = err == nil
		if s.mounted {
			makeFolders(c, want.Folders)
		}
	}

	result := plugin.ResultOf(err)
	if err := file.close(result); err != nil {
		log.Warn("save the output of the set-up", "error", err)
	}

	if err != nil {
		log.Warn("the set-up of the machine failed", "error", err)
	}
	if install && !s.installed {
		result.Cause.Output = file.last.Last() // the reason of apt-get
	}

	return result
}

// makeFolders creates the folders of volumes. The account of a host may lack the right, and its recipes may not need
// it.
func makeFolders(c *plugin.Call, folders []string) {
	for _, folder := range folders {
		if err := os.MkdirAll(folder, 0o755); err != nil {
			c.Warning("create the folder of a volume: " + err.Error())
		}
	}
}
