package authoring

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/catalogue"
	"github.com/roboconf/workbench/catalogue/packagetest"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/runtime/platform/container"
	"github.com/roboconf/workbench/tui/theme"
)

type testPackagesOptions struct{ all, noContainers, keep bool }

// testPackagesCommand returns the command "packages test", which checks, simulates and runs packages in temporary
// applications.
func testPackagesCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o testPackagesOptions
	cmd := &cobra.Command{
		Use:   "test PACKAGE... | --all",
		Short: "Test packages as their consumers use them",
		Long: "Adds each package to a temporary application, then checks and simulates that. In containers, the job in the\n" +
			"folder tests/ of the package then writes data, and reads them after a restart, an upgrade and the loss of the\n" +
			"machine. Another consumer must not read them, no password may be visible, no process may be left, and each\n" +
			"script must be able to run twice.\n" +
			"Everything but the images is removed at the end, also after Ctrl-C.\n" +
			"\n" +
			"PACKAGE is the name of a package of the program, a folder such as ./search, or a git tag.\n" +
			"Exit code: 0 all passed, 1 a step failed, 2 a test could not run, also for lack of a container engine.",
		Example:           "  roboconf packages test ./search\n  roboconf packages test --all --no-containers",
		ValidArgsFunction: completePackages(s),
		RunE:              func(cmd *cobra.Command, args []string) error { return o.run(cmd.Context(), s, h, args) },
	}

	cmd.Flags().BoolVar(&o.all, "all", false, "test all packages of the program")
	cmd.Flags().BoolVar(&o.noContainers, "no-containers", false, "only check and simulate")
	cmd.Flags().BoolVar(&o.keep, "keep", false,
		"stop a test at its first failure, and keep its application and its machines")

	return cmd
}

// fetchPackages returns the packages to test.
func (o testPackagesOptions) fetchPackages(ctx context.Context, args []string) (list []*catalogue.Package, err error) {
	if o.all == (len(args) > 0) {
		return nil, i18n.Errorf("either name packages, such as postgresql or ./search, or use --all")
	}
	if o.all {
		return catalogue.Builtin(), nil
	}

	refs, err := parseRefs(args, ".")
	if err != nil {
		return nil, err
	}

	for _, ref := range refs {
		p, err := catalogue.Fetch(ctx, ref, ".")
		if err != nil {
			return nil, err
		}
		list = append(list, p)
	}

	return list, nil
}

// run fetches and tests the packages, and prints each step and a summary. It returns cli.ErrProblems if a step fails.
// Without a container engine, it only checks and simulates, and then returns an error unless --no-containers is set.
func (o testPackagesOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, args []string) error {
	list, err := o.fetchPackages(ctx, args)
	if err != nil {
		return err
	}

	options := packagetest.Options{Keep: o.keep, Report: func(r packagetest.Result) { printStep(s, r) }}
	var engineErr error
	if !o.noContainers {
		if _, engineErr = container.Platform().FindEngine(ctx, platform.Deployment{}); engineErr == nil {
			options.Connect = func(ctx context.Context, dir string) (packagetest.Deployment, error) {
				return connectTestDeployment(ctx, h, dir)
			}
		}
	}

	var failed []string
	start := time.Now()
	for _, p := range list {
		fmt.Fprintln(s.Out, s.Styles().Paint(theme.Strong, p.Name+" "+p.Version.String()))
		summary, err := packagetest.Run(ctx, p, options)
		reportKept(s, summary)
		if err != nil {
			return err
		}

		if len(summary.Failed) > 0 {
			failed = append(failed, p.Name+" ("+strings.Join(summary.Failed, ", ")+")")
		}
	}

	text := s.Text("%d of %d passed in %s",
		len(list)-len(failed), len(list), time.Since(start).Round(100*time.Millisecond))
	if options.Connect == nil {
		text += s.Text(", by check and simulation only")
	}

	if len(failed) > 0 {
		s.Print("%s; failed: %s", text, strings.Join(failed, ", "))
		return cli.ErrProblems
	}

	fmt.Fprintln(s.Out, text)

	if engineErr != nil {
		return i18n.Errorf("no recipe was run, because that needs containers (--no-containers leaves it out): %w",
			engineErr)
	}

	return nil
}

// reportKept tells the user where a test application was kept, and how to remove its machines.
func reportKept(s cli.Streams, summary packagetest.Summary) {
	if summary.Kept == "" {
		return
	}

	s.Notify("the application is kept in %s", summary.Kept)

	if selector := appdir.SelectorOf(summary.Kept, ""); summary.Deployed {
		s.Notify("see %s; to remove its machines: %s --volumes", selector.Command("status"), selector.Removal())
	}
}

func printStep(s cli.Streams, r packagetest.Result) {
	role := map[packagetest.Outcome]theme.Role{
		packagetest.OK: theme.Good, packagetest.Failed: theme.Severe, packagetest.Skipped: theme.Muted,
	}[r.Outcome]
	took := fmt.Sprintf("%.1fs", r.Duration.Seconds())
	if r.Outcome == packagetest.Skipped {
		took = ""
	}

	outcome := s.Styles().Paint(role, fmt.Sprintf("%-7s", r.Outcome))
	row := fmt.Sprintf("  %s %-8s %6s  %s", outcome, r.Step, took, r.Text)
	fmt.Fprintln(s.Cleaned().Out, strings.TrimRight(row, " "))

	for _, line := range r.Lines {
		fmt.Fprintln(s.Cleaned().Out, "    | "+line)
	}
}

// connectTestDeployment connects to the deployment of a temporary application. The connection is closed when ctx is
// done.
func connectTestDeployment(ctx context.Context, h *reach.Host, dir string) (d packagetest.Deployment, err error) {
	g, err := h.LocalGateway(dir)
	if err != nil {
		return d, err
	}

	g.Folder = true
	c, disconnect := g.Connect()
	context.AfterFunc(ctx, func() { _ = disconnect() }) // the gateway has no manager of its own
	return packagetest.Deployment{
		Client: c,
		Folder: func() (string, error) {
			f, err := g.Options.Host().Find(dir)
			return f.Dir, err
		},
	}, nil
}
