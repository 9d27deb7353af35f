package control

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/status"
)

const consentHelp = "In an environment, a terminal asks first, and wants the name of the environment if a service " +
	"will be unavailable. --yes skips the question. A protected environment always needs its name, which scripts " +
	"give with --confirm.\n"

const exitCodeHelp = "The exit code is 0 if every service has reached the requested state, 1 if one has not, and 2 " +
	"if the command could not run."

// defaultTimeout is long enough for a slow start, and still ends a script that would otherwise wait forever.
const defaultTimeout = 10 * time.Minute

const restartHelp = "Restarts the named services, or all of them, and waits until they are ready. Replicas restart " +
	"one at a time, and each leaves the load balancer first. If one does not come back, the others are left " +
	"running. A service with a single replica is unavailable while it restarts.\n" +
	"\n" +
	"A job that has finished, such as a migration, only runs again if you name it. A restart does not apply " +
	"changes to your files; use roboconf up or roboconf deploy for that.\n" +
	"\n" + consentHelp

const stopHelp = "Stops the named services, or all of them, and says what that means for the services that depend " +
	"on them. Containers, volumes and servers are kept. Jobs that have finished are left alone.\n" +
	"\n" +
	"roboconf start brings the services back, and so do roboconf up and roboconf deploy. To remove the " +
	"application, use roboconf down.\n" +
	"\n" + consentHelp

const startHelp = "Starts the named services, or all that are stopped or have failed, and waits until they are " +
	"ready. The services that they need are started too. Jobs that have finished do not run again.\n" +
	"\n" +
	"The application must already be deployed. To create it or to apply changes, use roboconf up or " +
	"roboconf deploy.\n"

// commandHelp has the help of the command for each action.
var commandHelp = []struct {
	action               action
	short, long, example string
}{
	{
		restart, "Restart services, one replica at a time", restartHelp,
		"  roboconf restart web\n  roboconf restart web-2\n  roboconf restart web worker -e prod",
	},
	{
		stop, "Stop services without removing them", stopHelp,
		"  roboconf stop worker\n  roboconf stop postgresql --dry-run\n  roboconf stop",
	},
	{start, "Start services that are stopped", startHelp, "  roboconf start worker\n  roboconf start -e prod"},
}

// Commands returns roboconf restart, stop and start.
func Commands(s cli.Streams, h *reach.Host) (commands []*cobra.Command) {
	for _, help := range commandHelp {
		commands = append(commands, newCommand(s, h, help.action, &cobra.Command{
			Use:     string(help.action) + " [SERVICE...]",
			Short:   help.short,
			Long:    help.long + "\n" + exitCodeHelp,
			Example: help.example,
		}))
	}

	return commands
}

// options are the flags that the commands of this package share.
type options struct {
	format  string
	yes     bool
	dryRun  bool
	timeout time.Duration
}

func (o *options) addFlags(cmd *cobra.Command) {
	cmd.Flags().String("site", "", appdir.SiteUsage)
	cli.FormatFlag(cmd, &o.format, "text or json", "text", "json")
	cmd.Flags().BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	cmd.Flags().BoolVarP(&o.dryRun, "dry-run", "n", false, "show what would happen, and change nothing")
	reach.AddConfirm(cmd)
}

func newCommand(s cli.Streams, h *reach.Host, a action, cmd *cobra.Command) *cobra.Command {
	o := options{}
	cmd.Args = cobra.ArbitraryArgs
	cmd.ValidArgsFunction = names.Complete(h)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if o.timeout <= 0 {
			return i18n.Errorf("--timeout must be longer than 0")
		}

		d, err := choose(cmd, h)
		if err != nil {
			return err
		}

		return o.run(cmd, s, d, a, args)
	}

	o.addFlags(cmd)
	cli.DurationFlag(cmd, &o.timeout, "timeout", defaultTimeout, "how long to wait for each replica")

	return cmd
}

// choose connects to the deployment that the command changes. Unlike commands that only read, it never falls back to an
// environment that the user has not named.
func choose(cmd *cobra.Command, h *reach.Host) (reach.Deployed, error) {
	named := reach.SiteFlag(cmd).Value.String()
	if named == "" && !reach.UsesLogin(appdir.Current()) {
		scope, _ := h.CurrentScope() // Choose reports the error
		if f, found := scope.Default(); found && f.Environment != "" {
			return reach.Deployed{}, environmentNotNamed(f.Name, f.Environment)
		}
	}

	d, err := h.Choose(cmd.Context(), named)
	_, environmentName := deployment.SplitReference(named)
	if err == nil && d.Environment != "" && environmentName == "" && d.Manager == nil {
		return d, environmentNotNamed(d.Name, d.Environment)
	}

	return d, err
}

func environmentNotNamed(application, name string) error {
	return i18n.Errorf("%s is not running locally. To act on the environment %s, add %s",
		application, name, shellword.Join("-e", name))
}

// document is the output of --format json.
type document struct {
	Name        string   `json:"name"`
	Environment string   `json:"environment,omitempty"`
	Action      action   `json:"action"`
	DryRun      bool     `json:"dryRun,omitempty"`
	Services    []result `json:"services"`
	Affected    []effect `json:"affected,omitempty"`
}

// run plans an action on the services that the words name, asks the user if necessary, and carries it out.
func (o options) run(cmd *cobra.Command, s cli.Streams, d reach.Deployed, a action, words []string) error {
	ctx := cmd.Context()
	p, before, err := makePlan(ctx, s, d, a, words)
	if err != nil {
		return err
	}

	out := newPrinter(s, d.Selector(), p)
	doc := document{Name: d.Name, Environment: d.Environment, Action: a, Services: []result{}, Affected: p.effects}
	if o.dryRun {
		return o.showPlan(s, out, doc)
	}

	if err := o.confirm(cmd, s, d, out); err != nil {
		return err
	}

	isText := o.format == "text"
	if isText && p.hasWork() {
		s.Notify(actionWords[a].heading, api.Few(p.changedNames()), placeWords(d.Environment))
	}

	r := runner{manager: d, before: before, timeout: o.timeout, report: func(res result) {
		doc.Services = append(doc.Services, res)
		if isText {
			out.printResult(res)
		}
	}}

	if err := r.run(ctx, p); err != nil {
		explainInterruption(ctx, s, a)
		return err
	}

	return o.showResult(s, out, doc)
}

// makePlan reads the state of a deployment, and returns the plan for an action with the state that it is based on.
func makePlan(ctx context.Context, s cli.Streams, d reach.Deployed, a action, words []string) (plan, api.App, error) {
	st, err := readStatus(ctx, s, d)
	if err != nil {
		return plan{}, api.App{}, err
	}

	if r := st.Rollout; a != start && r.State == status.RolloutRunning && r.Stage == "" {
		return plan{}, api.App{}, i18n.Errorf("an update is in progress. Wait for it to finish, or abort it with %s",
			d.Selector().CommandWith("do", "abort rollout"))
	}

	var named []api.Service
	if len(words) > 0 {
		if named, err = names.Services(st, words); err != nil {
			return plan{}, api.App{}, err
		}
	}

	view, err := d.View(ctx)
	if err != nil {
		return plan{}, api.App{}, err
	}

	p, err := newPlanner(st, view.App).plan(a, named)
	return p, view.App, err
}

// readStatus returns the status of a deployment whose manager is running, once that has heard from its agents.
func readStatus(ctx context.Context, s cli.Streams, d reach.Deployed) (api.Status, error) {
	st, err := d.Status(ctx)
	switch {
	case err != nil:
		return st, err
	case !st.Running:
		return st, api.ErrNoManager.Errorf("the manager of %s is not running. Start it with %s",
			d.Name, d.Selector().Apply())
	case st.Unknown() == 0:
		return st, nil
	}

	if err := d.AwaitAgents(ctx, s.Report); err != nil {
		return st, err
	}

	return d.Status(ctx)
}

// confirm gets the user's consent for the whole plan, before its first operation is sent.
func (o options) confirm(cmd *cobra.Command, s cli.Streams, d reach.Deployed, out printer) error {
	p := out.plan
	if d.Environment == "" || p.action == start || !p.hasWork() {
		return nil
	}

	ctx := cmd.Context()
	request := i18n.Textf(actionWords[p.action].request, strings.Join(p.changedNames(), ", "))
	reach.EnableConfirmation(cmd, s, d.Client)
	mustAsk := d.Caller.Interactive && !o.yes && d.Caller.Confirmed == ""
	d.Caller.Interactive = mustAsk && p.interrupts()
	d.Caller.Protected = d.Caller.Protected || environment.IsProtected(d.Source, d.Environment)

	// The manager may know of a protection that the files lack. It would then ask about each replica.
	ask := d.Confirm
	d.Confirm = func(context.Context, error) (string, error) {
		answer, err := ask(ctx, api.Caller{Protected: true}.Confirm(d.Environment, request))
		d.Caller.Confirmed = strings.TrimSpace(answer)
		return answer, err
	}

	if mustAsk {
		out.streams.Out = s.Err
		out.printPlan()
	}

	if mustAsk && !p.interrupts() && !d.Caller.Protected {
		return cli.Confirm(ctx, s, i18n.Textf("Do you want to %s in %s?", request, d.Environment))
	}

	question := d.Caller.Confirm(d.Environment, request)
	if !errors.Is(question, api.ErrConfirm) {
		return question
	}

	answer, err := d.Confirm(ctx, question)
	if err != nil {
		return err
	}

	return api.CheckName(answer, d.Environment)
}

func (o options) showPlan(s cli.Streams, out printer, doc document) error {
	if o.format == "text" {
		out.printPlan()
		s.Notify("This was a dry run. Nothing was changed.")
		return nil
	}

	doc.DryRun = true
	for _, t := range out.plan.tasks {
		res := result{ServiceSummary: present.Service(t.service), Outcome: outcomePlanned, Changed: len(t.steps)}
		if len(t.steps) == 0 {
			res.Outcome = outcomeUnchanged
		}

		doc.Services = append(doc.Services, res)
	}

	return cli.WriteJSON(s.Out, doc, "")
}

// showResult prints what follows the rows. It returns cli.ErrProblems if a service is not in the wanted state.
func (o options) showResult(s cli.Streams, out printer, doc document) error {
	switch {
	case o.format == "json":
		if err := cli.WriteJSON(s.Out, doc, ""); err != nil {
			return err
		}
	case len(doc.Services) == 0:
		s.Notify("There is no service to act on.")
	case doc.Action == stop:
		out.printEffects()
		fallthrough
	default:
		out.printFailures(doc.Services)
	}

	if slices.ContainsFunc(doc.Services, result.failed) {
		return cli.ErrProblems
	}

	return nil
}

// explainInterruption says in which state Ctrl-C has left the services.
func explainInterruption(ctx context.Context, s cli.Streams, a action) {
	switch {
	case ctx.Err() == nil:
		// Something else has ended the command.
	case a == restart:
		s.Notify("The current replica finishes its restart. The remaining ones are left as they are.")
	default:
		s.Notify("The request has been sent, and continues in the background.")
	}
}
