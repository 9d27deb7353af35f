package service

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/files"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// prepareInstance creates the account and the folders of an instance, and gives the account access to the recipe.
func (s *Supervisor) prepareInstance(ctx context.Context, c *plugin.Call) plugin.Result {
	if name := c.View.Policy.User; name != "" {
		if err := s.makeAccount(ctx, c, name); err != nil {
			return locateAtKey(plugin.ResultOf(i18n.Errorf("user %s: %w", name, err)), c, "user")
		}
	}

	if err := s.makeFolders(c); err != nil {
		return plugin.ResultOf(i18n.Errorf("create the folders of the instance: %w", err))
	}

	if p := c.View.Policy; !p.Service() && !p.Image && p.User == "" {
		return plugin.Result{}
	}

	if err := s.grantAccess(c); err != nil {
		return locateAtKey(plugin.ResultOf(err), c, "user")
	}

	return plugin.Result{}
}

// makeAccount creates a system account if it is missing.
func (s *Supervisor) makeAccount(ctx context.Context, c *plugin.Call, name string) error {
	_, err := user.Lookup(name)
	switch _, unknown := errors.AsType[user.UnknownUserError](err); {
	case err == nil:
		_, _, err = process.Owner(name) // fails for another account if the agent is not root
		return err
	case !unknown:
		return err
	case s.options.SharedHost:
		return i18n.Errorf(i18n.Textf("this host has no such account, and none is created on it for a machine; "+
			"use containers, or run: sudo useradd --system %s", name))
	case os.Getuid() != 0:
		return i18n.Errorf("the account is missing, and only root can create it; start the agent as root")
	}

	cmd := process.Of(c)
	cmd.Path, err = exec.LookPath("useradd")
	if err != nil {
		return i18n.Errorf("the account is missing, and so is useradd; install the package passwd")
	}

	group := []string{"--user-group"}
	if _, err := user.LookupGroup(name); err == nil {
		group = []string{"--gid", name}
	}

	cmd.RunAs = ""
	cmd.Args = append(group, "--system", "--no-create-home", "--home-dir", "/nonexistent",
		"--shell", "/usr/sbin/nologin", "--", name)

	if r := process.Run(ctx, cmd); r.Failed() {
		return i18n.Errorf("useradd: %s", r.Reason())
	}

	return nil
}

// makeFolders creates the folders for data and configuration, owned by the account of the service. Other accounts can
// traverse them but not list them, because servers such as nginx give their workers another account.
func (s *Supervisor) makeFolders(c *plugin.Call) error {
	if c.DataDir == "" {
		return nil
	}

	uid, _, err := process.Owner(serviceAccount(c))
	for _, dir := range [...]string{c.DataDir, c.ConfigDir} {
		if err == nil {
			err = os.MkdirAll(dir, 0o711)
		}
		if err == nil && uid >= 0 && !isOwnedBy(dir, uid) {
			err = process.Own(dir, serviceAccount(c))
		}
	}

	return err
}

// grantAccess lets other accounts read the folder files/ of a recipe, and lets the account of a service or job read its
// scripts. Only the private files in files/ change their owner, because the agent runs the other scripts.
func (s *Supervisor) grantAccess(c *plugin.Call) error {
	folder := s.serviceFolder(c.View.Path)
	if err := os.MkdirAll(folder, 0o711); err != nil {
		return err
	}

	for _, dir := range [...]string{c.Dir, filepath.Dir(c.DataDir), filepath.Dir(c.ConfigDir), folder} {
		for ; len(dir) >= len(s.options.Dir); dir = filepath.Dir(dir) {
			if info, err := os.Stat(dir); err == nil && info.Mode()&0o011 != 0o011 && os.Getuid() == 0 {
				_ = os.Chmod(dir, info.Mode()|0o011) // checkTraversable reports the consequence of an error
			}
		}
	}

	uid, gid, err := process.Owner(serviceAccount(c))
	if err != nil || uid < 0 || c.Op == lifecycle.Update {
		return err
	}

	if err := files.GivePrivate(c.Dir, uid, gid); err != nil {
		return err
	}

	if err := checkTraversable(c.Dir, serviceAccount(c), uid); err != nil ||
		(c.View.Policy.Run != model.RunScript && !c.View.Policy.Job) {
		return err
	}

	return filepath.WalkDir(filepath.Join(c.Dir, "scripts"), func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // a job needs no script
		}
		if err != nil || (!d.IsDir() && !d.Type().IsRegular()) {
			return err
		}

		return errors.Join(os.Chown(path, -1, gid), os.Chmod(path, 0o750))
	})
}

// checkTraversable returns an error if an account cannot traverse the folders above a path.
func checkTraversable(path, name string, uid int) error {
	path, err := filepath.EvalSymlinks(path)
	for ; err == nil && path != filepath.Dir(path); path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && info.Mode()&0o011 == 0 && !isOwnedBy(path, uid) {
			return i18n.Errorf("user %s cannot reach the files of the instance, because %s is private; "+
				"use containers, or run: chmod go+x %[2]s", name, path)
		}
	}

	return err
}
