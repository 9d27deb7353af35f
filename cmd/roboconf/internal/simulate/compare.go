package simulate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/simulator/compare"
	"github.com/roboconf/workbench/simulator/compare/designs"
	"github.com/roboconf/workbench/tui/theme"
)

type compareOptions struct {
	designs.Options
	capacity    capacityOptions
	dir, format string
}

var comparisonRoles = map[compare.Style]theme.Role{
	compare.Heading: theme.Strong, compare.Faint: theme.Muted, compare.Good: theme.Good, compare.Bad: theme.Warning,
}

// CompareCommand returns roboconf compare.
func CompareCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := compareOptions{}
	o.Options = designs.Options{MaxInstances: maxAnalyzedInstances, ReadLimits: appfiles.ReadLimits, Prices: h.PricesIn}

	cmd := &cobra.Command{
		Use:   "compare [-e ENVIRONMENT] [--rate N] [--json] [A [B]]",
		Short: "Compare two designs: weak points, capacity and price",
		Long: "Sets two designs side by side: what users notice when a process or a machine is lost, which data is " +
			"at risk, the highest rate of requests, the number of machines and the monthly price. Everything is " +
			"simulated, and neither your files nor your repository are changed.\n\n" +
			"A and B are folders or git revisions. REVISION:FOLDER names a model in another folder of the " +
			"repository. B is by default the working files, and A the last commit.\n\n" +
			"Exit code: 0 if the designs were compared, whatever the result; 2 on any error.",
		Example: "  roboconf compare\n  roboconf compare HEAD~1 --rate 500\n  roboconf compare ../other\n" +
			"  roboconf compare main cluster -e prod --json",
		Args: cli.MaximumNArgs(2),
		ValidArgsFunction: func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
			return nil, cobra.ShellCompDirectiveFilterDirs
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			var err error
			if o.Capacity, err = o.capacity.parse(); err != nil {
				return err
			}

			if slices.Contains(args, "") {
				return i18n.Errorf("the name of a design is empty; name a folder or a git revision")
			}

			return o.run(cmd.Context(), s, args)
		},
	}

	f := cmd.Flags()
	f.StringVar(&o.dir, "site", "", appdir.FolderUsage)
	f.StringVar(&o.Environment, "to", "", "compare the designs as they would run in this environment")
	f.StringVar(&o.capacity.rate, "rate", "", "also say whether each design serves this many requests a second")
	f.Float64Var(&o.capacity.cores, "cores", 0, "number of cores of a host or a machine whose size is not in the files")
	f.Uint64Var(&o.Seed, "seed", 1, "seed of the random numbers")
	cli.FormatFlag(cmd, &o.format, "text or json", "text", "json")
	appdir.CompleteEnvironments(cmd, "to")

	return cmd
}

// run compares the named designs, and prints the result.
func (o compareOptions) run(ctx context.Context, s cli.Streams, args []string) error {
	project := designs.Project{Dir: cmp.Or(o.dir, appdir.Current())}
	if err := appdir.CheckFolder(project.Dir); err != nil {
		return err
	}

	names := []string{designs.LastCommit, ""}
	copy(names, args)

	c, err := project.Compare(ctx, names[0], names[1], o.Options)
	if err != nil {
		return err
	}

	for _, name := range names {
		if dir, isFolder := project.FolderOf(name); isFolder {
			defer warnIfOutdated(ctx, s, dir) // after the verdict, where it stays in view
		}
	}

	if o.format == "json" {
		return cli.WriteJSON(s.Out, c, "")
	}

	return printComparison(s, c)
}

// printComparison prints the table, and the verdict last, where it stays in view.
func printComparison(s cli.Streams, c *compare.Comparison) error {
	const maxWidth = 120

	l := compare.Layout{
		Width:     min(cmp.Or(cli.TerminalWidth(s.Out), pageWidth), maxWidth),
		Translate: func(text i18n.Text) string { return s.Clean(s.Text(text)) },
		Wrap:      cell.Wrap,
		Measure:   cell.Width,
	}

	styles := s.Styles()
	for _, line := range compare.Sections(l.Names(c), l.Table(c), l.Notes(c), l.Verdict(c)) {
		if _, err := fmt.Fprintln(s.Out, styles.Paint(comparisonRoles[line.Style], line.Text)); err != nil {
			return err
		}
	}

	return nil
}
