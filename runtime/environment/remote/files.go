package remote

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform/price"
	"github.com/roboconf/workbench/runtime/sources"
	"github.com/roboconf/workbench/runtime/target"
)

// sendFiles reads the environment again, and uploads the current files to the gateway. Only the contents that the host
// lacks are sent.
func (r *Application) sendFiles(ctx context.Context, c *client.Client) error {
	if r.env.HasNoFiles { // The host has the files that were deployed.
		return nil
	}

	e, err := environment.Open(r.Dir, r.env.Name)
	if err != nil {
		return err
	}
	if e.Manager != r.env.Manager || NameOf(r.Dir) != r.name {
		return i18n.Errorf("the files name another manager or application now; close %s, then open it again", e.Name)
	}

	r.admitted = r.admitted && maps.Equal(e.Target, r.env.Target)
	r.env = e
	_, err = sendCopy(ctx, c, r.copyTo)

	return err
}

// folderID returns the value of api.Caller.Folder for a folder of this host, or "" if dir is "".
func folderID(dir string) string {
	if dir == "" {
		return ""
	}
	host, _ := os.Hostname() // the path alone distinguishes most clones
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(host+":"+trust.Folder(dir))))
}

// sendCopy uploads the files that copyTo writes to a temporary folder, and returns their digest.
func sendCopy(ctx context.Context, c *client.Client, copyTo func(context.Context, string) error) (string, error) {
	copied, err := os.MkdirTemp("", "roboconf-push-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(copied)

	if err := copyTo(ctx, copied); err != nil {
		return "", err
	}

	return c.SendFiles(ctx, os.DirFS(copied))
}

// Consent returns an error unless the user allows the given uses of this host. A nil Consent allows none.
type Consent func([]trust.Use) error

// checkSources returns an error if the application has a source outside of the project that the user has not allowed.
// The client must check this, because the manager already has the files by the time it could ask.
func (allow Consent) checkSources(dir string) error {
	uses := sources.Uses(dir, load.Dir(os.DirFS(dir), load.Options{}, nil).GitSources())
	switch {
	case len(uses) == 0:
		return nil
	case allow == nil:
		return &trust.Needed{Folder: dir, Uses: uses}
	}

	return allow(uses)
}

// copyModel copies the files that a manager needs to the folder to, except for the environment and its targets.
func copyModel(ctx context.Context, dir, lock string, allow Consent, e environment.Environment, to string) error {
	if err := allow.checkSources(dir); err != nil {
		return err
	}

	if err := template.CopyModelForUpload(ctx, dir, to, settingsFiles(e)...); err != nil {
		return i18n.Errorf("copy %s: %w", dir, err)
	}

	text, err := os.ReadFile(lock)
	if err == nil {
		err = writeFile(to, template.LockFile, text)
	}

	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("copy the result of the build: %w", err)
	}

	return copyRollout(dir, e.DeployedName(), to)
}

// copyTo writes the files that the manager needs to dir, with paths rewritten for the manager's host.
func (r *Application) copyTo(ctx context.Context, dir string) error {
	if err := copyModel(ctx, r.Dir, r.Lock, r.Allow, r.env, dir); err != nil {
		return err
	}

	keys := path.Join(r.state.Root, "keys", r.remoteName())
	there := path.Join(r.remoteSourceDir(), ".roboconf")
	return r.env.WriteForRemoteManager(dir, func(name string, properties map[string]string) error {
		access := r.Platforms.ForTarget(properties).Access
		if access == nil {
			return nil
		}

		return access.Relocate(properties, keys, func(property string, content []byte) (string, error) {
			file := name + "." + property
			return path.Join(there, file), writeFile(dir, ".roboconf/"+file, content)
		})
	})
}

// copyRollout copies the environment's rollout file to the folder to. Like the environment, it is sent to the manager
// even if .rbcignore excludes it.
func copyRollout(dir, name, to string) error {
	c, err := environment.ReadChanges(dir, name)
	if err != nil || c.Rollout.Name == "" {
		return err
	}
	return writeFile(to, c.Rollout.Name, []byte(c.Rollout.Text))
}

func writeFile(dir, name string, content []byte) error {
	file := filepath.Join(dir, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}

	return os.WriteFile(file, content, 0o600)
}

// settingsFiles returns the files that a manager reads in addition to the model. Other environments and their targets
// are not sent.
func settingsFiles(e environment.Environment) []string {
	names := []string{check.SettingsFile, check.ProfileFile, preferences.File, price.Folder}
	for _, properties := range target.Each(e.Target) {
		if extra := properties[target.UserDataExtra]; extra != "" {
			names = append(names, path.Clean(filepath.ToSlash(extra)))
		}
	}
	return names
}
