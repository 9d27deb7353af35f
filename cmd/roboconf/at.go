package main

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/deployment"
)

// inEnvironments gives commands the flag --at. They work on deployments in environments, wherever the manager of those runs.
func inEnvironments(s streams, commands ...*cobra.Command) {
	for _, cmd := range commands {
		inEnvironments(s, cmd.Commands()...)
		if cmd.RunE == nil {
			continue
		}
		at, run := "", cmd.RunE
		cmd.Flags().StringVar(&at, "at", "", "the environment of the application, see roboconf push")
		completeEnvironments(cmd, "at")
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if err := refuseEmpty(cmd, args); err != nil {
				return err
			}
			named := siteFlag(cmd)
			what := folderOf(args)
			if named != nil {
				what = cmp.Or(named.Value.String(), currentFolder())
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

// refuseEmpty returns an error if a command that can do harm got an empty word, such as an unset variable of the shell.
// Its default would concern something else, or everything.
func refuseEmpty(cmd *cobra.Command, args []string) error {
	blank := func(word string) bool { return strings.TrimSpace(word) == "" }
	empty := func(name string) bool {
		return cmd.Flags().Changed(name) && blank(cmd.Flags().Lookup(name).Value.String())
	}
	switch {
	case cmd.Flags().Lookup("confirm") == nil:
	case empty("at"):
		return errors.New("--at is empty: name an environment, or leave the flag out for this host")
	case empty("site"):
		return errors.New("--site is empty: name an application, or leave the flag out")
	case slices.ContainsFunc(args, blank) && (cmd.Name() != "do" || args[0] != "describe"):
		return errors.New("an argument is empty: give it a value, or leave it out")
	}
	return nil
}
