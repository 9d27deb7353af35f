package up

import (
	"cmp"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/flow"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/brokers"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/workflow"
)

// options holds the flags and settings that the commands of this package share.
type options struct {
	host        *reach.Host
	environment string // "" for the lab
	// userDir is the user's folder if this command runs on a copy of it, on the host of the manager.
	userDir string

	request workflow.Request
	source  flow.Source
	consent consent
	output  outputOptions
	lab     labOptions

	// isOlderCommand is set for push and back, whose --yes approves less than that of deploy and rollback.
	isOlderCommand bool
	// hasUntilFlag is set for up --until, the older spelling of -d.
	hasUntilFlag bool

	// isIntended is nil unless the command is only meant to make some of the changes; see Request.Intended.
	isIntended func(api.ServiceChange) bool
	// isReapplying is set if the request returns to the current release, which users do not see as a rollback.
	isReapplying bool
	// followsRestore is set if the data have just been replaced, which no rollback undoes.
	followsRestore bool

	// rebuild renews all base images and packages.
	rebuild bool

	dryRun bool
	diff   bool // with dryRun: print the differences, and fail if there are any
	// flagsOfPlan are the flags that the user has set, and that --apply needs again.
	flagsOfPlan []string
	// until is "started" if the command exits when everything runs, and "" if it stays in the foreground.
	until    string
	attached bool // the manager runs in this process
}

// consent says what the user has allowed with flags, and whether the plan needs a question.
type consent struct {
	ask         bool // a plan with steps must be approved in a terminal
	askOnLoss   bool // even without ask, a terminal is asked about a plan that can lose data
	confirmed   bool // the user has given the name of the environment in advance
	trust       bool
	copyVolumes bool
}

// outputOptions say what is printed.
type outputOptions struct {
	format     string // text or json
	events     bool   // see EventsVariable
	showFaults bool   // plans also show what a fault during them would do
	showLogs   bool
	trace      string
	verbose    bool
}

// labOptions are the flags that only roboconf up has.
type labOptions struct {
	watch, keep        bool
	production         bool // --watch keeps the production build
	scenario, broker   string
	reports, reportsTo string
	heartbeat, grace   time.Duration

	recreate bool
	counts   []string // the values of --scale
	scale    ScaleFunc
}

// EventsVariable is the environment variable that turns --events on.
const EventsVariable = "ROBOCONF_EVENTS"

// newOptions returns the options of a command that waits until everything runs.
func newOptions(h *reach.Host) options {
	return options{
		host:   h,
		until:  "started",
		output: outputOptions{format: "text"},
		lab:    labOptions{heartbeat: time.Second, grace: removal.Grace},
	}
}

// isDetailed reports whether the output has every step and every change of state, instead of a row for each service.
func (o outputOptions) isDetailed() bool {
	variable := os.Getenv(EventsVariable)
	return o.events || o.showFaults || o.verbose || o.format == "json" || (variable != "" && variable != "0")
}

const (
	trustHelp       = "allow the access to the host that the plan marks with !; see roboconf trust"
	restartHelp     = "restart the services whose files have changed, one replica at a time, even without a rollout file"
	freePortsHelp   = "use a free host port in place of a fixed one that is taken"
	upgradeHelp     = "do not ask; refuse a plan that can lose data"
	applyHelp       = "apply only the plan with this ID, which --dry-run prints"
	dryRunHelp      = "show the plan and its ID, and change nothing"
	copyVolumesHelp = "fill new volumes with a copy of the earlier data that the plan names"
	faultsHelp      = "also show what to check if the network, an agent or the manager fails during the plan"
	logsHelp        = "also show the output of the services and of their scripts"
	attachedHelp    = "run the manager in this process instead of in the background"
)

// addOutputFlags adds the flags that choose between the forms of the output.
func (o *options) addOutputFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&o.output.events, "events", false,
		"show every step and every change of state, instead of one row for each service")
	cmd.Flags().StringVar(&o.output.format, "format", "text", "text or json (one object per line)")
	cli.CompleteWords(cmd, "format", "text", "json")
}

// addPlanFlags adds the flags of all commands that apply a plan.
func (o *options) addPlanFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&o.dryRun, "plan", false, dryRunHelp)
	cmd.Flags().StringVar(&o.request.Digest, "apply", "", applyHelp)
	cmd.Flags().BoolVar(&o.consent.trust, "trust", false, trustHelp)
	cmd.Flags().BoolVar(&o.request.AtOnce, "at-once", false, cli.AtOnceHelp)
	cmd.Flags().BoolVar(&o.request.FreePorts, "free-ports", false, freePortsHelp)
}

// validate returns an error for invalid values and combinations of the flags.
func (o options) validate() error {
	q := o.request

	switch {
	case o.output.format != "text" && o.output.format != "json":
		return i18n.Errorf("unknown format %q: use one of text, json", o.output.format)
	case o.until != "" && o.until != "started":
		return i18n.Errorf("unknown value %q for --until: use started", o.until)
	case q.Recipes != "" && q.Recipes != deployment.Simulated && q.Recipes != deployment.Run:
		return i18n.Errorf("unknown value %q for --recipes: use pretend or run", q.Recipes)
	case o.environment == "" && q.Machines != "" && !o.host.Platforms().Find(q.Machines).Local:
		return i18n.Errorf("unknown value %q for --machines: use %s",
			q.Machines, i18n.Join(" or ", i18n.RawAll(o.host.Platforms().Local())...))
	case o.dryRun && (q.Digest != "" || o.lab.watch || o.lab.scenario != ""):
		return i18n.Errorf("--dry-run cannot be used with --apply, --watch or --scenario")
	}

	return cmp.Or(o.validateRebuild(), o.validateLab())
}

// validateLab implements validate for the flags of roboconf up.
func (o options) validateLab() error {
	lab := o.lab

	switch {
	case o.request.Digest != "" && lab.scenario != "":
		return i18n.Errorf("--apply and --scenario cannot be used together")
	case lab.recreate && (o.dryRun || o.request.Digest != "" || lab.scenario != ""):
		return i18n.Errorf("--force-recreate cannot be used with --dry-run, --apply or --scenario")
	case o.until != "" && lab.watch:
		return i18n.Errorf("--watch stays in the foreground, so it cannot be used with -d or --until")
	case lab.production && !lab.watch:
		return i18n.Errorf("--production needs --watch; without it, the production build is always used")
	case o.request.AtOnce && (lab.watch || lab.scenario != ""):
		return i18n.Errorf("--at-once cannot be used with --watch or --scenario")
	case (lab.reports == "") != (lab.reportsTo == ""):
		return i18n.Errorf("--reports and --reports-to must be used together")
	case lab.scenario != "" && (o.until != "" || lab.watch):
		return i18n.Errorf("--scenario cannot be used with -d, --until or --watch")
	case lab.grace < time.Second:
		return i18n.Errorf("--grace %s is too short: the minimum is 1s", lab.grace)
	case lab.heartbeat < 10*time.Millisecond:
		return i18n.Errorf("--beat %s is too short: the minimum is 10ms", lab.heartbeat)
	case lab.broker == "":
		return nil
	}

	return brokers.Choice(lab.broker).Check()
}

// selector returns the selector of the application in a folder.
func (o options) selector(dir string) appdir.Selector {
	return appdir.SelectorOf(cmp.Or(o.userDir, dir), o.environment)
}

// workflowRequest returns the request for the workflow.
func (o options) workflowRequest() workflow.Request {
	q := o.request
	q.Live = o.lab.watch
	q.Unadmitted = o.dryRun && o.userDir != ""
	q.DryRun = o.dryRun
	q.Brief = !o.output.isDetailed()

	return q
}

// managerRequest returns the request that starts a manager with these options. The folders in it are absolute.
func (o options) managerRequest() (q api.ManagerRequest, err error) {
	q = o.request.ManagerRequest(api.ManagerRequest{
		Choices:  o.request.Choices,
		Attached: o.attached || o.output.verbose,
		Broker:   o.lab.broker,
		Beat:     o.lab.heartbeat,
		Grace:    o.lab.grace,
	})

	if o.lab.reports == "" {
		return q, nil
	}

	if q.Reports, err = filepath.Abs(o.lab.reports); err != nil {
		return q, err
	}

	q.ReportsTo, err = filepath.Abs(o.lab.reportsTo)
	return q, err
}
