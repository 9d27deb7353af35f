// Package external runs the installers that are files of a recipe.
//
// It serves each installer that has no built-in plugin, with the executable installers/NAME (PL-66).
package external

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/script"
)

// Plugin serves external installers. It has no state between calls.
type Plugin struct{}

// New creates the plugin.
func New() Plugin { return Plugin{} }

// Installer returns "external". The name of the actual installer comes from the instance of each call.
func (Plugin) Installer() string { return "external" }

// Preflight always succeeds, because the installer comes with the recipe.
func (Plugin) Preflight(context.Context) error { return nil }

// Initialize returns an error if the recipe lacks its installer. Otherwise it changes the owner of the recipe to the
// user that runs it (PL-73).
func (Plugin) Initialize(_ context.Context, c *plugin.Call) error {
	if err := checkInstaller(c); err != nil {
		return err
	}
	return process.Own(c.Dir, c.RunAs)
}

// Run calls the installer with the operation as its argument, in the directory of the instance.
func (Plugin) Run(ctx context.Context, c *plugin.Call) plugin.Result {
	root, err := os.OpenRoot(c.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		c.Warning("the instance has no files, so no installer runs for " + c.Op.String())
		return plugin.Result{}
	}

	if err != nil {
		return plugin.Fail(i18n.Textf("open the recipe: %s", err))
	}

	defer root.Close()

	if err := checkInstaller(c); err != nil {
		return plugin.ResultOf(err)
	}

	return script.Execute(ctx, c, root, model.InstallerFile(c.View.Installer), ".", c.Op.String())
}

// checkInstaller returns an error unless the recipe has the installer as a regular file.
func checkInstaller(c *plugin.Call) error {
	file := model.InstallerFile(c.View.Installer)
	info, err := os.Lstat(filepath.Join(c.Dir, filepath.FromSlash(file)))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return i18n.Errorf("the installer %s of %s is not built in, and the recipe has no file %s; "+
			"add that file to the application, or a package that has it", c.View.Installer, c.View.Component, file)
	case err != nil:
		return i18n.Errorf("find the installer: %w", err)
	case !info.Mode().IsRegular():
		return i18n.Errorf("%s of %s is not a regular file", file, c.View.Component)
	}

	return nil
}
