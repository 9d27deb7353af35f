// Package script runs the scripts of recipes.
//
// It is the installer "script". For each operation it runs a file in scripts/, or a script generated from a template.
package script

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/mustache"
	"github.com/roboconf/workbench/runtime/plugin/process"
)

// Name is the name of the installer.
const Name = "script"

// These are the folders of a recipe that the plugin uses.
const (
	scriptsFolder   = "scripts"
	templatesFolder = "roboconf-templates"
)

// Plugin is the installer "script". It has no state between calls.
type Plugin struct{}

// New creates the plugin.
func New() Plugin { return Plugin{} }

// Installer returns "script".
func (Plugin) Installer() string { return Name }

// Preflight always succeeds, because only the first line of each script says which program it needs.
func (Plugin) Preflight(context.Context) error { return nil }

// Initialize makes all files in scripts/ executable (PL-31), and changes the owner of the recipe to the user that
// runs it (PL-73).
func (Plugin) Initialize(_ context.Context, c *plugin.Call) error {
	root, err := os.OpenRoot(c.Dir)
	if err != nil {
		return i18n.Errorf("open the recipe of %s: %w", c.View.Path, err)
	}
	defer root.Close()

	err = fs.WalkDir(root.FS(), scriptsFolder, func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		return makeExecutable(root, name)
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return i18n.Errorf("make the scripts of %s executable: %w", c.View.Path, err)
	}

	return process.Own(c.Dir, c.RunAs)
}

// makeExecutable makes a file executable for everyone who can read it.
func makeExecutable(root *os.Root, name string) error {
	info, err := root.Stat(name)
	if err != nil {
		return err
	}

	mode := info.Mode().Perm()
	if want := mode | mode&0o444>>2 | 0o100; want != mode {
		return root.Chmod(name, want)
	}

	return nil
}

// Run runs the script of the operation (PL-30). An operation without a script succeeds with a warning.
func (Plugin) Run(ctx context.Context, c *plugin.Call) plugin.Result {
	root, err := os.OpenRoot(c.Dir)
	if err != nil {
		if errors.Is(err, fs.ErrNotExist) {
			c.Warning("the instance has no files, so no script runs for " + c.Op.String())
			return plugin.Result{}
		}
		return plugin.ResultOf(i18n.Errorf("open the recipe: %w", err))
	}
	defer root.Close()

	action := c.Op.String()
	file, matches, err := chooseScript(root.FS(), action)
	if err != nil {
		return plugin.ResultOf(err)
	}

	if len(matches) > 1 {
		c.Warning(fmt.Sprintf("several scripts exist for %s: %s; only %s runs",
			action, strings.Join(matches, ", "), file))
	}

	if file == "" {
		c.Warning("no script or template for " + action)
		return plugin.Result{}
	}

	if path.Dir(file) != templatesFolder {
		return Execute(ctx, c, root, file, scriptsFolder)
	}

	made, err := generateScript(c, root, file)
	if err != nil {
		r := plugin.Fail(i18n.Textf("template %s: %w", file, err))
		r.Cause.Line = mustache.Line(err)
		return r
	}

	r := Execute(ctx, c, root, made, scriptsFolder)
	if !r.Failed() {
		_ = root.Remove(made) // a remaining file is replaced by the next call
	}

	return r
}

// File returns the name of the script or the template for an operation in the directory of an instance, or "" if there
// is none.
func File(dir string, op lifecycle.Operation) string {
	file, _, _ := chooseScript(os.DirFS(dir), op.String()) // Run reports errors
	return file
}

// chooseScript returns the file to run for an operation, and all files that match the operation (PL-30).
func chooseScript(recipe fs.FS, action string) (file string, matches []string, err error) {
	named, err := listFiles(recipe, scriptsFolder)
	if err != nil {
		return "", nil, err
	}
	if slices.Contains(named, action+".sh") {
		return path.Join(scriptsFolder, action+".sh"), nil, nil
	}

	var group, others []string
	for _, n := range named {
		rest, starts := strings.CutPrefix(n, action)
		switch {
		case starts && (rest == "" || rest[0] == '.'):
			group = append(group, path.Join(scriptsFolder, n))
		case starts:
			others = append(others, path.Join(scriptsFolder, n))
		}
	}

	if len(group) == 0 {
		group = others
	}

	if len(group) > 0 {
		return group[0], group, nil
	}

	named, err = listFiles(recipe, templatesFolder)
	for _, n := range [...]string{action + ".template", "default.template"} {
		if slices.Contains(named, n) {
			return path.Join(templatesFolder, n), nil, nil
		}
	}

	return "", nil, err
}

// listFiles returns the sorted names of the regular files in a folder.
func listFiles(recipe fs.FS, folder string) (list []string, err error) {
	entries, err := fs.ReadDir(recipe, folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, i18n.Errorf("find a script: %w", err)
	}

	for _, e := range entries { // ReadDir sorts
		if e.Type().IsRegular() {
			list = append(list, e.Name())
		}
	}

	return list, nil
}

// generateScript renders a template to a script. The script is written to the folder of the scripts, so that relative
// paths work (PL-33).
func generateScript(c *plugin.Call, root *os.Root, template string) (file string, err error) {
	text, err := root.ReadFile(template)
	if err != nil {
		return "", err
	}

	folder, err := root.OpenRoot(templatesFolder)
	if err != nil {
		return "", err
	}
	defer folder.Close()

	partial := func(name string) (string, error) { return Partial(folder, name) }
	made, err := mustache.Render(string(text), environ.Context(c), partial)
	if err != nil {
		return "", err
	}

	if err := root.MkdirAll(scriptsFolder, 0o700); err != nil {
		return "", err
	}

	file = path.Join(scriptsFolder, ".generated-"+c.Op.String())
	if err := root.RemoveAll(file); err != nil { // a failed script is kept until here
		return "", err
	}

	f, err := root.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o700)
	if err != nil {
		return "", err
	}

	_, err = f.WriteString(made)
	if err := errors.Join(err, f.Close()); err != nil {
		return "", err
	}

	return file, process.Own(filepath.Join(c.Dir, scriptsFolder), c.RunAs)
}

// Partial reads a partial from the folder of the template. It tries the exact name first, then the name with the suffix
// of a template. Names cannot leave the folder.
func Partial(folder *os.Root, name string) (string, error) {
	var first error
	for _, ending := range [...]string{"", ".template", ".mustache"} {
		info, err := folder.Lstat(name + ending)
		if err == nil && !info.Mode().IsRegular() {
			return "", i18n.Errorf("it is not a regular file")
		}

		var text []byte
		if err == nil {
			text, err = folder.ReadFile(name + ending)
		}

		if err == nil {
			return string(text), nil
		}

		if first == nil || !errors.Is(err, fs.ErrNotExist) {
			first = err
		}
	}

	return "", first
}

// Execute runs a file of the recipe in one of its folders, with the environment of a script (PL-31 to PL-35).
func Execute(ctx context.Context, c *plugin.Call, root *os.Root, file, dir string, args ...string) plugin.Result {
	if err := makeExecutable(root, file); err != nil {
		return plugin.ResultOf(i18n.Errorf("make %s executable: %w", file, err))
	}

	told, remove, err := environ.Write(c)
	if err != nil {
		return plugin.ResultOf(err)
	}
	defer remove()

	if err := process.Own(told, c.RunAs); err != nil {
		return plugin.ResultOf(err)
	}

	env, err := environ.Of(c, told)
	if err != nil {
		return plugin.ResultOf(err)
	}

	for _, w := range env.Warnings {
		c.Warning(w)
	}

	cmd := process.Of(c)
	cmd.Path = filepath.Join(c.Dir, filepath.FromSlash(file))
	cmd.Args = args
	cmd.Dir = filepath.Join(c.Dir, dir)
	cmd.Env = env.Vars

	return process.Run(ctx, cmd)
}
