// Package operate has the commands that act on an existing deployment.
package operate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

type statusOptions struct {
	format string
	wait   time.Duration
	usage  bool
	all    bool
	// instances and services force one of the two tables.
	instances, services bool

	// application is "" for the default deployment. serviceNames is empty for all its services.
	application  string
	serviceNames []string
}

// StatusCommand returns roboconf status. Its first argument is the application, see StatusBeginsWithApplication.
func StatusCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := statusOptions{}
	cmd := &cobra.Command{
		Use:   "status [DIR|NAME] [SERVICE...]",
		Short: "Show the state of each service",
		Long: "Shows whether the application is healthy, which release it runs, its address, and the state of each " +
			"service. Failures, rollbacks, updates in progress and alerts follow the table.\n" +
			"\n" +
			"With --instances, it lists every container or host and everything that runs on it. That table is also " +
			"the default when the output is not a terminal, so that scripts keep their columns. Use --services to " +
			"get the list of services there.\n" +
			"\n" +
			"Outside of a project, or with --all, it shows every application that this computer manages.\n" +
			"\n" +
			"The exit code is 0 if everything is running or nothing is deployed, 1 if something is not running or " +
			"an update is unfinished, and 2 if the status cannot be read. If you name services, only those count.",
		Example: "  roboconf status\n  roboconf status web --wait 1m\n  roboconf status -e prod --instances\n" +
			"  roboconf status --json",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: names.Complete(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.application = appdir.Named(args)
			o.serviceNames = args[min(1, len(args)):]
			if o.all && (o.application != "" || len(o.serviceNames) > 0) {
				return i18n.Errorf("--all shows every application, so it takes no application, service or environment")
			}

			return o.run(cmd.Context(), s, h)
		},
	}

	cli.FormatFlag(cmd, &o.format, "text or json (one object per deployment)", "text", "json")
	cli.DurationFlag(cmd, &o.wait, "wait", 0, "wait up to this long for everything to be running")
	cmd.Flags().BoolVar(&o.services, "services", false, "list services (the default in a terminal)")
	cmd.Flags().BoolVar(&o.instances, "instances", false, "list every instance with its path (the default in a pipe)")
	cmd.Flags().BoolVar(&o.usage, "usage", false, "also measure CPU, memory, requests and errors")
	cmd.Flags().BoolVar(&o.all, "all", false, "show the deployments of all projects")
	cmd.MarkFlagsMutuallyExclusive("services", "instances")

	return cmd
}

// StatusBeginsWithApplication returns the function that tells whether the first argument of roboconf status names an
// application instead of a service. Everything that named an application before status took services still does.
func StatusBeginsWithApplication(cmd *cobra.Command, h *reach.Host) func(args []string) bool {
	return func(args []string) bool {
		word := args[0]
		name, environmentName := deployment.SplitReference(word)
		if word == "" || environmentName != "" || appdir.IsApplication(appdir.ModelOf(word)) {
			return true
		}

		if cmd.Flags().Changed("site") {
			return false
		}

		scope, _ := h.CurrentScope() // the command reports damaged deployments
		hasName := func(f deployment.Record) bool { return f.Name == name || f.Domain == name }
		if scope.Project == nil || !scope.Project.HasModel || slices.ContainsFunc(scope.Own, hasName) {
			return true
		}

		files := servicesInFiles(scope.Project.Dir)
		if _, err := names.Services(files, args[:1]); err == nil && name != files.Name {
			return false
		}

		// Any other plain word is taken for a misspelled service, whose error lists the right names.
		return name == files.Name || strings.ContainsAny(word, `/\`) || slices.ContainsFunc(scope.Others, hasName) ||
			slices.Contains(environment.List(scope.Project.Dir), word)
	}
}

// statusReport is the status of one deployment, limited to the services that the user has named.
type statusReport struct {
	display.Overview
	complete bool // everything that the user has asked about is running
}

// statusJSON is the output of status --format json.
type statusJSON struct {
	api.Status
	Services []present.ServiceSummary `json:"services"`
}

// run prints the status of the chosen deployments. It returns cli.ErrProblems if one of them is not complete or cannot
// be read.
func (o statusOptions) run(ctx context.Context, s cli.Streams, h *reach.Host) error {
	o.services = o.format == "text" && !o.instances && (o.services || cli.TerminalOf(s.Out) != nil)
	width := cli.TerminalWidth(s.Out)

	reports, readErr := o.readReports(ctx, h, s.Report)
	if readErr != nil && len(reports) == 0 {
		return readErr
	}

	if len(reports) == 0 {
		o.explainNothingRuns(s)
	}

	if o.format == "text" {
		s = s.Cleaned()
	}

	complete := true
	for k, report := range reports {
		if k > 0 && o.services {
			fmt.Fprintln(s.Out)
		}

		if err := o.write(s, report.Overview, width); err != nil {
			return err
		}

		complete = complete && report.complete
	}

	if readErr != nil {
		s.Notify("skipped: %v", readErr)
	}

	if !complete || readErr != nil {
		return cli.ErrProblems
	}

	return nil
}

// explainNothingRuns says that there is no deployment to show, and how to start one.
func (o statusOptions) explainNothingRuns(s cli.Streams) {
	elsewhere := environment.ElsewhereHint(appdir.Current())
	project := appdir.CurrentProject()
	if o.all || project == nil || !project.HasModel {
		s.Notify("nothing is deployed on this host; start with roboconf up DIR%s", elsewhere)
		return
	}

	s.Notify("%s is not running. Start it with roboconf up -d%s", servicesInFiles(project.Dir).Name, elsewhere)
}

// servicesInFiles returns the name and the services of the application in a folder.
func servicesInFiles(dir string) api.Status {
	files := names.FromModel(load.Dir(os.DirFS(dir), load.Options{}, nil).App)
	files.Name = cmp.Or(files.Name, filepath.Base(dir))

	return files
}

// write prints one deployment in the chosen form. width is that of the terminal, or 0.
func (o statusOptions) write(s cli.Streams, overview display.Overview, width int) error {
	st := overview.Status
	if len(o.serviceNames) > 0 {
		st.Instances = instancesOf(st, overview.Services)
	}

	switch {
	case o.format == "json":
		return cli.WriteJSON(s.Out, statusJSON{st, overview.Summaries()}, "")
	case o.services:
		return display.Services(s, overview, width)
	case o.usage:
		return display.Usage(s, st)
	}

	return display.Status(s, st)
}

// instancesOf returns the instances that belong to some services, with their machines, in the order of the status.
func instancesOf(st api.Status, services []api.Service) []api.Instance {
	wanted := map[string]bool{}
	for _, service := range services {
		for _, replica := range service.Replicas {
			for _, i := range append([]api.Instance{replica.Host, replica.Instance}, replica.Parts...) {
				wanted[i.Path] = true
			}
		}
	}

	return slices.DeleteFunc(slices.Clone(st.Instances), func(i api.Instance) bool { return !wanted[i.Path] })
}

// pollTimeout is how long a manager may take to answer one request of --wait. It keeps the command from exceeding the
// time that the user has given.
const pollTimeout = 2 * time.Second

// readReports returns the status of the chosen deployments, and an error for the deployments that cannot be read. With
// --wait, it polls until everything is started or the time is up.
func (o statusOptions) readReports(
	ctx context.Context, h *reach.Host, progress func(i18n.Text),
) ([]statusReport, error) {
	end := time.Now().Add(o.wait)
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()

	for reported := false; ; {
		reports, complete, err := o.readOnce(ctx, h, time.Until(end))
		if _, misspelled := errors.AsType[unknownServiceError](err); complete || misspelled || !time.Now().Before(end) {
			return reports, err
		}

		if !reported && errors.Is(err, api.ErrUnresponsive) {
			progress(i18n.FromError(err))
			reported = true
		}

		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// readOnce reads each chosen deployment once. left is the time that remains of --wait.
func (o statusOptions) readOnce(
	ctx context.Context, h *reach.Host, left time.Duration,
) (reports []statusReport, complete bool, err error) {
	round, disconnect := context.WithCancel(ctx)
	defer disconnect()

	deployments, err := o.chooseDeployments(round, h)
	if o.wait > 0 && len(deployments) == 0 && err == nil {
		err = i18n.Errorf("wait for the application: %w; start it with roboconf up", api.ErrNoDeployment)
	}

	complete = len(deployments) > 0
	for _, d := range deployments {
		report, readErr := o.readReport(api.WithTimeout(ctx, o.requestTimeout(left)), d)
		complete = complete && report.complete
		err = errors.Join(err, readErr)
		if readErr != nil {
			continue
		}

		if o.usage && report.Status.Running && (report.complete || left < pollTimeout) {
			report.Usage, readErr = addUsage(ctx, d, report.Status.Instances)
			err = errors.Join(err, readErr)
		}

		reports = append(reports, report)
	}

	return reports, complete, err
}

// requestTimeout returns how long a manager may take to answer, when left remains of --wait.
func (o statusOptions) requestTimeout(left time.Duration) time.Duration {
	switch {
	case o.wait <= 0:
		return api.DefaultTimeout
	case left > pollTimeout && left < 2*pollTimeout: // the last request
		return left
	}

	return pollTimeout
}

// unknownServiceError is the error for a name that waiting does not make valid.
type unknownServiceError struct{ error }

// Words returns the message of the error.
func (e unknownServiceError) Words() i18n.Text { return i18n.FromError(e.error) }

// readReport reads the status of one deployment.
func (o statusOptions) readReport(ctx context.Context, d reach.Deployed) (report statusReport, err error) {
	st, err := d.Status(ctx)
	if err != nil {
		return report, err
	}

	if (d.Remote != nil || d.Manager != nil) && o.format == "text" {
		st.Source = d.Source // suggested commands need the user's folder
	}

	report.Status = st
	report.Services, err = names.Services(st, o.serviceNames)
	switch {
	case err != nil && len(st.Instances) == 0: // the first plan has not been applied yet
		return report, err
	case err != nil:
		return report, unknownServiceError{err}
	case len(o.serviceNames) == 0:
		report.complete = display.Complete(st)
	default:
		isDown := func(s present.ServiceSummary) bool { return !s.State.Ready() }
		report.complete = !slices.ContainsFunc(report.Summaries(), isDown)
	}

	if o.services {
		report.Origin = currentOrigin(ctx, d)
	}

	return report, nil
}

// currentOrigin returns the commit of the current release, or the zero value if it cannot be read.
func currentOrigin(ctx context.Context, d reach.Deployed) api.Origin {
	releases, _ := client.Get(ctx, d.Client, api.GetReleases, api.None{}) // the status is useful without it
	if k := slices.IndexFunc(releases, func(r api.Release) bool { return r.Current }); k >= 0 {
		return releases[k].Origin
	}

	return api.Origin{}
}

func (o statusOptions) chooseDeployments(ctx context.Context, h *reach.Host) ([]reach.Deployed, error) {
	if o.all {
		return h.AllDeployed(ctx)
	}

	if len(o.serviceNames) == 0 {
		return h.ChooseAll(ctx, o.application)
	}

	d, err := h.Choose(ctx, o.application)
	if err != nil {
		return nil, err
	}

	return []reach.Deployed{d}, nil
}

// addUsage fetches the resource usage of a deployment, stores it in instances, and returns it.
func addUsage(ctx context.Context, d reach.Deployed, instances []api.Instance) (api.Usage, error) {
	usage, err := d.Usage(ctx)
	for k := range instances {
		instances[k].Usage = usage[instances[k].Path]
	}

	return usage, err
}
