package appdir

import (
	"cmp"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/environment"
)

// CompleteEnvironmentName completes the arguments ENVIRONMENT [DIR].
func CompleteEnvironmentName(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveFilterDirs
	}
	return environment.List(Current()), cobra.ShellCompDirectiveNoFileComp
}

// SiteUsage describes the flag --site of a command that acts on a deployment.
const SiteUsage = "folder or name of the application (default: this project)"

// FolderUsage describes the flag -C of a command that acts on files.
const FolderUsage = "folder of the application (default: this folder)"

// NamedTwiceError returns the error for a command line that names the application with an argument and with -C.
func NamedTwiceError(argument string) error {
	return i18n.Errorf("the application is named twice, as %s and with -C; remove one of them", argument)
}

// AddSite adds --site to a command whose arguments do not name the application.
func AddSite(cmd *cobra.Command, to *string) {
	cmd.Flags().StringVar(to, "site", "", SiteUsage)
}

// CompleteEnvironments completes a flag with the environments of the application.
func CompleteEnvironments(cmd *cobra.Command, flag string) {
	if err := cmd.RegisterFlagCompletionFunc(flag, func(
		cmd *cobra.Command, args []string, _ string,
	) ([]string, cobra.ShellCompDirective) {
		dir := Of(args)
		if named := cmd.Flags().Lookup("site"); named != nil {
			dir = ModelOf(cmp.Or(named.Value.String(), dir))
		}
		return environment.List(dir), cobra.ShellCompDirectiveNoFileComp
	}); err != nil {
		panic(err) // the flag exists
	}
}
