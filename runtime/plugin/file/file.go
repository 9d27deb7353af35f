// Package file executes the file instructions of a recipe.
//
// It is the installer "file". The instructions are in instructions.properties at the root of the recipe.
package file

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/plugin"
	"github.com/roboconf/workbench/runtime/plugin/environ"
	"github.com/roboconf/workbench/runtime/plugin/settings"
)

// instructionsFile is the name of the file with the instructions.
const instructionsFile = "instructions.properties"

// Plugin is the installer "file". It has no state between calls, except downloaded files in the directory of the
// instance.
type Plugin struct{ options Options }

// Options configure the plugin.
type Options struct {
	Download Download
}

// New creates the plugin.
func New(o Options) Plugin { return Plugin{o} }

// Installer returns "file".
func (Plugin) Installer() string { return "file" }

// Preflight always succeeds.
func (Plugin) Preflight(context.Context) error { return nil }

// Initialize does nothing.
func (Plugin) Initialize(context.Context, *plugin.Call) error { return nil }

// Run executes the instructions of an operation in ascending order of their positions, up to the first failure
// (PL-61). An invalid instruction is reported before any is executed. An operation without instructions succeeds with
// a warning (PL-60).
func (p Plugin) Run(ctx context.Context, c *plugin.Call) plugin.Result {
	entries, found, err := settings.Read(filepath.Join(c.Dir, instructionsFile))
	if err != nil {
		return plugin.ResultOf(err)
	}

	if !found {
		c.Warning("the recipe has no " + instructionsFile)
		return plugin.Result{}
	}

	list, err := parseInstructions(entries, c.Op.String())
	if err != nil {
		return plugin.ResultOf(err)
	}

	env, err := environ.Of(c, "")
	if err != nil {
		return plugin.ResultOf(err)
	}

	began := time.Now()
	hand := executor{dir: c.Dir, env: env, download: p.options.Download}
	for _, i := range list {
		if ctx.Err() != nil {
			return plugin.Fail(plugin.WhyOver(ctx, began))
		}

		text, err := hand.execute(ctx, i)
		if ctx.Err() != nil && err != nil {
			return plugin.Fail(plugin.WhyOver(ctx, began))
		}
		if err != nil {
			return plugin.Fail(i18n.Textf("%s, line %d: %s: %v", instructionsFile, i.line, i.key, err))
		}

		c.Print(text)
	}

	return plugin.Result{}
}

// executor executes the instructions of one call in the directory of the instance.
type executor struct {
	dir      string
	env      environ.Environ
	download Download
}

// execute executes one instruction and returns a description of it.
func (e *executor) execute(ctx context.Context, i instruction) (text string, err error) {
	from, err := e.expandVariables(i.from)
	if err != nil {
		return "", err
	}

	to, err := e.expandVariables(i.to)
	if err != nil {
		return "", err
	}

	switch i.verb {
	case "download":
		if to == "" {
			to = defaultDownloadName
		}
		return "download " + from + " -> " + to, e.fetch(ctx, from, e.resolvePath(to))
	case "move":
		return "move " + from + " -> " + to, move(e.resolvePath(from), e.resolvePath(to))
	case "copy":
		return "copy " + from + " -> " + to, copyFile(e.resolvePath(from), e.resolvePath(to))
	}

	return "delete " + from, e.remove(e.resolvePath(from))
}

// expandVariables replaces ${NAME} by the value of an environment variable (PL-60). An unknown variable is an error,
// because ${dir}/x must never become /x.
func (e *executor) expandVariables(text string) (string, error) {
	var b strings.Builder
	for {
		before, rest, found := strings.Cut(text, "${")
		b.WriteString(before)
		if !found {
			return b.String(), nil
		}

		name, after, closed := strings.Cut(rest, "}")
		if !closed {
			return "", i18n.Errorf("${%s: the closing } is missing", rest)
		}

		value, told := e.env.Lookup(name)
		if !told {
			return "", i18n.Errorf("${%s}: the variable is not defined", name)
		}

		b.WriteString(value)
		text = after
	}
}

// Recipes use these two names for the default target of a download. That file is in the directory of the instance, so
// that two agents on one machine do not overwrite each other's file.
const (
	defaultDownloadName = "roboconf_tmp_file"
	legacyDownloadName  = "roboconf-tmp-file"
)

// resolvePath returns the path of a file that an instruction names. Relative paths start in the directory of the
// instance. The default target of a download can also be named with the directory for temporary files, where older
// recipes expect it.
func (e *executor) resolvePath(name string) string {
	clean := filepath.Clean(filepath.FromSlash(name))
	for _, known := range [...]string{defaultDownloadName, legacyDownloadName} {
		if clean == known || clean == filepath.Join(os.TempDir(), known) {
			return filepath.Join(e.dir, "."+defaultDownloadName)
		}
	}

	if filepath.IsAbs(clean) {
		return clean
	}

	return filepath.Join(e.dir, clean)
}

// remove deletes a file, or a folder with its content. A missing file is not an error. It never deletes the directory
// of the instance.
func (e *executor) remove(path string) error {
	if rel, err := filepath.Rel(path, e.dir); err == nil && filepath.IsLocal(rel) {
		return i18n.Errorf("%s is not deleted: the directory of the instance is in it", path)
	}

	if err := os.RemoveAll(path); err != nil {
		return i18n.Errorf("delete: %w", err)
	}

	return nil
}

// move renames a file or a folder. If the target is on another disk, it copies, then deletes.
func move(from, to string) error {
	if info, err := os.Stat(to); err == nil && info.IsDir() {
		return i18n.Errorf("the target %s is a folder; add a file name", to)
	}

	err := os.Rename(from, to)
	if err == nil || !isOtherDisk(err) {
		return err
	}

	return copyAndDelete(from, to)
}

func copyAndDelete(from, to string) error {
	if err := copyTree(from, to); err != nil {
		return errors.Join(err, os.RemoveAll(to))
	}
	return os.RemoveAll(from)
}
