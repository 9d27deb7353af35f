package authoring

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/projects"
	"github.com/roboconf/workbench/cmd/roboconf/internal/resolved"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/tui/theme"
)

type inspectOptions struct{ format string }

// InspectCommand returns the command roboconf inspect.
func InspectCommand(s cli.Streams) *cobra.Command {
	var o inspectOptions
	cmd := &cobra.Command{
		Use:   "inspect [--json] [DIR|FILE]",
		Short: "Show the complete model, including what is inherited",
		Long: "Shows the model after inheritance is applied. For each component, it lists the installer, exports, " +
			"imports, allowed children and facets. For each instance, it lists the values that the instance would " +
			"export.\n\n" +
			"FILE is a Compose file, or - for the standard input.",
		Example: "  roboconf inspect\n  roboconf inspect --json",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, appdir.Of(args))
		},
	}

	cli.FormatFlag(cmd, &o.format, "text or json", "text", "json")
	return cmd
}

func (o inspectOptions) run(ctx context.Context, s cli.Streams, dir string) error {
	app, err := loadApplication(ctx, s, dir)
	if err != nil {
		return err
	}

	if o.format == "json" {
		return cli.WriteJSON(s.Out, resolved.Of(app), "  ")
	}

	return writeModel(s, resolved.Of(app))
}

// loadApplication loads an application folder, or converts a Compose file in memory. The name "-" stands for the
// standard input.
func loadApplication(ctx context.Context, s cli.Streams, name string) (*model.Application, error) {
	if !isComposeInput(name) {
		return appfiles.Read(s, name)
	}

	app, err := projects.ReadCompose(ctx, s, compose.Source{Files: []string{name}}, "")
	if err != nil {
		return nil, err
	}

	files, err := app.FS()
	if err != nil {
		return nil, err
	}

	return appfiles.ReadFS(s, name, files)
}

// isComposeInput reports whether an argument names a file or the standard input, instead of the folder of an application.
func isComposeInput(name string) bool {
	info, err := os.Stat(name)
	return name == "-" || (err == nil && !info.IsDir())
}

// writeModel prints the model as text.
func writeModel(s cli.Streams, v resolved.Model) error {
	var b strings.Builder
	for _, name := range sortedKeys(v.Components) {
		c := v.Components[name]
		installer := cmp.Or(c.Installer, s.Text("no installer"))
		lines := slices.Concat(
			titledLine("facets", c.Facets),
			titledLine("children", c.Children),
			titledLine("imports", importLines(c.Imports)),
			titledLine("exports", exportLines(c.Exports)),
		)
		b.WriteString(s.Styles().Tree(s.Styles().Paint(theme.Strong, name)+" ("+installer+")", lines))
	}

	if len(v.Instances) > 0 {
		b.WriteByte('\n')
	}

	for _, path := range sortedKeys(v.Instances) {
		i := v.Instances[path]
		b.WriteString(s.Styles().Tree(s.Styles().Paint(theme.Strong, path)+" ("+i.Component+")",
			titledLine("exports", exportLines(i.Exports))))
	}

	_, err := io.WriteString(s.Out, b.String())
	return err
}

// titledLine returns one line with a title and its items, or nil if there are no items.
func titledLine(title string, items []string) []string {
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
