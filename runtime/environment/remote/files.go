package remote

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
)

// sendFiles gives the gateway the files as they are now. Only contents that the host lacks are sent.
func (r *Application) sendFiles(ctx context.Context, c *client.Client) error {
	e, err := environment.Open(r.Dir, r.env.Name)
	if err != nil {
		return err
	}
	if e.Manager != r.env.Manager || nameOf(r.Dir) != r.name {
		return fmt.Errorf("the files name another manager or application now; close %s, then open it again", e.Name)
	}
	r.admitted = r.admitted && maps.Equal(e.Target, r.env.Target)
	r.env = e
	copied, err := os.MkdirTemp("", "roboconf-push-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(copied)
	if err := r.copyTo(ctx, copied); err != nil {
		return err
	}
	_, err = c.SendFiles(ctx, os.DirFS(copied))
	return err
}

// copyTo writes the files that the manager needs to a folder, with the paths of its host.
func (r *Application) copyTo(ctx context.Context, dir string) error {
	if err := template.CopyModel(ctx, r.Dir, dir, r.settingsFiles()...); err != nil {
		return fmt.Errorf("copy %s: %w", r.Dir, err)
	}
	if err := r.copyRollout(dir); err != nil {
		return err
	}
	keys, there := path.Join(r.state.Root, "keys", r.folder()), path.Join(r.source(), ".roboconf")
	return r.env.Hand(dir, func(name string, properties map[string]string) error {
		access := r.Platforms.ForTarget(properties).Access
		if access == nil {
			return nil
		}
		return access.Relocate(properties, keys, func(property string, content []byte) (string, error) {
			here, file := filepath.Join(dir, ".roboconf"), name+"."+property
			err := cmp.Or(os.MkdirAll(here, 0o700), os.WriteFile(filepath.Join(here, file), content, 0o600))
			return path.Join(there, file), err
		})
	})
}

// copyRollout writes the rollout file of the environment to a folder. Like the environment, it goes to the manager even
// if .rbcignore excludes it.
func (r *Application) copyRollout(dir string) error {
	c, err := environment.ReadChanges(r.Dir, r.env.Name)
	if err != nil || c.Rollout.Name == "" {
		return err
	}
	file := filepath.Join(dir, filepath.FromSlash(c.Rollout.Name))
	return cmp.Or(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(c.Rollout.Text), 0o600))
}

// settingsFiles returns what a manager reads besides the model. Other environments and their targets stay at home.
func (r *Application) settingsFiles() []string {
	names := []string{check.SettingsFile, check.ProfileFile, preferences.File, price.Folder}
	for _, properties := range target.Each(r.env.Target) {
		if extra := properties[target.UserDataExtra]; extra != "" {
			names = append(names, path.Clean(filepath.ToSlash(extra)))
		}
	}
	return names
}
