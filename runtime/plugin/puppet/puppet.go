// Package puppet applies the Puppet modules of recipes.
//
// It is the installer "puppet". It needs the program puppet on the machine.
package puppet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/process"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// modulePrefix is the prefix of the module folder, in any letter case (PL-50).
const modulePrefix = "roboconf_"

// Options configure the plugin.
type Options struct {
	// Program is the path of puppet. If it is "", the plugin searches PATH, then the folder of the official Puppet
	// packages.
	Program string
	// Strict makes exit code 6 (changes were made, some resources failed) a failure instead of a warning (PL-54).
	Strict bool
}

// Plugin is the installer "puppet". It has no state between calls.
type Plugin struct{ options Options }

// New creates the plugin.
func New(o Options) Plugin { return Plugin{o} }

// Installer returns "puppet".
func (Plugin) Installer() string { return "puppet" }

// defaultProgramPath is the path of the program in the official Puppet packages.
const defaultProgramPath = "/opt/puppetlabs/bin/puppet"

// findProgram returns the path of puppet.
func (p Plugin) findProgram() (string, error) {
	for _, name := range [...]string{p.options.Program, "puppet", defaultProgramPath} {
		if name == "" {
			continue
		}

		path, err := exec.LookPath(name)
		if err == nil {
			return filepath.Abs(path)
		}

		if name == p.options.Program {
			return "", i18n.Errorf("puppet not found: %w", err)
		}
	}

	return "", i18n.Errorf("puppet not found: it is neither in PATH nor %s; install it on this machine (Debian: "+
		"puppet-agent)", defaultProgramPath)
}

// Preflight returns an error if puppet is not installed, before an instance is deployed (PL-55).
func (p Plugin) Preflight(context.Context) error {
	_, err := p.findProgram()
	return err
}

// Initialize installs the modules listed in modules.properties, in their order, into the instance's directory. It
// skips modules that are already there in the right version (PL-50).
func (p Plugin) Initialize(ctx context.Context, c *plugin.Call) error {
	if _, _, err := findModule(c.Dir); err != nil {
		return err
	}

	if err := process.Own(c.Dir, c.RunAs); err != nil {
		return err
	}

	wanted, _, err := settings.Read(filepath.Join(c.Dir, "modules.properties"))
	if err != nil {
		return err
	}

	for _, m := range wanted {
		if isModuleInstalled(c.Dir, m.Key, m.Value) {
			continue
		}

		args := []string{"module", "install"}
		if m.Value != "" {
			args = append(args, "--version", m.Value)
		}

		if strings.HasPrefix(m.Key, "-") {
			return i18n.Errorf("install the Puppet module of modules.properties, line %d: %q is not a module name",
				m.Line, m.Key)
		}

		if r := p.runPuppet(ctx, c, append(args, m.Key, "--target-dir", c.Dir)); r.Failed() {
			return i18n.Errorf("install the Puppet module %s %s: %s", m.Key, m.Value, r.Reason())
		}
	}

	return nil
}

// isModuleInstalled reports whether a folder contains the module AUTHOR-NAME in the given version, or in any version if
// version is "".
func isModuleInstalled(dir, name, version string) bool {
	short := name[strings.LastIndexAny(name, "-/")+1:]
	if short == "" || short == "." || short == ".." {
		return false
	}

	text, err := os.ReadFile(filepath.Join(dir, short, "metadata.json"))
	if err != nil {
		return false
	}

	var about struct{ Name, Version string }
	if json.Unmarshal(text, &about) != nil {
		return false
	}

	same := strings.ReplaceAll(about.Name, "/", "-") == strings.ReplaceAll(name, "/", "-")
	return same && (version == "" || about.Version == version)
}

// findModule returns the module to apply, and all modules of the recipe whose names have modulePrefix (PL-50).
func findModule(dir string) (name string, all []string, err error) {
	entries, err := os.ReadDir(dir) // sorted
	if err != nil {
		return "", nil, i18n.Errorf("find the Puppet module: %w", err)
	}

	for _, e := range entries {
		if n := e.Name(); e.IsDir() && len(n) >= len(modulePrefix) &&
			strings.EqualFold(n[:len(modulePrefix)], modulePrefix) {
			all = append(all, n)
		}
	}

	if len(all) == 0 {
		return "", nil, i18n.Errorf("the recipe has no Puppet module: none of its folders begins with %s", modulePrefix)
	}

	return all[0], all, nil
}

// Run applies the class of an operation (PL-51 to PL-54). An operation without a manifest succeeds with a warning.
func (p Plugin) Run(ctx context.Context, c *plugin.Call) plugin.Result {
	if _, err := os.Stat(c.Dir); errors.Is(err, fs.ErrNotExist) {
		c.Warning("the instance has no files, so no manifest is applied for " + c.Op.String())
		return plugin.Result{}
	}

	name, all, err := findModule(c.Dir)
	if err != nil {
		return plugin.ResultOf(err)
	}

	if len(all) > 1 {
		c.Warning(fmt.Sprintf("several modules have the prefix: %s; only %s is applied", strings.Join(all, ", "), name))
	}

	class, found := findClass(c.Dir, name, c.Op)
	if !found {
		c.Warning(fmt.Sprintf("the module %s has no manifest for %s: neither %s.pp nor init.pp", name, c.Op, c.Op))
		return plugin.Result{}
	}

	code, warnings, err := Code(class, c)
	if err != nil {
		return plugin.ResultOf(err)
	}

	for _, w := range warnings {
		c.Warning(w)
	}

	path := c.Dir
	if more := lookupEnv(c.Environ, "MODULEPATH"); more != "" {
		path = more + string(os.PathListSeparator) + c.Dir
	}

	return p.interpretExitCode(c, p.runPuppet(ctx, c, []string{
		"apply", "--verbose", "--detailed-exitcodes", "--modulepath", path, "--execute", code,
	}))
}

// findClass returns the class to apply for an operation. That is the class named after the operation if it exists, or
// else the main class of the module (PL-51).
func findClass(dir, module string, op lifecycle.Operation) (class string, found bool) {
	for _, m := range [...][2]string{{op.String() + ".pp", module + "::" + op.String()}, {"init.pp", module}} {
		if info, err := os.Lstat(filepath.Join(dir, module, "manifests", m[0])); err == nil && info.Mode().IsRegular() {
			return m[1], true
		}
	}
	return "", false
}

func (p Plugin) runPuppet(ctx context.Context, c *plugin.Call, args []string) plugin.Result {
	path, err := p.findProgram()
	if err != nil {
		return plugin.ResultOf(err)
	}

	cmd := process.Of(c)
	cmd.Path = path
	cmd.Args = args

	return process.Run(ctx, cmd)
}

// interpretExitCode converts a result according to the exit codes of --detailed-exitcodes (PL-54).
func (p Plugin) interpretExitCode(c *plugin.Call, r plugin.Result) plugin.Result {
	switch r.ExitCode {
	case 2: // changes were made
		return plugin.Result{}
	case 6:
		if !p.options.Strict {
			c.Warning("Puppet made changes, but some resources failed (exit code 6)")
			return plugin.Result{}
		}
		r = r.Because("exit code 6: changes were made, but some resources failed")
	case 4:
		r = r.Because("exit code 4: some resources failed")
	case 1:
		r = r.Because("exit code 1: the manifest could not be applied")
	}

	return r
}

// lookupEnv returns the value of a variable in an environment.
func lookupEnv(environ []string, name string) (found string) {
	for _, v := range environ {
		if text, ok := strings.CutPrefix(v, name+"="); ok {
			found = text
		}
	}
	return found
}
