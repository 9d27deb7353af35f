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

// Setup lists what the agent prepares on a machine before it runs recipes. It is not used for a container, whose engine
// provides these things.
type Setup struct {
	Packages []string
	Volumes  []mounts.Volume // in the order of mounts.Parse
	// Folders lists the folders of all volumes of the model, including volumes on the machine's own disk.
	Folders []string
}

// deviceTimeout is how long a device may take to appear after the start of the agent.
const deviceTimeout = 3 * time.Minute

// setupState records how much of a Setup this process has completed. Only the goroutine that runs recipes uses it.
type setupState struct {
	installed, mounted bool
	deadline           time.Time // time by which the devices must have appeared
}

// setUpMachine completes the remaining parts of the Setup before a recipe. A part that fails is tried again before the
// next recipe. Packages are only installed for a deployment, so that a machine can start again without a package
// mirror.
func (h *effectHandler) setUpMachine(ctx context.Context, r agent.Run, out *outputSender) plugin.Result {
	s := &h.setup
	setup := h.cfg.Setup
	deploys := r.Op == lifecycle.Initialize || r.Op == lifecycle.Deploy
	install := !s.installed && len(setup.Packages) > 0 && deploys
	mount := !s.mounted && len(setup.Volumes)+len(setup.Folders) > 0
	if !install && !mount {
		return plugin.Result{}
	}

	log := h.cfg.Log.With("path", r.View.Path, "operation", r.Op.String())
	file := &lazyLog{folder: logfile.Folder{Path: h.cfg.pathOf("logs")}, view: r.View, op: r.Op}
	c := &plugin.Call{
		Dir:     h.cfg.Dir,
		Environ: h.cfg.Environ,
		Secrets: h.cfg.Secrets,
		Group:   h.cfg.processGroupFile(),
		Output:  out.addLine,
		Log:     file.writeLine,
	}

	c.Warn = func(text string) {
		log.Warn(text)
		c.Print("warning: " + text)
	}

	ctx, cancel := context.WithTimeoutCause(ctx, h.cfg.Timeout, i18n.Errorf("timeout after %v", h.cfg.Timeout))
	defer cancel()

	var err error
	// Packages come first, because a new volume receives what the packages have put into its folder.
	if install {
		err = packages.System{Shared: h.cfg.SharedHost}.InstallForMachine(ctx, c, setup.Packages)
		s.installed = err == nil
	}

	if err == nil && !s.mounted {
		err = mounts.Mount(ctx, setup.Volumes, time.Until(s.deadline), c.Print)
		s.mounted = err == nil
		if s.mounted {
			makeFolders(c, setup.Folders)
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
		result.Cause.Output = file.last.Last() // The last line has the reason given by apt-get.
	}

	return result
}

// makeFolders creates the folders of volumes. A failure is only a warning, because the account on a host may lack the
// permission, and the recipes may not need the folder.
func makeFolders(c *plugin.Call, folders []string) {
	for _, folder := range folders {
		if err := os.MkdirAll(folder, 0o755); err != nil {
			c.Warning("create the folder of a volume: " + err.Error())
		}
	}
}
