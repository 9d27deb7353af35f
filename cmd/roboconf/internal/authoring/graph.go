package authoring

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/diagram"
	"github.com/roboconf/workbench/diagram/export"
	"github.com/roboconf/workbench/diagram/scene"
	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
)

type graphOptions struct {
	format, zoom        string
	types, ascii        bool
	services, instances bool
	// hasView means that a flag has chosen between services, instances and components.
	hasView bool
	width   int
}

// zooms are the levels of detail, from low to high.
var zooms = []string{"machines", "names", "details"}

// GraphCommand returns the command roboconf graph.
func GraphCommand(s cli.Streams) *cobra.Command {
	var o graphOptions
	cmd := &cobra.Command{
		Use:   "graph [--format svg|png|dot|mermaid|text] [DIR|FILE]",
		Short: "Draw a diagram of an application",
		Long: "Draws a diagram of the application. With --services, it has one box for each service and its " +
			"replicas, as in the workbench.\n\n" +
			"With --instances, each instance is drawn inside its parent, with arrows from the instances that import " +
			"variables to those that export them. With --types, or if there are no instances, the components are " +
			"drawn instead.\n\n" +
			"A Compose file, or a project that roboconf init has set up, is drawn as services in the formats text, " +
			"svg and png. In all other cases, the default is instances.\n\n" +
			"FILE is a Compose file, or - for the standard input. Its services are drawn without creating an " +
			"application.",
		Example: "  roboconf graph --services\n" +
			"  roboconf graph --format svg > lamp.svg\n  roboconf graph --types\n" +
			"  roboconf graph compose.yaml",
		Args: cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.services && (o.types || cmd.Flags().Changed("zoom")) {
				return i18n.Errorf("--services cannot be used with --types or --zoom")
			}
			if o.instances && (o.services || o.types) {
				return i18n.Errorf("--instances cannot be used with --services or --types")
			}

			o.hasView = slices.ContainsFunc([]string{"services", "instances", "types", "zoom"}, cmd.Flags().Changed)
			return o.run(cmd.Context(), s, appdir.Of(args))
		},
	}

	cmd.Flags().StringVar(&o.format, "format", "text", "svg, png, dot, mermaid or text")
	cmd.Flags().StringVar(&o.zoom, "zoom", "names", "level of detail: machines, names or details")
	cmd.Flags().BoolVar(&o.types, "types", false, "draw components instead of instances")
	cmd.Flags().BoolVar(&o.services, "services", false, "draw services instead of instances")
	cmd.Flags().BoolVar(&o.instances, "instances", false, "draw each instance inside its machine")
	cmd.Flags().BoolVar(&o.ascii, "ascii", false, "use only ASCII characters in the text output")
	cmd.Flags().IntVar(&o.width, "width", 100, "maximum width in columns (svg, png, text)")
	cli.CompleteWords(cmd, "format", export.Formats()...)
	cli.CompleteWords(cmd, "zoom", zooms...)

	return cmd
}

// run loads the application in dir, and writes its diagram to the standard output in the chosen format. It draws the
// components if the application has no instances, and refuses to write a PNG image to a terminal.
func (o graphOptions) run(ctx context.Context, s cli.Streams, dir string) error {
	write, err := export.Find(o.format)
	if err != nil {
		return err
	}

	zoom := slices.Index(zooms, o.zoom)
	if zoom < 0 {
		return i18n.Errorf("unknown zoom %q: use one of %s", o.zoom, strings.Join(zooms, ", "))
	}

	if o.width < 1 {
		return i18n.Errorf("draw %s in %d columns: --width must be at least 1", dir, o.width)
	}
	if o.format == "png" && cli.IsTerminal(s.Out) {
		return i18n.Errorf("a PNG image cannot be shown in a terminal; redirect it to a file with > NAME.png")
	}

	app, err := loadApplication(ctx, s, dir)
	if err != nil {
		return err
	}

	// Scripts read the node names in DOT and Mermaid, so these formats keep their default.
	isForPeople := o.format != "dot" && o.format != "mermaid"
	if !o.hasView && isForPeople && isProject(dir) {
		o.services = true
	}

	if !o.types && len(app.Instances) == 0 {
		s.Notify("%s has no instances: drawing its components", dir)
		o.types = true
		o.services = false
	}

	title := cmp.Or(app.Descriptor.DisplayName, app.Descriptor.Name, dir)
	options := export.Options{
		Title:    title,
		Zoom:     diagram.Zoom(zoom),
		Width:    o.width,
		ASCII:    o.ascii,
		Overview: o.services,
	}
	key := scene.Key{App: app, Types: o.types}

	if o.services {
		return write(s.Out, key.Fold(i18n.Text.String).Graph, options)
	}

	return write(s.Out, key.Graph(), options)
}

// isProject reports whether a name stands for a Compose file, or for an application that roboconf init has generated.
// The instances of such an application say no more than its services.
func isProject(name string) bool {
	if isComposeInput(name) {
		return true
	}

	_, err := os.Stat(filepath.Join(workspace.ModelOf(name), config.InitRecord))
	return err == nil
}
