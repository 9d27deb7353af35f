package main

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

// This file implements the default of -e, the variable ROBOCONF_ENV, and the name "local" that overrides it.

// variableUse is what a command does with ROBOCONF_ENV.
type variableUse int

const (
	// useAndAnnounce is the use of every command that may change something.
	useAndAnnounce variableUse = iota
	// useQuietly names the variable only if the command fails.
	useQuietly
	// stayLocal is for up and down. A variable that was exported hours ago must not turn them against a server.
	stayLocal
	// requireFlag is for destroy, whose environment must be on the command line.
	requireFlag
	// ignoreVariable is for commands in which the environment is only a detail.
	ignoreVariable
)

// variableUses has the commands that do not use ROBOCONF_ENV in the default way.
var variableUses = map[variableUse][]string{
	useQuietly: {
		"status", "logs", "why", "releases", "rules", "plan", "diff", "open", "doctor", "orphans",
		"config list", "config get", "secret list", "secret show", "volume list", "backup list", "token list",
		"dead-letters", "dead-letters list", "dead-letters show", "manage audit", "port", "cron list", "compare",
	},
	stayLocal:      {"up", "down", "build", "pull"},
	requireFlag:    {"destroy"},
	ignoreVariable: {"sim"},
}

// flagsThatChoose are the flags that choose what a command acts on, so that ROBOCONF_ENV does not apply.
var flagsThatChoose = map[string][]string{
	"status": {"all"}, "why": {"simulate"}, "secret set": {"lab"}, "secret list": {"lab"}, "secret remove": {"lab"},
}

// commandsForEnvironments never run locally, so "-e local" is the name of an environment for them.
var commandsForEnvironments = []string{"deploy", "push", "destroy", "login", "logout"}

// commandsWithEnvironmentArgument accept an environment of the project as their first argument. down is not among them,
// because it is the command for this computer.
var commandsWithEnvironmentArgument = []string{
	"status", "logs", "why", "open", "releases", "rollback", "destroy", "restart", "stop", "start", "scale", "rules",
	"drift", "doctor", "exec", "port",
}

func variableUseOf(cmd *cobra.Command) variableUse {
	for use, names := range variableUses {
		if slices.Contains(names, commandName(cmd)) {
			return use
		}
	}

	if environmentFlag(cmd) == nil {
		return ignoreVariable
	}

	return useAndAnnounce
}

// addEnvironmentDefault wraps RunE, so that the command sees ROBOCONF_ENV as if the user had given it with -e.
func addEnvironmentDefault(cmd *cobra.Command, s cli.Streams, h *reach.Host) {
	run := cmd.RunE
	if run == nil {
		return
	}

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		args, err := takeEnvironmentArgument(cmd, h, args)
		if err != nil {
			return err
		}

		quiet, err := applyEnvironmentVariable(cmd, s, args)
		if err != nil {
			return err
		}

		if err := cmp.Or(checkEnvironmentName(cmd), applyLocal(cmd, h, args)); err != nil {
			return err
		}

		err = run(cmd, args)
		if quiet != "" && exitCodeOf(err) == cli.ExitUse {
			announceVariable(s, quiet)
		}

		return err
	}
}

// takeEnvironmentArgument lets "status prod" mean "status -e prod", as "deploy prod" does. It returns the other
// arguments. An application or a service with the same name takes precedence.
func takeEnvironmentArgument(cmd *cobra.Command, h *reach.Host, args []string) ([]string, error) {
	declared := environmentFlag(cmd)
	if declared == nil || declared.Changed || len(args) == 0 || cmd.ArgsLenAtDash() >= 0 {
		return args, nil
	}

	takesOne := slices.Contains(commandsWithEnvironmentArgument, commandName(cmd))
	if !takesOne || !h.IsOnlyEnvironment(args[0]) || cmd.ValidateArgs(args[1:]) != nil {
		return args, nil
	}

	return args[1:], cmd.Flags().Set(declared.Name, args[0])
}

// applyEnvironmentVariable sets the environment of a command from ROBOCONF_ENV, unless the command line chooses one.
// quiet is the name of the environment if it was set without telling the user.
func applyEnvironmentVariable(cmd *cobra.Command, s cli.Streams, args []string) (quiet string, err error) {
	name := strings.TrimSpace(os.Getenv(appdir.EnvironmentVariable))
	use := variableUseOf(cmd)
	if name == "" || use == ignoreVariable || choosesEnvironment(cmd, args) {
		return "", nil
	}

	switch use {
	case stayLocal:
		if name != appdir.Local {
			s.Notify("ROBOCONF_ENV=%s is ignored: roboconf %s acts on this computer.", name, cmd.Name())
		}
		return "", nil
	case requireFlag:
		return "", i18n.Errorf("ROBOCONF_ENV is not enough to destroy an environment; add %s",
			shellword.Join("-e", name))
	case useAndAnnounce:
		announceVariable(s, name)
	default:
		quiet = name
	}

	return quiet, cmd.Flags().Set(environmentFlag(cmd).Name, name)
}

func announceVariable(s cli.Streams, name string) {
	s.Notify("Using the environment %s, from ROBOCONF_ENV.", name)
}

// choosesEnvironment reports whether the command line says on which environment the command acts: with -e, with a
// reference such as shop@prod, with the argument of deploy, or with a flag of flagsThatChoose.
func choosesEnvironment(cmd *cobra.Command, args []string) bool {
	if declared := environmentFlag(cmd); declared != nil && declared.Changed {
		return true
	}

	if slices.ContainsFunc(flagsThatChoose[commandName(cmd)], cmd.Flags().Changed) {
		return true
	}

	if site := cmd.Flag("site"); site != nil && hasEnvironment(site.Value.String()) {
		return true
	}

	if len(args) == 0 {
		return false
	}

	if strings.Contains(cmd.Use, "[ENVIRONMENT]") && !appdir.IsApplication(args[len(args)-1]) {
		return true
	}

	return !strings.Contains(args[0], "=") && hasEnvironment(args[0])
}

func hasEnvironment(reference string) bool {
	_, name := deployment.SplitReference(reference)
	return name != ""
}

// applyLocal makes "-e local" mean this computer, unless the application has an environment with that name.
func applyLocal(cmd *cobra.Command, h *reach.Host, args []string) error {
	declared := environmentFlag(cmd)
	if declared == nil || declared.Value.String() != appdir.Local {
		return nil
	}

	isTaken := slices.Contains(environment.List(applicationOf(cmd, args)), appdir.Local)
	if isTaken || slices.Contains(commandsForEnvironments, commandName(cmd)) {
		return nil
	}

	h.LocalOnly = true
	declared.Changed = false
	if err := declared.Value.Set(""); err != nil {
		return err
	}

	if cmd.Flag("lab") != nil && !cmd.Flags().Changed("shared") {
		return cmd.Flags().Set("lab", "true")
	}

	return nil
}

// applicationOf returns the folder of the application that a command line names, or else the current one.
func applicationOf(cmd *cobra.Command, args []string) string {
	if site := cmd.Flag("site"); site != nil && site.Value.String() != "" {
		return appdir.ModelOf(site.Value.String())
	}

	if len(args) > 0 && appdir.IsApplication(args[0]) {
		return appdir.ModelOf(args[0])
	}

	return appdir.Current()
}
