package service

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/cause"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/script"
)

// commandSpec describes how the program of a service is run, including its environment.
type command struct {
	process.Command
	// call is the call of the instance, without the fields that belong to a single operation.
	call  *plugin.Call
	image *image // nil unless the component is a container image
	// digest is a hash of the variables of the instance and of the rendered files.
	digest string
	// previous is the record of the process that Restart replaces, or nil for any other start.
	previous *record
}

// recipeEnv returns the environment for templates, checks and reloads. The variables of an image override the variables
// of its instance.
func (want command) recipeEnv() []string {
	all := slices.Clip(want.Env)

	if want.image == nil {
		return all
	}

	for _, v := range want.image.instance {
		name, _, _ := strings.Cut(v, "=")
		if _, taken := (environ.Environ{Vars: want.Env}).Lookup(name); !taken {
			all = append(all, v)
		}
	}

	return all
}

// owner returns the user and group ids of the program in the same form as process.Owner.
func (want command) owner() (uid, gid int, err error) {
	if i := want.image; i != nil && i.direct.UID != 0 && os.Getuid() == 0 {
		return int(i.direct.UID), int(i.direct.GID), nil
	}
	return process.Owner(want.RunAs)
}

// serviceAccount returns the user that runs the service, or "" for the user of the agent.
func account(c *plugin.Call) string { return cmp.Or(c.View.Policy.User, c.RunAs) }

// buildSpec returns the commandSpec of the service of an instance, without a digest. For an image, it also opens the
// relays of its ports.
func (s *Supervisor) command(of *plugin.Call) (command, error) {
	c := &plugin.Call{
		Op:        lifecycle.Start,
		View:      of.View,
		Dir:       of.Dir,
		DataDir:   of.DataDir,
		ConfigDir: of.ConfigDir,
		Who:       plugin.Who{Domain: of.Who.Domain, App: of.Who.App, Scope: of.Who.Scope},
		Environ:   inherited(of),
		Secrets:   of.Secrets,
		RunAs:     of.RunAs,
		Context:   filepath.Join(s.folder(of.View.Path), contextFile),
	}

	c.Environ = s.withListen(c)
	want := command{call: c, Command: process.Command{Dir: c.Dir, RunAs: account(c), Port: exportedPort(&c.View)}}
	if info, err := os.Stat(filepath.Join(c.Dir, "files")); err == nil && info.IsDir() {
		want.Dir = filepath.Join(c.Dir, "files")
	}

	want.Path, want.Args = process.Shell(c.View.Policy.Run)
	if c.View.Policy.Run == model.RunScript {
		want.Path = filepath.Join(c.Dir, filepath.FromSlash(model.RunScript))
		want.Args = nil
	}

	env, err := environ.Of(c, c.Context)
	want.Env = env.Vars
	if err == nil && c.View.Policy.Image {
		err = s.imageOf(&want, env)
	}

	return want, err
}

// inheritedEnv returns the sorted variables that a service gets besides the variables of its instance. They are the
// agent's variables on top of defaults, with USER, LOGNAME and HOME adapted to the account of the service.
func inherited(c *plugin.Call) []string {
	vars := map[string]string{"PYTHONUNBUFFERED": "1"} // otherwise Python buffers 8 KiB of output to a file (python(1))
	for _, v := range c.Environ {
		name, value, _ := strings.Cut(v, "=")
		vars[name] = value
	}

	if u, err := user.Lookup(account(c)); err == nil && account(c) != "" && u.Uid != fmt.Sprint(os.Getuid()) {
		vars["USER"] = u.Username
		vars["LOGNAME"] = u.Username
		vars["HOME"] = u.HomeDir
		if _, err := os.Stat(u.HomeDir); err != nil {
			vars["HOME"] = c.DataDir
		}
	}

	list := make([]string, 0, len(vars))
	for name, value := range vars {
		list = append(list, name+"="+value)
	}

	slices.Sort(list)
	return list
}

// renderConfig renders the templates of an instance, writes its context file, and returns the commandSpec of its
// service with the digest. A recipe without a service may have a folder templates for its own use, so its errors are
// only warnings.
func (s *Supervisor) configure(c *plugin.Call) (command, plugin.Result) {
	serves := c.View.Policy.Service() || c.View.Policy.Image
	if !serves && !strings.EqualFold(c.View.Installer, script.Name) {
		return command{}, plugin.Result{}
	}

	if _, err := os.Stat(filepath.Join(c.Dir, templates)); !serves && err != nil {
		return command{}, plugin.Result{}
	}

	want, err := s.command(c)
	sum := sha256.New()
	r := plugin.ResultOf(err)
	if err == nil {
		r = render(want, sum)
	}

	if !serves {
		if r.Failed() {
			c.Print("warning: " + r.Error)
		}
		return want, plugin.Result{}
	}

	if r.Failed() {
		return want, r
	}

	own := *want.call
	own.Environ = nil // the agent's environment differs between agent processes

	env, _ := environ.Of(&own, "")                                // cannot fail, because it is a subset of a valid environment
	if want.image != nil && c.View.Policy.Run == model.RunImage { // an image gets only the variables that it names
		env.Vars = want.image.Environ(nil, "", env.Lookup)
	}

	fmt.Fprintf(sum, "%q", env.Vars)
	want.digest = hex.EncodeToString(sum.Sum(nil))
	return want, plugin.ResultOf(want.writeContext())
}

// writeContext writes the file of ROBOCONF_CONTEXT_FILE, which stays while the service runs.
func (want command) writeContext() error {
	next := *want.call
	next.Context += ".new"

	path, _, err := environ.Write(&next)
	if err == nil {
		err = process.Own(path, want.RunAs)
	}

	if err != nil {
		return err
	}

	return os.Rename(path, want.call.Context)
}

// locateFailure sets the location of a failure that has none yet to where the recipe defines the command: the run
// script or the key run. The command of an image has no such location.
func (want command) locate(r plugin.Result) plugin.Result {
	if r.Cause.File == "" && want.call.View.Policy.Run == model.RunScript {
		r.Cause.File = model.RunScript
	}

	if want.image != nil && want.call.View.Policy.Run == model.RunImage {
		return r
	}

	return at(r, want.call, "run")
}

// causeFolders returns the folders whose files the output of the program may name.
func (want command) folders() cause.Folders {
	if want.image != nil { // the working folder of an image has no file of the recipe
		return cause.Folders{Recipe: want.call.Dir, Config: want.call.ConfigDir}
	}
	return cause.Folders{Recipe: want.call.Dir, Config: want.call.ConfigDir, Work: want.Dir}
}

// expandVariables replaces $NAME and ${NAME} in a text by their values in recipeEnv.
func (want command) expand(text string) string {
	return os.Expand(text, func(name string) string {
		value, _ := environ.Environ{Vars: want.recipeEnv()}.Lookup(name)
		return value
	})
}
