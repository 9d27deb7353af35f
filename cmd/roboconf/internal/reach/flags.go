package reach

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
)

// AddEnvironmentFlag adds the flag --at to commands and their subcommands, so that they can act on a deployment in an
// environment, wherever its manager runs. It wraps RunE to add the environment to the argument or flag that names the
// application.
func AddEnvironmentFlag(s cli.Streams, commands ...*cobra.Command) {
	for _, cmd := range commands {
		AddEnvironmentFlag(s, cmd.Commands()...)

		if cmd.RunE == nil {
			continue
		}

		at := ""
		run := cmd.RunE
		cmd.Flags().StringVar(&at, "at", "", "environment to use (default: $ROBOCONF_ENV)")
		appdir.CompleteEnvironments(cmd, "at")

		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if err := checkNoEmptyArguments(cmd, args); err != nil {
				return err
			}

			named := SiteFlag(cmd)
			what := cmp.Or(appdir.Named(args), appdir.Current())
			if named != nil {
				what = cmp.Or(named.Value.String(), appdir.Current())
			}

			if at != "" {
				what = deployment.In(what, at)
			}

			if _, environment := deployment.SplitReference(what); environment == "" {
				return run(cmd, args)
			}

			if named != nil {
				return errors.Join(named.Value.Set(what), run(cmd, args))
			}

			return run(cmd, append([]string{what}, args[min(1, len(args)):]...))
		}
	}
}

// checkNoEmptyArguments returns an error if a destructive command got an empty argument, --at or --site, as happens
// with an unset shell variable. The default value would then apply to something else, or to everything.
func checkNoEmptyArguments(cmd *cobra.Command, args []string) error {
	blank := func(word string) bool { return strings.TrimSpace(word) == "" }
	empty := func(name string) bool {
		return cmd.Flags().Changed(name) && blank(cmd.Flags().Lookup(name).Value.String())
	}
	switch {
	// Only commands with --confirm are destructive.
	case cmd.Flags().Lookup("confirm") == nil:
	case empty("at"):
		return i18n.Errorf("-e is empty: name an environment, or leave the flag out")
	case empty("site"):
		return i18n.Errorf("-C is empty: name an application, or leave the flag out")
	case slices.ContainsFunc(args, blank) && !allowsEmptyArguments(cmd, args):
		return i18n.Errorf("an argument is empty: give it a value, or leave it out")
	}

	return nil
}

// allowsEmptyArguments reports whether the empty arguments of a command line are the user's own text: a description, or
// the arguments of a one-off program.
func allowsEmptyArguments(cmd *cobra.Command, args []string) bool {
	isDescription := cmd.Name() == "do" && args[0] == "describe"
	isProgram := cmd.Name() == "run" && strings.TrimSpace(args[0]) != ""

	return isDescription || isProgram
}

// siteIsArgumentAnnotation is the annotation of commands whose flag --site stands for their first argument.
const siteIsArgumentAnnotation = "site is argument"

// SiteFlag returns the flag from which a command reads its application. It returns nil if the command takes the
// application as its first argument.
func SiteFlag(cmd *cobra.Command) *pflag.Flag {
	if cmd.Annotations[siteIsArgumentAnnotation] != "" {
		return nil
	}
	return cmd.Flags().Lookup("site")
}

// AcceptSite adds --site to commands whose first argument is the application.
func (h *Host) AcceptSite(commands ...*cobra.Command) {
	for _, cmd := range commands {
		h.PrependApplication(cmd, nil)
	}
}

// PrependApplication adds --site to a command, and wraps RunE so that the value of the flag is passed as the first
// argument. For a command that has other arguments, beginsWithApp reports whether the arguments already begin with the
// application. If they do not and --site is not set, "" is inserted as the first argument.
func (h *Host) PrependApplication(cmd *cobra.Command, beginsWithApp func(args []string) bool) {
	cmd.Annotations = map[string]string{siteIsArgumentAnnotation: "true"}

	application := cmd.Flags().String("site", "", "application to use (default: this project)")
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		given := len(args) > 0 && (beginsWithApp == nil || beginsWithApp(args))
		switch {
		case given && h.isEnvironment(cmd, args[0]):
			return i18n.Errorf("%s is an environment; did you mean %s -e %s?", args[0], cmd.CommandPath(),
				shellword.Join(args[0]))
		case given && h.classifyArgument(args[0]) == argumentIsAmbiguous:
			return i18n.Errorf("%s is a part of this application, and also the name of another one; "+
				"to choose the other one, write -C %s", args[0], shellword.Join(args[0]))
		case *application != "" && given:
			return appdir.NamedTwiceError(args[0])
		case *application != "":
			args = append([]string{*application}, args...)
		case !given && beginsWithApp != nil:
			args = append([]string{""}, args...)
		}

		if len(args) > 0 {
			args[0] = appdir.ModelOf(args[0])
		}

		return run(cmd, args)
	}
}

// isEnvironment reports whether the argument that should name an application names an environment of the current
// application instead.
func (h *Host) isEnvironment(cmd *cobra.Command, arg string) bool {
	return cmd.Flags().Lookup("at") != nil && slices.Contains(environment.List(appdir.Current()), arg) &&
		h.classifyArgument(arg) != argumentIsApplication
}

// AcceptApplication lets the user name the application as an extra first argument of a command that has --site and
// normally begins with an instance. It wraps RunE to move that argument to --site.
func (h *Host) AcceptApplication(cmd *cobra.Command) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || cmd.ArgsLenAtDash() == 1 || SiteFlag(cmd).Changed || cmd.ValidateArgs(args[1:]) != nil ||
			(h.classifyArgument(args[0]) != argumentIsApplication && !isResolvedByLogin(cmd, args[0])) {
			return run(cmd, args)
		}
		return errors.Join(cmd.Flags().Set("site", appdir.ModelOf(args[0])), run(cmd, args[1:]))
	}
}

// AddHostFlags adds --at and --site to a command that acts on the host of a manager. ConnectHost reads them.
func AddHostFlags(cmd *cobra.Command, atUsage string) {
	cmd.Flags().String("at", "", atUsage)
	cmd.Flags().String("site", "", "with -e, the folder of the application (default: this folder)")
	appdir.CompleteEnvironments(cmd, "at")
}

// ConnectHost returns a client for the environment that the flags of a command name, or for this host if they name
// none.
func (h *Host) ConnectHost(cmd *cobra.Command, s cli.Streams) (*client.Client, error) {
	at := cmd.Flags().Lookup("at").Value.String()
	if at == "" {
		return h.ConnectLocal(cmd.Context(), "")
	}

	dir := cmp.Or(SiteFlag(cmd).Value.String(), appdir.Current())
	if _, err := environment.Open(dir, at); err != nil && !UsesLogin(deployment.In(dir, at)) {
		return nil, err
	}

	d, err := h.ConnectFiles(cmd, s, dir, at)
	return d.Client, err
}
