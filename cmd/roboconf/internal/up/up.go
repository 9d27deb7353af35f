// Package up has the commands that apply files to a deployment: up, push, plan, diff, back.
package up

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/projects"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/runtime/platform"
	"github.com/roboconf/workbench/server"
)

// options holds the flags and settings that the commands of this package share.
type options struct {
	deployed reach.Deployed // set once the command is connected

	host                                   *reach.Host
	machines                               platform.Kind
	broker, recipes, until, format, domain string
	applyDigest                            string
	environment                            string // "" for this host
	// userDir is the user's folder if this command runs on a copy of it, on the host of the manager.
	userDir string
	// flagsOfPlan are the flags that the user has set, and that roboconf up --apply needs again.
	flagsOfPlan []string
	// question is asked before a plan is applied. It is "" if nothing is asked.
	question i18n.Text
	// outdatedReason says why the model lacks changes of its project. See projects.WarnIfOutdated.
	outdatedReason                       i18n.Text
	planOnly                             bool
	diff                                 bool // with planOnly: print only the steps, and fail if there are any
	showFaults                           bool // plans also show what a fault during them would do
	atOnce                               bool // see cli.AtOnceHelp
	freePorts                            bool // see freePortsHelp
	copyVolumes                          bool // see copyVolumesHelp
	upgrade                              bool // see upgradeHelp
	orBack                               bool // roll back if not everything is started
	noRollback                           bool // --or-back=false
	cannotAsk                            bool // a plan with steps needs a flag, because there is no terminal
	back                                 bool // apply the last good files; see roboconf back
	release                              int  // with back: apply the files of this release instead
	reports, reportsTo, scenario, trace  string
	watch, restart, keep, verbose, trust bool
	showLogs, attached                   bool
	heartbeat, grace                     time.Duration
	observer                             build.Observer // observes the builds; nil without live reload
}

const trustHelp = "allow the application to use the host of its manager as the plan shows; see roboconf trust"

const restartHelp = "upgrade all outdated instances in place, one after another, also without a rollout file"

const freePortsHelp = "take a free port of the host for each fixed one that is in use"

const upgradeHelp = "do not ask: allow additions and restarts, and refuse a plan that can lose data"

// Command returns roboconf up.
func Command(s cli.Streams, h *reach.Host) *cobra.Command {
	o := options{host: h}
	cmd := &cobra.Command{
		Use:   "up [DIR]",
		Short: "Run an application on this host",
		Long: "Runs the application on this host, with a broker, a manager, and one agent per machine. Shows the plan first.\n" +
			"Machines are containers. If there is no container engine, they are processes of this host, and recipes are only simulated.\n" +
			"\n" +
			"The command stays in the foreground and prints each change. Ctrl-C undeploys everything (with --keep, " +
			"the machines keep running);\n" +
			"a second Ctrl-C exits at once. If the application is already deployed, only the differences are " +
			"applied. If another terminal\n" +
			"runs roboconf up for it, this command ends after that.\n" +
			"The manager of the deployment runs in the background, so nothing changes when the terminal is closed. " +
			"It ends with the deployment.\n" +
			"roboconf status, logs and down work from other terminals, and after a crash.\n" +
			"\n" +
			"With --watch, a saved file of the project is copied into its containers, and their programs restart; a changed\n" +
			"manifest or Dockerfile is built. A saved file of the model is applied, and the instances that it changes are\n" +
			"upgraded (live reload). With --restart=false, only the model is watched, and only services are upgraded, or all\n" +
			"components if there is a rollout file.\n" +
			"\n" +
			"With --plan, the command only shows the plan and its digest. --apply DIGEST then applies exactly this " +
			"plan: if the files or the\n" +
			"deployment changed since, it refuses.\n" +
			"\n" +
			"--broker takes one of:\n" +
			"  embedded                     the built-in broker, inside the manager (default)\n" +
			"  beside                       the built-in broker in a container, used if machines cannot reach this host\n" +
			"  rabbitmq                     RabbitMQ as a private process\n" +
			"  container                    RabbitMQ in a container\n" +
			"  amqp://HOST, amqps://HOST    an existing broker, with ROBOCONF_BROKER_USER and ROBOCONF_BROKER_PASSWORD\n" +
			"An existing deployment switches to this broker while its machines keep running.\n" +
			"\n" +
			"Exit code: 0 success; 1 the rollout did not finish, not everything is started (--until), or the\n" +
			"scenario failed (--scenario), or the model lacks changes of its project (--until); 2 the command could not run,\n" +
			"also because the application has severe problems.",
		Example: "  roboconf up\n  roboconf up --watch\n  roboconf up --machines processes\n" +
			"  roboconf up --until started\n  roboconf up --plan",
		Args: cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.restart = o.restart || (o.watch && !cmd.Flags().Changed("restart"))

			dir, err := projects.OfferInit(cmd.Context(), s, appdir.Of(args))
			if err != nil {
				return err
			}

			if o.planOnly {
				projects.WarnIfOutdated(cmd.Context(), s, dir)
				o.flagsOfPlan = flagsOfPlan(cmd)
				return o.showPlan(cmd.Context(), s, dir)
			}

			o.outdatedReason, err = projects.OfferUpdate(cmd.Context(), s, dir)
			if err != nil {
				return err
			}

			return o.run(cmd.Context(), s, dir)
		},
	}

	o.addFlags(cmd)
	return cmd
}

// addFlags defines the flags of the command "up" and their shell completions, and binds the flags to o.
func (o *options) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&o.broker, "broker",
		"", "embedded, beside, rabbitmq, container or an address (default: as last time, or embedded)")
	cmd.Flags().StringVar(&o.domain, "domain", "", "join the deployment with this name, or begin it; "+
		"its applications can be bound to each other (default: its own)")
	cmd.Flags().StringVar((*string)(&o.machines), "machines", "",
		"containers or processes (default: as last time, or containers if there is a container engine)")
	cmd.Flags().StringVar(&o.recipes, "recipes",
		"", "run, or pretend to simulate them (default: as last time, or run in containers, pretend in processes)")
	cmd.Flags().StringVar(&o.until, "until",
		"", "started: exit when everything is started; the machines keep running until roboconf down")
	cmd.Flags().BoolVar(&o.planOnly, "plan", false, "show what would be done and its digest, and change nothing")
	cmd.Flags().StringVar(&o.applyDigest, "apply", "", "apply only the plan with this digest, from --plan")
	cmd.Flags().StringVar(&o.format, "format", "text", "text or json (one object per line)")
	cmd.Flags().StringVar(&o.reports, "reports",
		"", "folder with templates (*.tpl) for reports about the deployment, kept up to date")
	cmd.Flags().StringVar(&o.reportsTo, "reports-to", "", "output folder of the reports")
	cmd.Flags().BoolVar(&o.watch, "watch", false, "apply files when they are saved, with live reload")
	cmd.Flags().BoolVar(&o.restart, "restart", false, restartHelp+" (default with --watch)")
	cmd.Flags().BoolVar(&o.atOnce, "at-once", false, cli.AtOnceHelp)
	cmd.Flags().BoolVar(&o.freePorts, "free-ports", false, freePortsHelp)
	cmd.Flags().BoolVar(&o.copyVolumes, "copy-volumes", false, copyVolumesHelp)
	cmd.Flags().StringVar(&o.scenario, "scenario", "",
		"play a scenario, as in roboconf sim, instead of starting everything, then undeploy")
	cmd.Flags().StringVar(&o.trace, "trace", "", "also save a trace to this file; roboconf --trace FILE DIR shows it")
	cmd.Flags().BoolVar(&o.keep, "keep", false, "keep the machines running when this command ends")
	cmd.Flags().BoolVar(&o.trust, "trust", false, trustHelp)
	cmd.Flags().BoolVar(&o.showLogs, "logs", false,
		"also show the output of recipes; without it, only the last lines of failed recipes")
	cmd.Flags().BoolVar(&o.attached, "attached", false, "manage the deployment in this process, not in the background")
	cmd.Flags().BoolVarP(&o.verbose, "verbose", "v", false, "print a debug log (implies --attached)")
	cli.DurationFlag(cmd, &o.heartbeat, "beat", time.Second, "interval between two heartbeats of an agent")
	cli.DurationFlag(cmd, &o.grace, "grace", removal.Grace, "when undeploying, kill recipes that made no progress "+
		"for this long")
	cli.CompleteWords(cmd, "broker", string(brokers.Embedded), string(brokers.Sidecar), string(brokers.RabbitMQ),
		string(brokers.Container), "amqp://", "amqps://")
	cli.CompleteWords(cmd, "machines", o.host.Platforms().Local()...)
	cli.CompleteWords(cmd, "recipes", deployment.Run, deployment.Simulated)
	cli.CompleteWords(cmd, "until", "started")
	cli.CompleteWords(cmd, "format", "text", "json")
}

// validate returns an error for invalid values and combinations of the flags.
func (o options) validate() error {
	switch {
	case o.format != "text" && o.format != "json":
		return i18n.Errorf("unknown format %q: use one of text, json", o.format)
	case o.until != "" && o.until != "started":
		return i18n.Errorf("unknown value %q for --until: use started", o.until)
	case o.recipes != "" && o.recipes != deployment.Simulated && o.recipes != deployment.Run:
		return i18n.Errorf("unknown value %q for --recipes: use pretend or run", o.recipes)
	case o.environment == "" && o.machines != "" && !o.host.Platforms().Find(o.machines).Local:
		return i18n.Errorf("unknown value %q for --machines: use %s",
			o.machines, i18n.Join(" or ", i18n.RawAll(o.host.Platforms().Local())...))
	case o.planOnly && (o.applyDigest != "" || o.until != "" || o.watch || o.scenario != ""):
		return i18n.Errorf("--plan cannot be used with --apply, --until, --watch or --scenario")
	case o.applyDigest != "" && o.scenario != "":
		return i18n.Errorf("--apply and --scenario cannot be used together")
	case o.until != "" && o.watch:
		return i18n.Errorf("--until and --watch cannot be used together")
	case o.atOnce && (o.watch || o.scenario != ""):
		return i18n.Errorf("--at-once cannot be used with --watch or --scenario")
	case (o.reports == "") != (o.reportsTo == ""):
		return i18n.Errorf("--reports and --reports-to must be used together")
	case o.scenario != "" && (o.until != "" || o.watch):
		return i18n.Errorf("--scenario cannot be used with --until or --watch")
	case o.grace < time.Second:
		return i18n.Errorf("--grace %s is too short: the minimum is 1s", o.grace)
	case o.heartbeat < 10*time.Millisecond:
		return i18n.Errorf("--beat %s is too short: the minimum is 10ms", o.heartbeat)
	case o.broker == "":
		return nil
	}

	return brokers.Choice(o.broker).Check()
}

// run checks the files, connects to the deployment of the application in dir, and applies the files or plays the
// scenario.
func (o options) run(ctx context.Context, s cli.Streams, dir string) (err error) {
	if err := o.validate(); err != nil {
		return err
	}

	missing := appdir.CheckFolder(dir)
	if missing != nil && !errors.Is(missing, fs.ErrNotExist) {
		return missing
	}

	var files *template.Template
	if missing == nil && !o.back { // the manager reports a missing folder
		if files, err = appfiles.Template(s, dir, o.userDir); err != nil {
			return err
		}
	}

	ctx, s, detach := cancelOnHangup(ctx, s)
	defer detach()

	var local *server.Gateway
	remoteOptions := remote.Options{Progress: s.Report, Allow: reach.Consent(dir, o.trust)}
	d, disconnect, err := o.host.Connect(deployment.In(dir, o.environment), remoteOptions,
		func(g *server.Gateway) {
			local = g
			g.Folder = true
			if o.verbose {
				g.Options.Log = slog.New(slog.NewTextHandler(s.Err, &slog.HandlerOptions{Level: slog.LevelDebug}))
			}
		})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disconnect()) }()

	if o.watch && d.Environment != "" {
		return i18n.Errorf("--watch never applies files to the environment %s; use roboconf push", d.Environment)
	}
	if o.scenario != "" && local == nil {
		return i18n.Errorf("--scenario needs the folder of an application whose manager runs on this host")
	}

	dir = d.Source
	o.deployed = d
	o.attached = o.attached || o.verbose

	u := &runner{options: o, dir: dir, client: d.Client, out: newWriter(s, o.selector(dir), o.format)}
	if o.watch {
		u.out.retriedFailures = map[string]string{}
	}

	u.managerReq, err = o.managerRequest()
	if err != nil {
		return err
	}

	u.out.recorder, err = newRecorder(o.trace, s.Language())
	if err != nil {
		return err
	}

	return errors.Join(u.buildAndRun(ctx, files, local), u.out.recorder.close())
}

// buildAndRun builds the images of the files, which may be nil, and then applies the files or plays the scenario.
func (u *runner) buildAndRun(ctx context.Context, files *template.Template, local *server.Gateway) error {
	if u.watch && u.restart {
		defer u.watchProject(ctx)()
	}

	end, err := u.beginBuild(ctx, files)
	defer end()

	switch {
	case err != nil:
		return err
	case u.scenario == "":
		return u.run(ctx)
	}

	if err := u.waitForBuild(); err != nil {
		return err
	}

	return u.playScenario(ctx, local)
}

func (o options) choices() api.Choices {
	return api.Choices{Domain: o.domain, Machines: o.machines, Recipes: o.recipes}
}

// managerRequest returns the request that starts a manager with these options. The folders in it are absolute.
func (o options) managerRequest() (q api.ManagerRequest, err error) {
	q = api.ManagerRequest{
		Choices:   o.choices(),
		Known:     o.back,
		Back:      o.back,
		Release:   o.release,
		Restart:   o.restart,
		Attached:  o.attached,
		Broker:    o.broker,
		Beat:      o.heartbeat,
		Grace:     o.grace,
		AtOnce:    o.atOnce,
		FreePorts: o.freePorts,
	}

	if o.reports == "" {
		return q, nil
	}

	q.Reports, err = filepath.Abs(o.reports)
	if err == nil {
		q.ReportsTo, err = filepath.Abs(o.reportsTo)
	}

	return q, err
}
