package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/checker/report"
	"github.com/roboconf/workbench/cmd/roboconf/internal/resolved"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/tui/theme"
)

type inspectOptions struct{ format string }

func inspectCommand(s streams) *cobra.Command {
	var o inspectOptions
	cmd := &cobra.Command{
		Use:   "inspect [--format text|json] [DIR|FILE]",
		Short: "Show the resolved model, including everything inherited",
		Long: "Shows each component with its effective installer, exports, imports, possible children and facets,\n" +
			"then each instance with the values that it would export. FILE is a Compose file (- for the standard input).",
		Example: "  roboconf inspect samples/lamp\n  roboconf inspect --format json samples/lamp",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, folderOf(args))
		},
	}
	formatFlag(cmd, &o.format, "text or json", "text", "json")
	return cmd
}

func (o inspectOptions) run(ctx context.Context, s streams, dir string) error {
	app, err := readableAny(ctx, s, dir)
	if err != nil {
		return err
	}
	if o.format == "json" {
		return writeJSON(s.out, resolved.Of(app), "  ")
	}
	return s.styles().writeModel(s.out, resolved.Of(app))
}

// readable loads an application as far as possible, and prints the number of severe problems to the standard error.
func readable(s streams, dir string) (*model.Application, error) {
	if err := isFolder(dir); err != nil {
		return nil, err
	}
	return understood(s, dir, os.DirFS(workspace.ProjectOf(dir)))
}

// readableAny loads a folder like readable, or converts a Compose file in memory; "-" is the standard input.
func readableAny(ctx context.Context, s streams, name string) (*model.Application, error) {
	if info, err := os.Stat(name); name != "-" && (err != nil || info.IsDir()) {
		return readable(s, name)
	}
	app, err := readCompose(ctx, s, compose.Source{Files: []string{name}}, "")
	if err != nil {
		return nil, err
	}
	files, err := app.FS()
	if err != nil {
		return nil, err
	}
	return understood(s, name, files)
}

func understood(s streams, dir string, files fs.FS) (*model.Application, error) {
	result, problems := check.Dir(files, load.Options{})
	if check.Blocked(problems) {
		s.say("%s: %s; see roboconf check. The output may be incomplete", dir, report.Count(problems, diag.English))
	}
	if !result.HasGraph {
		return nil, fmt.Errorf("read %s: it has no graph; see roboconf check", dir)
	}
	return result.App, nil
}

// writeModel prints the model as text.
func (s styles) writeModel(w io.Writer, v resolved.Model) error {
	var b strings.Builder
	for _, name := range sortedKeys(v.Components) {
		c := v.Components[name]
		b.WriteString(s.tree(s.paint(theme.Strong, name)+" ("+cmp.Or(c.Installer, "no installer")+")", slices.Concat(
			list("facets", c.Facets), list("children", c.Children), list("imports", importLines(c.Imports)), list("exports", exportLines(c.Exports)))))
	}
	if len(v.Instances) > 0 {
		b.WriteByte('\n')
	}
	for _, path := range sortedKeys(v.Instances) {
		i := v.Instances[path]
		b.WriteString(s.tree(s.paint(theme.Strong, path)+" ("+i.Component+")", list("exports", exportLines(i.Exports))))
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// list returns a line with a title and items; none without items.
func list(title string, items []string) []string {
	if len(items) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%-9s %s", title, strings.Join(items, ", "))}
}

func importLines(imports []resolved.Import) []string {
	var lines []string
	for _, i := range imports {
		line := i.Name
		if i.External {
			line = "external " + line
		}
		if i.Optional {
			line += " (optional)"
		}
		lines = append(lines, line)
	}
	return lines
}

func exportLines(exports map[string]*string) []string {
	var lines []string
	for _, name := range sortedKeys(exports) {
		line := name
		if value := exports[name]; value != nil {
			line += " = " + *value
		}
		lines = append(lines, line)
	}
	return lines
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
