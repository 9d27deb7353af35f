package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/embedded"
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
	keys, there := path.Join(r.state.Root, "keys", r.folder()), path.Join(r.source(), ".roboconf")
	return r.env.Hand(dir, func(name string, properties map[string]string) error {
		if isHosts(properties) {
			properties["scp.keyfile"] = path.Join(keys, "key")
			properties["scp.known.hosts.file"] = path.Join(keys, "known_hosts")
		}
		return bringAgents(name, properties, filepath.Join(dir, ".roboconf"), there)
	})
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

// bringAgents copies the agents that a target names to a folder, which is another one later.
func bringAgents(target string, properties map[string]string, dir, later string) error {
	for key, file := range properties {
		if !strings.HasPrefix(key, "embedded.agent") || key == "embedded.agent.args" || file == "" {
			continue
		}
		text, err := embedded.ReadAgent(file)
		if err == nil {
			properties[key] = path.Join(later, target+"."+key)
			err = errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, target+"."+key), text, 0o600))
		}
		if err != nil {
			return fmt.Errorf("copy the agent for %s: %w", key, err)
		}
	}
	return nil
}
