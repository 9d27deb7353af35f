package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/editor/workspace"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/properties"
	"github.com/roboconf/workbench/present/locale"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/environment/setup"
	"github.com/roboconf/workbench/runtime/target"
)

func envCommand(s streams) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "env",
		Short: "Add, list and remove environments",
		Long: "An environment is a place where an application runs besides this host: a cloud, hosts with SSH or a\n" +
			"container engine. It is two ordinary files in the folder .roboconf of the application.",
		Example: "  roboconf env add staging --on ec2\n  roboconf push --to staging",
	}
	cmd.AddCommand(envAddCommand(s), envListCommand(s), envPricesCommand(s), envRoleCommand(s), envRemoveCommand(s))
	for _, sub := range cmd.Commands() {
		sub.Flags().String("site", "", "the application, in place of DIR")
	}
	return cmd
}

// envApplication returns the application of a subcommand of env. args has its folder, or is empty.
func envApplication(cmd *cobra.Command, s streams, args []string) (setup.Application, error) {
	named := siteFlag(cmd).Value.String()
	if named != "" && len(args) > 0 {
		const text = "the application is named twice, as %s and by --site; leave one out"
		return setup.Application{}, fmt.Errorf(text, args[0])
	}
	dir := workspace.ProjectOf(cmp.Or(named, folderOf(args)))
	if err := isFolder(dir); err != nil {
		return setup.Application{}, err
	}
	if !isApplication(dir) && !isApplication(dir+"/src/main/model") {
		const text i18n.Text = "%s is not an application: it has no folder descriptor or graph; " +
			"roboconf new creates one"
		return setup.Application{}, errors.New(locale.In(language(s), text, dir))
	}
	return setupOf(dir, language(s)), nil
}

// listedEnvironment is a row of env list.
type listedEnvironment struct {
	Name     string   `json:"name"`
	On       string   `json:"on"` // as for --on
	Files    []string `json:"files"`
	Manager  string   `json:"manager"`
	Expires  string   `json:"expires,omitempty"`
	Deployed *bool    `json:"deployed"` // nil if that is not known
	Problem  string   `json:"problem,omitempty"`
}

func envListCommand(s streams) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use: "list [DIR]", Short: "List the environments of an application", Args: cobra.MaximumNArgs(1),
		Example: "  roboconf env list --format json",
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, args)
			if err != nil {
				return err
			}
			names := environment.List(a.Dir)
			list := make([]listedEnvironment, len(names))
			var work sync.WaitGroup
			for i, name := range names { // hosts of managers may take long to answer
				work.Go(func() { list[i] = describeEnvironment(cmd.Context(), a, name) })
			}
			if work.Wait(); format == "json" {
				return writeJSON(s.out, list, "  ")
			}
			return writeEnvironments(s, a.Dir, list)
		},
	}
	formatFlag(cmd, &format, "text or json", "text", "json")
	return cmd
}

func describeEnvironment(ctx context.Context, a setup.Application, name string) listedEnvironment {
	e, invalid := environment.Read(a.Dir, name)
	k, _ := setup.FindKind(e.Target["handler"])
	l := listedEnvironment{
		Name: name, On: cmp.Or(k.Name, e.Target["handler"]), Files: a.Files(name), Expires: e.Target[target.Expires],
		Manager: cmp.Or(managerHost(a.Dir, name), config.LocalManager),
	}
	deployed, err := a.Deployed(ctx, name)
	if err == nil {
		l.Deployed = &deployed
	}
	if err = cmp.Or(invalid, err); err != nil {
		l.Problem = properties.Message(err, a.Language)
	}
	return l
}

func writeEnvironments(s streams, dir string, list []listedEnvironment) error {
	if len(list) == 0 {
		s.tell("There is no environment. To add one: %s", addCommand(dir, "NAME"))
		return nil
	}
	lang := language(s)
	var rows [][]string
	for _, l := range list {
		state := i18n.Text("not known")
		if l.Deployed != nil {
			state = map[bool]i18n.Text{true: "deployed", false: "not deployed"}[*l.Deployed]
		}
		end := locale.In(lang, "no end")
		if l.Expires != "" {
			end = locale.In(lang, "expires after %s", l.Expires)
		}
		rows = append(rows, []string{l.Name, l.On, locale.In(lang, state), end, locale.In(lang, "manager: %s", l.Manager)})
	}
	err := s.styles().write(s.cleaned().out, nil, rows, nil)
	for _, l := range list {
		if l.Problem != "" {
			s.say("%s: %s", l.Name, l.Problem)
		}
	}
	return err
}

// addCommand returns the command that adds an environment, with its kinds. name is quoted already.
func addCommand(dir, name string) string {
	return selectorOf(dir, "").command("env add "+name) + " --on " + kindNames("|")
}

func envPricesCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: "prices NAME [DIR]", Short: "Fetch the prices for an environment again", Args: cobra.RangeArgs(1, 2),
		Long: "Fetches today's prices from Amazon or Azure, for example after you changed a size, and writes them\n" +
			"into .roboconf/prices with their date. Comments and the prices that you added or changed are kept.",
		Example: "  roboconf env prices staging", ValidArgsFunction: completeEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, args[1:])
			if err != nil {
				return err
			}
			c, err := a.FetchPrices(cmd.Context(), args[0])
			sayChanges(s, "wrote %s", c)
			return err
		},
	}
}

func envRemoveCommand(s streams) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME [DIR]", Short: "Delete the files of an environment", Args: cobra.RangeArgs(1, 2),
		Long: "Deletes the file of an environment, and its targets unless another environment uses them. Prices and\n" +
			"secrets are kept. It refuses while the application is deployed there, or has volumes in its cloud or cluster.",
		Example: "  roboconf env remove staging", ValidArgsFunction: completeEnvironmentName,
		RunE: func(cmd *cobra.Command, args []string) error {
			a, err := envApplication(cmd, s, args[1:])
			if err != nil {
				return err
			}
			c, err := a.Remove(cmd.Context(), args[0])
			sayChanges(s, "deleted %s", c)
			switch at := selectorOf(a.Dir, args[0]); {
			case errors.Is(err, setup.ErrDeployed):
				return fmt.Errorf("%w: %s", err, at.command("destroy"))
			case errors.Is(err, setup.ErrLeftovers):
				return fmt.Errorf("%w: %s --kept", err, at.command("clean"))
			}
			return err
		},
	}
}

func completeEnvironmentName(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveFilterDirs
	}
	return environment.List(currentFolder()), cobra.ShellCompDirectiveNoFileComp
}

// sayChanges prints a line for each file, then the notes.
func sayChanges(s streams, verb i18n.Text, c setup.Changes) {
	out := s.cleaned().out
	for _, file := range c.Files {
		fmt.Fprintln(out, locale.In(language(s), verb, file))
	}
	for _, note := range c.Notes {
		fmt.Fprintln(out, note)
	}
}
