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
		Long: "Creates the folder NAME with a complete application: one server on one machine, a copy of a sample, or a\n" +
			"converted Compose file, as roboconf init converts it. What could not be converted is listed, here and in the\n" +
			"README of the application. The application is named after the folder.\n" +
			"In the folder of a project, it does what roboconf init does. If that has a Procfile, but no Compose\n" +
			"file and no Dockerfile, it adds an empty model beside your files, for roboconf add app.",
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

	cmd.Flags().StringVar(&o.from, "from", scaffold.DefaultSample, "the sample to copy")
	cmd.Flags().StringArrayVar(&o.compose, "from-compose",
		nil, "Compose file to convert, or - for the standard input; several files are merged in order")
	cmd.Flags().BoolVar(&o.empty, "empty", false, "create no software, for roboconf add; the folder may exist")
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
	s.Notify("created %s; open it with: roboconf %s", dir, shellword.File(dir))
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

	s.Notify("created an empty application in %s; add to it, as with: %s", dir, next)
	return nil
}
