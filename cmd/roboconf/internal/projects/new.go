package projects

import (
	"errors"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/editor/compose"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/samples"
)

type newOptions struct {
	from    string
	compose []string
	empty   bool
}

// NewCommand returns roboconf new.
func NewCommand(s cli.Streams) *cobra.Command {
	var o newOptions
	cmd := &cobra.Command{
		Use:   "new NAME [--empty | --from SAMPLE | --from-compose FILE]",
		Short: "Create an application",
		Long: "Creates a new application in the folder NAME, and names it after that folder. By default it contains " +
			"a small web server. Use --from to copy another sample, --empty to start with no services, or " +
			"--from-compose to convert a Compose file once. Anything that could not be converted is listed here and " +
			"in the README.\n\n" +
			"For an existing project, use roboconf init. If NAME is such a project, new does the same as init; with " +
			"only a Procfile, it creates an empty model for roboconf add app.",
		Example: "  roboconf new shop\n  roboconf new .\n  roboconf new shop --from lamp\n  roboconf new shop --from-compose compose.yaml",
		Args:    cli.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.meansInit(cmd, args[0]) {
				return initOptions{InitOptions: scaffold.InitOptions{From: o.compose}}.run(cmd.Context(), s, args[0])
			}
			if len(o.compose) > 0 {
				return o.createFromCompose(cmd.Context(), s, args[0])
			}
			if o.empty || (!cmd.Flags().Changed("from") && appdir.HasProcfile(args[0])) {
				return createEmpty(s, args[0])
			}

			return o.createFromSample(s, args[0])
		},
	}

	cmd.Flags().StringVar(&o.from, "from", scaffold.DefaultSample, "sample to copy")
	cmd.Flags().StringArrayVar(&o.compose, "from-compose",
		nil, "Compose file to convert, or - for standard input (repeat to merge several)")
	cmd.Flags().BoolVar(&o.empty, "empty", false, "start with no services; the folder may already exist")
	cmd.MarkFlagsMutuallyExclusive("from", "from-compose", "empty")

	var names []string
	for _, sample := range samples.All() {
		names = append(names, sample.Name+"\t"+s.Text(sample.Title))
	}

	cli.CompleteWords(cmd, "from", names...)
	return cmd
}

// meansInit reports whether the folder is a project whose own files should be converted, as roboconf init does.
func (o newOptions) meansInit(cmd *cobra.Command, dir string) bool {
	if o.empty || cmd.Flags().Changed("from") ||
		appdir.IsRegular(filepath.Join(dir, "descriptor", "application.properties")) {
		return false
	}

	if len(o.compose) == 0 {
		return compose.Find(dir) != "" || (scaffold.Find(dir) != "" && !appdir.HasProcfile(dir))
	}

	root, err := filepath.Abs(dir)
	file, fileErr := filepath.Abs(o.compose[0])
	inside, relErr := filepath.Rel(root, file)

	return errors.Join(err, fileErr, relErr) == nil && appdir.IsRegular(file) && filepath.IsLocal(inside)
}

func (o newOptions) createFromSample(s cli.Streams, dir string) error {
	if err := TranslateCreated(s, dir, scaffold.CreateFromSample(dir, o.from)); err != nil {
		return err
	}
	s.Notify("Created %s. Open it with: roboconf %s", dir, shellword.File(dir))
	return nil
}

func createEmpty(s cli.Streams, dir string) error {
	if err := TranslateCreated(s, dir, scaffold.CreateEmpty(dir)); err != nil {
		return err
	}

	next := "roboconf add postgresql"
	if appdir.HasProcfile(dir) || scaffold.Find(dir) != "" {
		next = "roboconf add app"
	}

	if filepath.Clean(dir) != "." {
		next = "cd " + shellword.File(dir) + " && " + next
	}

	s.Notify("Created an empty application in %s. Add a service, for example with: %s", dir, next)
	return nil
}
