package control

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/catalogue/edit"
	"github.com/roboconf/workbench/catalogue/scaffold"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/up"
	"github.com/roboconf/workbench/internal/config/targetkeys"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/tui/theme"
)

// ScaleCommand returns roboconf scale.
func ScaleCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := options{timeout: defaultTimeout}
	force := false
	cmd := &cobra.Command{
		Use:   "scale [SERVICE=N...]",
		Short: "Change the number of replicas of a service",
		Long: "Writes the number of replicas into the model, and then applies your files as roboconf up -d or " +
			"roboconf deploy does, including any other change that you have made. If that is declined or fails, the " +
			"model is left as it was. Without arguments, it lists the current numbers.\n" +
			"\n" +
			"The number is the same locally and in every environment. The others get it when you next deploy " +
			"to them.\n" +
			"\n" +
			"A web service that publishes a port is put behind a load balancer, except in a cluster with a domain. " +
			"A database or a job cannot have a second replica. If a service writes to a volume, a terminal asks " +
			"first, and a script needs --force. SERVICE=0 stops the service, like roboconf stop, and does not " +
			"change the model.",
		Example:           "  roboconf scale web=3\n  roboconf scale web=2 worker=4 -e prod\n  roboconf scale",
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: names.Complete(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, environmentName := deployment.SplitReference(reach.SiteFlag(cmd).Value.String())
			sc := scaler{
				options:     o,
				cmd:         cmd,
				streams:     s,
				host:        h,
				dir:         cmp.Or(dir, appdir.Current()),
				environment: environmentName,
				force:       force,
			}

			return sc.run(cmd.Context(), args)
		},
	}

	o.addFlags(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "scale a service even if its data could be split or left behind")

	return cmd
}

// scaler is one run of roboconf scale.
type scaler struct {
	options
	cmd     *cobra.Command
	streams cli.Streams
	host    *reach.Host

	dir, environment string
	force            bool
	isForUp          bool // the command is roboconf up --scale, which has no --force
}

func (sc scaler) run(ctx context.Context, args []string) error {
	if err := appdir.CheckFolder(sc.dir); err != nil {
		return err
	}

	if sc.environment != "" {
		if _, err := environment.Open(sc.dir, sc.environment); err != nil {
			return err
		}
	}

	before, err := sc.readStatus(ctx)
	if err != nil {
		return err
	}

	if isListing := len(args) == 0 || args[0] == "show"; !isListing && len(before.Instances) > 0 {
		if err := sc.refreshModel(ctx); err != nil {
			return err
		}
	}

	draft, err := edit.Open(sc.dir)
	if err != nil {
		return err
	}

	draft.BehindProxy = sc.hasClusterProxy()

	files := names.FromModel(draft.Model().App)
	counts, err := parseCounts(files, args)
	if err != nil {
		return err
	}

	if len(counts) == 0 {
		return sc.list(files, before)
	}

	change, err := editCounts(ctx, draft, counts)
	if err != nil {
		return err
	}

	change.Translate(sc.streams.Language())
	if sc.dryRun {
		return sc.preview(counts, change)
	}

	if err := sc.checkDeployed(files.Name, before); err != nil {
		return err
	}

	return sc.scale(ctx, counts, change, before)
}

// hasClusterProxy reports whether the environment is in a cluster, and has a domain.
func (sc scaler) hasClusterProxy() bool {
	if sc.environment == "" {
		return false
	}

	e, err := environment.Open(sc.dir, sc.environment)
	return err == nil && target.InCluster(e.Target) && target.ServerSettings(e.Target)[targetkeys.Domain] != ""
}

// refreshModel brings the changes of a Compose file or a Procfile into the model. It must come before the edit, because
// a changed number in those files would otherwise override the one that the user asks for.
func (sc scaler) refreshModel(ctx context.Context) error {
	o := scaffold.RefreshOptions{Environment: sc.environment, DryRun: sc.dryRun}
	refreshed, err := scaffold.Refresh(ctx, sc.dir, o)
	if err != nil {
		return err
	}

	if len(refreshed.Changed) > 0 && sc.dryRun { // otherwise the plan says so
		sc.streams.Notify("The changes in %s would be applied too.", api.Few(refreshed.Changed))
	}

	sc.warn(refreshed.Warnings)
	return nil
}

// readStatus returns the status of the deployment, or the zero value if the application is not deployed there.
func (sc scaler) readStatus(ctx context.Context) (api.Status, error) {
	d, found, err := sc.host.MaybeDeployed(ctx, deployment.In(sc.dir, sc.environment))
	if err != nil || !found || d.Environment != sc.environment {
		return api.Status{}, err
	}

	st, err := d.Status(ctx)
	if errors.Is(err, api.ErrNoDeployment) {
		return api.Status{}, nil
	}

	return st, err
}

// checkDeployed returns an error unless the application is deployed. Scaling must not create a whole deployment, with
// servers that cost money, because the user has forgotten or mistyped the environment.
func (sc scaler) checkDeployed(application string, st api.Status) error {
	if len(st.Instances) > 0 {
		return nil
	}

	if running := sc.host.DeploymentsOf(sc.dir); sc.environment == "" && len(running) == 1 {
		if name := running[0].Environment; name != "" {
			return environmentNotNamed(application, name)
		}
	}

	return api.ErrNoDeployment.Errorf("%s is not running %s. Start it with %s",
		application, placeWords(sc.environment), appdir.SelectorOf(sc.dir, sc.environment).Apply())
}

// editCounts returns the change of the model for the counts, and records in them the load balancers that it puts in
// front of services. A count of 0 changes nothing.
func editCounts(ctx context.Context, draft *edit.Draft, counts []count) (*edit.Change, error) {
	for k, c := range counts {
		if c.To == 0 || c.To == c.From {
			continue
		}

		wasBalanced := len(draft.Services().BalancersOf(c.Service)) > 0
		if err := draft.SetCount(ctx, c.Service, c.To); err != nil {
			return nil, err
		}

		if balancers := draft.Services().BalancersOf(c.Service); len(balancers) > 0 && !wasBalanced {
			counts[k].newBalancer = balancers[0]
		}
	}

	return draft.Finish()
}

// isCausedBy reports whether the counts explain what a plan does to a service.
func isCausedBy(counts []count, change api.ServiceChange) bool {
	return slices.ContainsFunc(counts, func(c count) bool {
		if c.Service != change.Name {
			return c.newBalancer == change.Name
		}

		return change.Action != api.ServiceUpdate || c.newBalancer != "" // it then gives up its port
	})
}

// scale reaches the counts. It only deploys if a number of replicas changes, and otherwise starts and stops services.
func (sc scaler) scale(ctx context.Context, counts []count, change *edit.Change, before api.Status) error {
	var toStart, toStop []string
	mustDeploy := len(change.Files) > 0
	for _, c := range counts {
		if c.To == 0 {
			toStop = append(toStop, c.Service)
			continue
		}

		deployed, _ := names.Service(before, c.Service) // a new service has no replicas
		mustDeploy = mustDeploy || len(deployed.Replicas) != c.To
		toStart = append(toStart, c.Service)
	}

	var err error
	if mustDeploy {
		err = sc.deploy(ctx, counts, change, before, func() error { return sc.applyFiles(ctx, counts) })
	} else {
		err = sc.act(start, toStart)
	}

	if err != nil {
		return err
	}

	return sc.act(stop, toStop)
}

// act starts or stops the named services, if there are any.
func (sc scaler) act(a action, services []string) error {
	if len(services) == 0 {
		return nil
	}

	d, err := choose(sc.cmd, sc.host)
	if err != nil {
		return err
	}

	return sc.options.run(sc.cmd, sc.streams, d, a, services)
}

// applyFiles applies the files as roboconf up -d or roboconf deploy does.
func (sc scaler) applyFiles(ctx context.Context, counts []count) error {
	request := up.Request{Dir: sc.dir, Environment: sc.environment, Yes: sc.yes, Format: sc.format}
	request.Confirm = sc.cmd.Flag("confirm").Value.String()
	request.Intended = func(change api.ServiceChange) bool { return isCausedBy(counts, change) }

	return up.Apply(ctx, sc.streams, sc.host, request)
}

// deploy writes the change and calls apply. It undoes the change unless the deployment has taken it.
func (sc scaler) deploy(
	ctx context.Context, counts []count, change *edit.Change, before api.Status, apply func() error,
) error {
	sc.announce(counts, change)
	if err := sc.confirmCautions(ctx, change.Cautions); err != nil {
		return err
	}

	if err := change.Write(ctx); err != nil {
		return err
	}

	err := apply()
	if err == nil || len(change.Files) == 0 {
		return err
	}

	ctx = context.WithoutCancel(ctx)
	if now, readErr := sc.readStatus(ctx); readErr == nil && hasTakenRelease(before, now) {
		sc.streams.Notify("The model keeps the new number of replicas, because it has been deployed.")
		return err
	}

	if undoErr := change.Reversed().Write(ctx); undoErr != nil {
		sc.streams.Notify("The model still has the new number of replicas: %v", undoErr)
	} else {
		sc.streams.Notify("The model has its previous number of replicas again.")
	}

	return err
}

// hasTakenRelease reports whether a deployment has begun a new release, and has not rolled it back.
func hasTakenRelease(before, now api.Status) bool {
	return now.Release.Number > before.Release.Number && now.Rollback == nil
}

// announce says which numbers change, and that they hold for every environment.
func (sc scaler) announce(counts []count, change *edit.Change) {
	s := sc.streams
	for _, c := range counts {
		switch c.To {
		case 0:
			s.Notify("%s will be stopped. The model keeps its number of replicas.", c.Service)
		case c.From:
			s.Notify(i18n.Plural(c.To, "The model already has %d replica of %s.",
				"The model already has %d replicas of %s.", c.Service))
		default:
			s.Notify(i18n.Plural(c.To, "Scaling %[2]s from %[3]d to %[1]d replica.",
				"Scaling %[2]s from %[3]d to %[1]d replicas.", c.Service, c.From))
		}

		if c.newBalancer != "" {
			s.Notify("%s goes behind the load balancer %s, which takes over its published port.",
				c.Service, c.newBalancer)
		}
	}

	for _, note := range change.Notes {
		s.Notify("%s", note)
	}

	others := slices.DeleteFunc(environment.List(sc.dir), func(name string) bool {
		e, _ := environment.Open(sc.dir, name) // A broken one counts.
		return name == sc.environment || e.Move.DeployedAs != ""
	})

	switch {
	case len(change.Files) == 0:
		// The other environments are not concerned.
	case len(others) > 0:
		s.Notify("All environments share this number. It reaches %s with the next deploy.", api.Few(others))
	case sc.environment != "":
		s.Notify("The number is in the model, so it also applies to roboconf up.")
	case sc.isForUp: // with Docker Compose, the flag only applies once
		s.Notify("The number is saved in the model, so it stays until you change it.")
	}
}

// confirmCautions asks the user if the change puts data at risk. --yes is not enough for that.
func (sc scaler) confirmCautions(ctx context.Context, cautions []i18n.Text) error {
	if len(cautions) > 0 && !sc.force && !cli.CanAsk(sc.streams) {
		if sc.isForUp {
			return i18n.Errorf("%s. Nothing was changed. To scale anyway, start the application without --scale, "+
				"and then use roboconf scale --force", i18n.Join("; ", cautions...))
		}

		return i18n.Errorf("%s. Nothing was changed. To scale anyway, add --force", i18n.Join("; ", cautions...))
	}

	sc.warn(cautions)
	if len(cautions) == 0 || sc.force {
		return nil
	}

	return cli.Confirm(ctx, sc.streams, "Scale anyway?")
}

func (sc scaler) warn(cautions []i18n.Text) {
	for _, caution := range cautions {
		sc.streams.Notify("warning: %s", caution)
	}
}

// preview shows the change without writing it, because roboconf up --watch would apply even a temporary edit.
func (sc scaler) preview(counts []count, change *edit.Change) error {
	if sc.format == "json" {
		return cli.WriteJSON(sc.streams.Out, struct {
			DryRun   bool        `json:"dryRun"`
			Services []count     `json:"services"`
			Warnings []i18n.Text `json:"warnings,omitempty"`
			Diff     string      `json:"diff"`
		}{true, counts, change.Cautions, change.Diff()}, "")
	}

	sc.announce(counts, change)
	sc.warn(change.Cautions)
	if _, err := io.WriteString(sc.streams.Cleaned().Out, change.Diff()); err != nil {
		return err
	}

	sc.streams.Notify("This was a dry run. Nothing was changed.")
	return nil
}

// listedCount is a row of the list that roboconf scale prints without arguments.
type listedCount struct {
	Service  string `json:"service"`
	Replicas int    `json:"replicas"`
	// Deployed is missing if the service is not deployed.
	Deployed *present.ServiceSummary `json:"deployed,omitempty"`
}

// list prints the number of replicas that each service has in the files, and how many of them are ready.
func (sc scaler) list(files, deployed api.Status) error {
	list := []listedCount{}
	var rows [][]string
	for _, service := range files.Services() {
		if service.Replicas[0].Job {
			continue
		}

		entry := listedCount{Service: service.Name, Replicas: len(service.Replicas)}
		ready := present.NoFigure
		if running, found := names.Service(deployed, service.Name); found {
			entry.Deployed = new(present.Service(running))
			ready = entry.Deployed.ReadyCount()
		}

		list = append(list, entry)
		rows = append(rows, []string{entry.Service, strconv.Itoa(entry.Replicas), ready})
	}

	s := sc.streams
	if sc.format == "json" {
		return cli.WriteJSON(s.Out, struct {
			Services []listedCount `json:"services"`
		}{list}, "")
	}

	headings := s.Texts("[[column]]SERVICE", "[[column]]REPLICAS", "[[column]]READY")
	return s.Styles().Table(s.Cleaned().Out, headings, rows, func(int, int) theme.Role { return theme.Text })
}
