package main

import (
	"context"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/access"
	"github.com/roboconf/workbench/cmd/roboconf/internal/authoring"
	"github.com/roboconf/workbench/cmd/roboconf/internal/backups"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/control"
	"github.com/roboconf/workbench/cmd/roboconf/internal/databases"
	"github.com/roboconf/workbench/cmd/roboconf/internal/envs"
	"github.com/roboconf/workbench/cmd/roboconf/internal/imaging"
	"github.com/roboconf/workbench/cmd/roboconf/internal/kits"
	"github.com/roboconf/workbench/cmd/roboconf/internal/operate"
	"github.com/roboconf/workbench/cmd/roboconf/internal/projects"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/cmd/roboconf/internal/simulate"
	"github.com/roboconf/workbench/cmd/roboconf/internal/tasks"
	"github.com/roboconf/workbench/cmd/roboconf/internal/up"
	"github.com/roboconf/workbench/cmd/roboconf/internal/variables"
	"github.com/roboconf/workbench/cmd/roboconf/internal/workbench"
)

// run runs the program and returns its exit code.
func run(args []string, s cli.Streams) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	// a second Ctrl-C kills the program
	context.AfterFunc(ctx, func() { time.AfterFunc(cli.RepeatedSignalWindow, stop) })
	h := newHost(s.Report)
	defer h.Close()

	s.FindLanguage(args)
	root := rootCommand(s, h)
	root.SetArgs(prepareArguments(root, args))

	ran, err := root.ExecuteContextC(ctx)
	asJSON := wantsJSON(ran) || (errorCode(err) == codeUsage && hasJSONFlag(args))
	reportError(ctx, s, ran, err, asJSON)

	return exitCodeOf(err)
}

// rootCommand builds the command tree. The documentation is generated from it.
func rootCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	disableCommandSorting()

	plain := false
	showVersion := false
	traceFile := ""
	domain := ""
	root := &cobra.Command{
		Use:   "roboconf [--trace FILE] [DIR]",
		Short: "Design, simulate, run and deploy distributed applications",
		Long: "Roboconf Workbench runs your application in containers on this computer, simulates its failures, " +
			"and deploys it to SSH hosts or a cloud.\n\n" +
			"Commands act on the project in the current folder. Use -C for another project, and -e for an " +
			"environment. -y skips confirmations, -n shows what would change, and --json prints JSON. These " +
			"flags may come before or after the command.\n\n" +
			"Without a command, it opens the workbench on DIR, or shows the samples. With --plain, or if TERM is " +
			"dumb, the workbench reads commands and prints plain lines, for screen readers and scripts.",
		Example: "  roboconf help tutorial\n  roboconf new lamp --from lamp\n  roboconf lamp\n" +
			"  echo simulate | roboconf --plain lamp",
		Args:                       cobra.ArbitraryArgs,
		SilenceUsage:               true,
		SilenceErrors:              true,
		SuggestionsMinimumDistance: 2,
		RunE: func(cmd *cobra.Command, args []string) error {
			if showVersion {
				_, err := io.WriteString(s.Out, versionLine())
				return err
			}

			if err := checkRootArguments(cmd, args); err != nil {
				return err
			}

			return workbench.Open(cmd.Context(), s, h, args, traceFile, domain, plain)
		},
	}

	// Cobra's own --version flag would import text/template, which makes the linker keep every method of every SDK.
	root.Flags().BoolVarP(&showVersion, "version", "v", false, "version for roboconf")
	root.Flags().StringVar(&traceFile, "trace", "", "show a trace saved by sim, up or the workbench")
	root.Flags().StringVar(&domain, "domain", "", "labs join the deployment with this name, see roboconf up")
	cli.AddLanguage(root, s)
	workbench.AddPlain(root, &plain)
	root.SetIn(s.In)
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return usageError{flagError(cmd, err)} })
	addInGroups(root, subcommands(s, h))
	acceptSamples(s, root)
	addHelp(root, s)
	applyGrammar(root, s, h)

	return root
}

// subcommands returns all commands below the root.
func subcommands(s cli.Streams, h *reach.Host) []*cobra.Command {
	why := simulate.WhyCommand(s, h)
	whatIf := simulate.WhatIfCommand(s, h)
	loadTest := simulate.LoadTestCommand(s, h)
	logs := operate.LogsCommand(s, h)
	shell := operate.ShellCommand(s, h)
	open := access.OpenCommand(s, h)
	exec := operate.ExecCommand(s, h)
	forward := operate.ForwardCommand(s, h)
	status := operate.StatusCommand(s, h)

	deployed := []*cobra.Command{
		operate.DownCommand(s, h), operate.DestroyCommand(s, h),
		operate.RulesCommand(s, h), operate.DriftCommand(s, h),
		operate.ReleasesCommand(s, h), operate.OrphansCommand(s, h), operate.CleanCommand(s, h),
	}

	operating := []*cobra.Command{
		why, whatIf, logs, shell, operate.LettersCommand(s, h), operate.FaultCommand(s, h), operate.DoCommand(s, h),
		operate.RunCommand(s, h), open, access.TokenCommand(s, h), exec, forward, operate.GiveUpCommand(s, h),
		status, control.ScaleCommand(s, h), operate.CpCommand(s, h), access.PortCommand(s, h),
	}
	operating = append(operating, operate.MaintenanceCommand(s, h))
	operating = append(operating, control.Commands(s, h)...)

	reach.AddEnvironmentFlag(s, slices.Concat(deployed, operating)...)

	test := simulate.TestCommand(s, h)
	ofFiles := []*cobra.Command{
		authoring.CheckCommand(s, h), authoring.FmtCommand(s), authoring.InspectCommand(s), authoring.GraphCommand(s),
		simulate.SimCommand(s, h), simulate.CalibrateCommand(s, h), operate.DoctorCommand(s, h),
		test,
	}

	h.AcceptSite(slices.Concat(deployed, ofFiles)...)
	operate.AddProjectTests(test, s, h, up.Lab{Streams: s, Host: h})
	h.PrependApplication(why, simulate.WhyNamesApplication)
	h.PrependApplication(whatIf, simulate.BeginsWithApplication)
	h.PrependApplication(status, operate.StatusBeginsWithApplication(status, h))
	h.PrependApplication(loadTest, func([]string) bool { return false })
	h.AcceptApplication(logs)
	h.AcceptApplication(shell)
	h.AcceptApplication(exec)
	h.AcceptApplication(forward)
	h.AcceptApplication(open)

	return slices.Concat(deployed, operating, ofFiles, []*cobra.Command{
		up.Command(s, h, control.ScaleForUp), up.BuildCommand(s, h), up.PullCommand(s, h),
		up.DeployCommand(s, h), up.PushCommand(s, h), up.RollbackCommand(s, h),
		up.PlanCommand(s, h), up.DiffCommand(s, h),
		projects.InitCommand(s), projects.NewCommand(s), authoring.AddCommand(s), authoring.PackagesCommand(s, h),
		authoring.ExplainCommand(s), workbench.LearnCommand(s, h), workbench.ClassCommand(s),
		imaging.Command(s, h), kits.Command(s, h), operate.VolumeCommand(s, h), access.SecretCommand(s, h),
		access.LoginCommand(s), access.LogoutCommand(s), variables.Command(s, h), tasks.Command(s, h),
		envs.Command(s, h), access.TrustCommand(s, h), operate.BindCommand(s, h), databases.Command(s, h),
		access.WithPortCommands(s, h, operate.ManagersCommand(s, h)),
		backups.Command(s, h, up.RestoreCommand(s, h)),
		loadTest, simulate.CompareCommand(s, h), simulate.LspCommand(s, h), versionCommand(s),
		agentCommand(s), manageCommand(s, h), serveCommand(s, h), brokerCommand(s),
	})
}
