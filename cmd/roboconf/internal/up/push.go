package up

import (
	"errors"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/projects"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/deployment/removal"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/target"
)

const faultsHelp = "also show what to check if the network, an agent or the manager fails during the plan"

// PushCommand returns roboconf push.
func PushCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := options{host: h, until: "started", heartbeat: time.Second, grace: removal.Grace, format: "text"}
	to := ""
	yes := false
	cmd := &cobra.Command{
		Use:   "push [DIR] --to ENVIRONMENT",
		Short: "Deploy to an environment: SSH hosts, a cloud, a cluster, a container engine",
		Long: "Runs the application on hosts that have SSH and Debian, on machines of Amazon EC2, Azure, OpenStack or vSphere, in\n" +
			"Kubernetes, Swarm or a container engine. Shows the plan, asks, brings an agent to each machine and starts everything.\n" +
			"The last line is the address of the application, if its model publishes a port.\n" +
			"If it runs there already, only the differences are applied. The manager rolls them out by itself:\n" +
			"Ctrl-C only ends this command, and another push of the same files follows or continues that rollout.\n" +
			"The rollout keeps the invariants of descriptor/application.rollout, or is refused with the reason.\n" +
			"At a gate, push keeps waiting; roboconf do promote rollout passes it. If a gate aborts the rollout,\n" +
			"push follows the way back.\n" +
			"\n" +
			"roboconf env add writes an environment. That is a file of the application,\n" +
			".roboconf/environments/NAME.properties, which names a target:\n" +
			"  target = paris\n" +
			"The target is .roboconf/targets/paris.properties:\n" +
			"  handler = embedded\n" +
			"  embedded.ip = 10.0.0.11, 10.0.0.12, 10.0.0.13\n" +
			"  scp.user = debian\n" +
			"The handlers of clouds are iaas-ec2, iaas-azure, iaas-openstack and iaas-vmware; see docs/targets.\n" +
			"\n" +
			"The manager runs on this host, in the background; without it, the hosts go on. With the line manager = " +
			"ssh://USER@HOST in the\n" +
			"environment, it runs on that host: roboconf is copied there. In Kubernetes it runs in a pod; " +
			"see docs/targets/kubernetes.md.\n" +
			"For other commands, add --at ENVIRONMENT: roboconf status --at staging, shell --at staging /db,\n" +
			"destroy --at staging.\n" +
			"Exit code: 0 the rollout is done and everything is started; 1 it is not;\n" +
			"2 the command could not run, also because of severe problems.",
		Example: "  roboconf push --to staging",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.push(cmd, s, appdir.Of(args), to, yes)
		},
	}

	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask, unless the plan stops something that runs")
	cmd.Flags().BoolVar(&o.planOnly, "plan", false, "show what would be done and its digest, and change nothing")
	cmd.Flags().BoolVar(&o.orBack, "or-back", false,
		"roll back if the release fails; the default is the key rollback of the environment")
	cmd.Flags().BoolVar(&o.upgrade, "upgrade", false, upgradeHelp)
	cmd.Flags().StringVar(&o.applyDigest, "apply", "", "apply only the plan with this digest, from --plan")
	cmd.Flags().BoolVar(&o.trust, "trust", false, trustHelp)
	cmd.Flags().BoolVar(&o.restart, "restart", false, restartHelp)
	cmd.Flags().BoolVar(&o.atOnce, "at-once", false, cli.AtOnceHelp)
	cmd.Flags().BoolVar(&o.freePorts, "free-ports", false, freePortsHelp)
	cmd.Flags().BoolVar(&o.copyVolumes, "copy-volumes", false, copyVolumesHelp)
	cmd.Flags().BoolVar(&o.showLogs, "logs", false,
		"also show the output of recipes; without it, only the last lines of failed recipes")
	cmd.Flags().BoolVar(&o.attached, "attached", false, "manage the deployment in this process, not in the background")
	cmd.Flags().BoolVar(&o.showFaults, "faults", false, faultsHelp)
	o.addEnvironmentFlags(cmd, &to)

	return cmd
}

// addEnvironmentFlags adds the flags that are common to all commands that make a plan for an environment.
func (o *options) addEnvironmentFlags(cmd *cobra.Command, to *string) {
	cmd.Flags().StringVar(to, "to", "", "the environment: a file of .roboconf/environments")
	cmd.Flags().StringVar(&o.userDir, "as", "", "folder of the user")

	if err := cmd.Flags().MarkHidden("as"); err != nil { // version 7c6d33f passes it to push on the host of a manager
		panic(err) // the flag exists
	}

	cmd.Flags().StringVar(&o.format, "format", "text", "text or json (one object per line)")
	cli.CompleteWords(cmd, "format", "text", "json")
	appdir.CompleteEnvironments(cmd, "to")
}

// push deploys the application in dir to the environment to, or only shows the plan if o.planOnly is set.
func (o *options) push(cmd *cobra.Command, s cli.Streams, dir, to string, yes bool) error {
	if to == "" {
		return i18n.Errorf("name an environment with --to; %s", appdir.EnvironmentsOf(dir))
	}

	e, err := environment.Read(dir, to)
	if errors.Is(err, environment.ErrNone) {
		return i18n.Errorf("%w; to add it: %s", err, appdir.AddCommand(dir, shellword.Join(to)))
	}
	if err != nil {
		return err
	}

	o.environment = to
	o.noRollback = cmd.Flags().Changed("or-back") && !o.orBack
	o.outdatedReason = projects.WarnIfOutdated(cmd.Context(), s, dir)

	if !yes && !o.upgrade && o.applyDigest == "" && !o.planOnly {
		if !cli.IsTerminal(s.In) {
			return i18n.Errorf("push: this is no terminal; add --yes, --upgrade, " +
				"or --apply with the digest that --plan prints")
		}
		o.question = i18n.Textf("Do this in %s?", to)
	}

	if err := checkManagerMoved(o.host, dir, e); err != nil {
		return err
	}

	if o.planOnly {
		o.flagsOfPlan = flagsOfPlan(cmd)
		o.until = ""
		return o.showPlan(cmd.Context(), s, dir)
	}

	return o.run(cmd.Context(), s, dir)
}

// checkManagerMoved returns an error if the files of an environment name another host for a manager that already runs
// on this host.
func checkManagerMoved(h *reach.Host, dir string, e environment.Environment) error {
	root, err := deployment.Root(os.Getenv)
	if err != nil || e.Manager == (environment.Host{}) {
		return err
	}

	if f, err := h.At(root).Find(deployment.In(dir, e.Name)); err == nil {
		if e.OneServer() && !target.OnOneServer(f.Target) {
			return i18n.Errorf("%s", environment.OneServerAddedText(e.Name))
		}
		return i18n.Errorf("%s runs with a manager on this host; first end that with roboconf down %s",
			deployment.In(f.Name, e.Name), f.Domain)
	}

	return nil
}
