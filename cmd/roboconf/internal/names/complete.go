package names

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/deployment"
)

// completionTimeout is how long the shell waits for a deployment before the files are used instead.
const completionTimeout = 2 * time.Second

// Complete returns a function that completes any number of service names, each once. A word that begins with a slash
// is completed to the path of an instance.
func Complete(h *reach.Host) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		return completions(statusToComplete(cmd, h), args, typed), cobra.ShellCompDirectiveNoFileComp
	}
}

// CompleteFirst is like Complete, for a command of which only the first argument is a service.
func CompleteFirst(h *reach.Host) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return Complete(h)(cmd, nil, typed)
	}
}

// CompleteLocation returns a function that completes SERVICE: in an argument that may also be a local file. The shell
// completes files if no service matches.
func CompleteLocation(h *reach.Host) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
		if typed == "" || strings.ContainsAny(typed, "/:") {
			return nil, cobra.ShellCompDirectiveDefault
		}

		var list []string
		for _, name := range completions(statusToComplete(cmd, h), nil, typed) {
			list = append(list, name+":")
		}

		if len(list) == 0 {
			return nil, cobra.ShellCompDirectiveDefault
		}

		return list, cobra.ShellCompDirectiveNoSpace
	}
}

// CompletePhrase returns a function that completes one of the verbs, and then a service.
func CompletePhrase(h *reach.Host, verbs []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return verbs, cobra.ShellCompDirectiveNoFileComp
		}

		return Complete(h)(cmd, args, typed)
	}
}

// completions returns the names that begin with what the user has typed, and that are not among the arguments yet.
func completions(st api.Status, args []string, typed string) []string {
	list := serviceNames(st)
	if strings.HasPrefix(typed, "/") {
		list = nil
		for _, i := range st.Instances {
			list = append(list, i.Path)
		}
	}

	return slices.DeleteFunc(list, func(name string) bool {
		return !strings.HasPrefix(name, typed) || slices.Contains(args, name)
	})
}

// statusToComplete returns the status of the deployment that the flags of a command choose, or else the services of the
// files. It starts no manager, and asks the user nothing.
func statusToComplete(cmd *cobra.Command, h *reach.Host) api.Status {
	reference := appdir.ModelOf(flagValue(cmd, "site"))
	switch environment := cmp.Or(flagValue(cmd, "at"), os.Getenv(appdir.EnvironmentVariable)); environment {
	case "":
	case appdir.Local:
		reference = cmp.Or(reference, appdir.Current())
	default:
		reference = deployment.In(cmp.Or(reference, appdir.Current()), environment)
	}

	reference, err := h.ChooseReference(reference)
	if err != nil {
		return api.Status{}
	}

	ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
	defer cancel()

	dir, environment := deployment.SplitReference(reference)
	if st, err := h.StatusIn(ctx, dir, environment); err == nil && len(st.Instances) > 0 {
		return st
	}

	return FromFiles(dir)
}

// flagValue returns the value of a flag, or "" if the command does not have the flag.
func flagValue(cmd *cobra.Command, name string) string {
	if flag := cmd.Flags().Lookup(name); flag != nil {
		return flag.Value.String()
	}
	return ""
}
