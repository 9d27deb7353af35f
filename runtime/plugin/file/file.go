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
const instructions = "instructions.properties"

// Plugin is the installer "file". It has no state between calls, except downloaded files in the directory of the
// instance.
type Plugin struct{ o Options }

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
	entries, found, err := settings.Read(filepath.Join(c.Dir, instructions))
	if err != nil {
		return plugin.ResultOf(err)
	}

	if !found {
		c.Warning("the recipe has no " + instructions)
		return plugin.Result{}
	}

	list, err := read(entries, c.Op.String())
	if err != nil {
		return plugin.ResultOf(err)
	}

	env, err := environ.Of(c, "")
	if err != nil {
		return plugin.ResultOf(err)
	}

	began := time.Now()
	hand := executor{dir: c.Dir, env: env, download: p.o.Download}
	for _, i := range list {
		if ctx.Err() != nil {
			return plugin.Fail(plugin.WhyOver(ctx, began))
		}

		text, err := hand.do(ctx, i)
		if ctx.Err() != nil && err != nil {
			return plugin.Fail(plugin.WhyOver(ctx, began))
		}
		if err != nil {
			return plugin.Fail(i18n.Textf("%s, line %d: %s: %v", instructions, i.line, i.key, err))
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
func (h *executor) do(ctx context.Context, i instruction) (text string, err error) {
	from, err := h.expand(i.from)
	if err != nil {
		return "", err
	}

	to, err := h.expand(i.to)
	if err != nil {
		return "", err
	}

	switch i.verb {
	case "download":
		if to == "" {
			to = downloaded
		}
		return "download " + from + " -> " + to, h.fetch(ctx, from, h.path(to))
	case "move":
		return "move " + from + " -> " + to, move(h.path(from), h.path(to))
	case "copy":
		return "copy " + from + " -> " + to, copyFile(h.path(from), h.path(to))
	}

	return "delete " + from, h.remove(h.path(from))
}

// expandVariables replaces ${NAME} by the value of an environment variable (PL-60). An unknown variable is an error,
// because ${dir}/x must never become /x.
func (h *executor) expand(text string) (string, error) {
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

		value, told := h.env.Lookup(name)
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
	downloaded = "roboconf_tmp_file"
	older      = "roboconf-tmp-file"
)

// resolvePath returns the path of a file that an instruction names. Relative paths start in the directory of the
// instance. The default target of a download can also be named with the directory for temporary files, where older
// recipes expect it.
func (h *executor) path(name string) string {
	clean := filepath.Clean(filepath.FromSlash(name))
	for _, known := range [...]string{downloaded, older} {
		if clean == known || clean == filepath.Join(os.TempDir(), known) {
			return filepath.Join(h.dir, "."+downloaded)
		}
	}

	if filepath.IsAbs(clean) {
		return clean
	}

	return filepath.Join(h.dir, clean)
}

// remove deletes a file, or a folder with its content. A missing file is not an error. It never deletes the directory
// of the instance.
func (h *executor) remove(path string) error {
	if rel, err := filepath.Rel(path, h.dir); err == nil && filepath.IsLocal(rel) {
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
