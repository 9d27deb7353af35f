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
type commandSpec struct {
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
func (spec commandSpec) recipeEnv() []string {
	all := slices.Clip(spec.Env)

	if spec.image == nil {
		return all
	}

	for _, v := range spec.image.instanceEnv {
		name, _, _ := strings.Cut(v, "=")
		if _, taken := (environ.Environ{Vars: spec.Env}).Lookup(name); !taken {
			all = append(all, v)
		}
	}

	return all
}

// owner returns the user and group ids of the program in the same form as process.Owner.
func (spec commandSpec) owner() (uid, gid int, err error) {
	if i := spec.image; i != nil && i.direct.UID != 0 && os.Getuid() == 0 {
		return int(i.direct.UID), int(i.direct.GID), nil
	}
	return process.Owner(spec.RunAs)
}

// serviceAccount returns the user that runs the service, or "" for the user of the agent.
func serviceAccount(c *plugin.Call) string { return cmp.Or(c.View.Policy.User, c.RunAs) }

// buildSpec returns the commandSpec of the service of an instance, without a digest. For an image, it also opens the
// relays of its ports.
func (s *Supervisor) buildSpec(opCall *plugin.Call) (commandSpec, error) {
	c := &plugin.Call{
		Op:        lifecycle.Start,
		View:      opCall.View,
		Dir:       opCall.Dir,
		DataDir:   opCall.DataDir,
		ConfigDir: opCall.ConfigDir,
		Who:       plugin.Who{Domain: opCall.Who.Domain, App: opCall.Who.App, Scope: opCall.Who.Scope},
		Environ:   inheritedEnv(opCall),
		Secrets:   opCall.Secrets,
		RunAs:     opCall.RunAs,
		Context:   filepath.Join(s.serviceFolder(opCall.View.Path), contextFile),
	}

	c.Environ = s.envWithListenAddresses(c)
	spec := commandSpec{
		call:    c,
		Command: process.Command{Dir: c.Dir, RunAs: serviceAccount(c), Port: exportedPort(&c.View)},
	}
	if info, err := os.Stat(filepath.Join(c.Dir, "files")); err == nil && info.IsDir() {
		spec.Dir = filepath.Join(c.Dir, "files")
	}

	spec.Path, spec.Args = process.Shell(c.View.Policy.Run)
	if c.View.Policy.Run == model.RunScript {
		spec.Path = filepath.Join(c.Dir, filepath.FromSlash(model.RunScript))
		spec.Args = nil
	}

	env, err := environ.Of(c, c.Context)
	spec.Env = env.Vars
	if err == nil && c.View.Policy.Image {
		err = s.addImage(&spec, env)
	}

	return spec, err
}

// inheritedEnv returns the sorted variables that a service gets besides the variables of its instance. They are the
// agent's variables on top of defaults, with USER, LOGNAME and HOME adapted to the account of the service.
func inheritedEnv(c *plugin.Call) []string {
	vars := map[string]string{"PYTHONUNBUFFERED": "1"} // otherwise Python buffers 8 KiB of output to a file (python(1))
	for _, v := range c.Environ {
		name, value, _ := strings.Cut(v, "=")
		vars[name] = value
	}

	if u, err := user.Lookup(serviceAccount(c)); err == nil &&
		serviceAccount(c) != "" && u.Uid != fmt.Sprint(os.Getuid()) {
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
func (s *Supervisor) renderConfig(c *plugin.Call) (commandSpec, plugin.Result) {
	serves := c.View.Policy.Service() || c.View.Policy.Image
	if !serves && !strings.EqualFold(c.View.Installer, script.Name) {
		return commandSpec{}, plugin.Result{}
	}

	if _, err := os.Stat(filepath.Join(c.Dir, templatesFolder)); !serves && err != nil {
		return commandSpec{}, plugin.Result{}
	}

	spec, err := s.buildSpec(c)
	sum := sha256.New()
	r := plugin.ResultOf(err)
	if err == nil {
		r = renderTemplates(spec, sum)
	}

	if !serves {
		if r.Failed() {
			c.Print("warning: " + r.Error)
		}
		return spec, plugin.Result{}
	}

	if r.Failed() {
		return spec, r
	}

	own := *spec.call
	own.Environ = nil // the agent's environment differs between agent processes

	env, _ := environ.Of(&own, "")                                // cannot fail, because it is a subset of a valid environment
	if spec.image != nil && c.View.Policy.Run == model.RunImage { // an image gets only the variables that it names
		env.Vars = spec.image.Environ(nil, "", env.Lookup)
	}

	fmt.Fprintf(sum, "%q", env.Vars)
	spec.digest = hex.EncodeToString(sum.Sum(nil))
	return spec, plugin.ResultOf(spec.writeContext())
}

// writeContext writes the file of ROBOCONF_CONTEXT_FILE, which stays while the service runs.
func (spec commandSpec) writeContext() error {
	next := *spec.call
	next.Context += ".new"

	path, _, err := environ.Write(&next)
	if err == nil {
		err = process.Own(path, spec.RunAs)
	}

	if err != nil {
		return err
	}

	return os.Rename(path, spec.call.Context)
}

// locateFailure sets the location of a failure that has none yet to where the recipe defines the command: the run
// script or the key run. The command of an image has no such location.
func (spec commandSpec) locateFailure(r plugin.Result) plugin.Result {
	if r.Cause.File == "" && spec.call.View.Policy.Run == model.RunScript {
		r.Cause.File = model.RunScript
	}

	if spec.image != nil && spec.call.View.Policy.Run == model.RunImage {
		return r
	}

	return locateAtKey(r, spec.call, "run")
}

// causeFolders returns the folders whose files the output of the program may name.
func (spec commandSpec) causeFolders() cause.Folders {
	if spec.image != nil { // the working folder of an image has no file of the recipe
		return cause.Folders{Recipe: spec.call.Dir, Config: spec.call.ConfigDir}
	}
	return cause.Folders{Recipe: spec.call.Dir, Config: spec.call.ConfigDir, Work: spec.Dir}
}

// expandVariables replaces $NAME and ${NAME} in a text by their values in recipeEnv.
func (spec commandSpec) expandVariables(text string) string {
	return os.Expand(text, func(name string) string {
		value, _ := environ.Environ{Vars: spec.recipeEnv()}.Lookup(name)
		return value
	})
}
