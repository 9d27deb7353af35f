package main

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/help"
	"github.com/roboconf/workbench/docs/start"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/tui/theme"
)

// addHelp adds --help, roboconf help and roboconf completion. Nothing is translated before one of them runs.
func addHelp(root *cobra.Command, s cli.Streams) {
	root.SetHelpFunc(func(cmd *cobra.Command, _ []string) {
		if cmd.HasParent() {
			printHelp(s, cmd)
			return
		}

		highlight := func(title string) string { return s.Styles().Paint(theme.TitleFocused, title) }
		_, _ = io.WriteString(s.Out, help.In(s.Language()).Overview(cmd, highlight)) // the reader has closed the pipe
	})

	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) {
		if cmd.Name() == cobra.ShellCompRequestCmd && s.Language() != diag.English {
			help.In(s.Language()).Completions(root)
		}
	}

	root.SetHelpCommand(helpCommand(s))
	root.InitDefaultHelpCmd()
	root.InitDefaultCompletionCmd()

	completion, _, _ := root.Find([]string{"completion"}) // it was just added
	completion.Long = "Prints the script with which a shell completes commands, flags and names. " +
		"Put the line for your shell into its startup file. Bash needs the package bash-completion, and zsh compinit."
	for _, shell := range completion.Commands() {
		shell.Example = "  " + completionSetupCommands[shell.Name()]
		shell.Long = completion.Long
		completion.Example += shell.Example + "\n"
	}
}

// printHelp prints the whole help of a command.
func printHelp(s cli.Streams, cmd *cobra.Command) {
	_, _ = io.WriteString(s.Out, s.Styles().Help(help.In(s.Language()).Page(cmd))) // the reader has closed the pipe
}

// completionSetupCommands has the command that loads the completion into each shell, as cobra documents it.
var completionSetupCommands = map[string]string{
	"bash":       "source <(roboconf completion bash)",
	"zsh":        "source <(roboconf completion zsh)",
	"fish":       "roboconf completion fish | source",
	"powershell": "roboconf completion powershell | Out-String | Invoke-Expression",
}

// helpCommand returns the command "help", which prints the help of a command, or fails with advice if the command is
// unknown. Its subcommand "tutorial" prints the tutorial in the user's language.
func helpCommand(s cli.Streams) *cobra.Command {
	all := false
	cmd := &cobra.Command{
		Use:     "help [COMMAND]",
		Short:   "Show the help of a command, or the tutorial",
		Example: "  roboconf help --all\n  roboconf help env add\n  roboconf help tutorial | less",
		RunE: func(cmd *cobra.Command, args []string) error {
			topic, rest, err := cmd.Root().Find(args)
			switch {
			case err != nil:
				return err
			case all && len(rest) == 0:
				printHelp(s, topic)
				return nil
			case len(rest) == 0 || !topic.HasSubCommands():
				return topic.Help()
			case topic.HasParent():
				return cli.UnknownSubcommand(topic, rest)
			}

			return i18n.Errorf("unknown command %q; %s", rest[0], commandAdvice(topic, rest))
		},
		ValidArgsFunction: completeHelpTopics,
	}

	cmd.Flags().BoolVarP(&all, "all", "a", false, "list all commands")
	cmd.AddCommand(&cobra.Command{
		Use:     "tutorial",
		Aliases: []string{"tutoriel"},
		Args:    cobra.NoArgs,
		Short:   "Show the tutorial: from a program to its deployment",
		RunE: func(*cobra.Command, []string) error {
			page := start.Tutorial
			if s.Language() == diag.French {
				page = start.FrenchTutorial
			}

			_, err := io.WriteString(s.Out, help.Markdown(page))
			return err
		},
	})

	return cmd
}

// completeHelpTopics completes the arguments of roboconf help with the visible commands that begin with prefix.
func completeHelpTopics(cmd *cobra.Command, args []string, prefix string) (names []string, _ cobra.ShellCompDirective) {
	if topic, rest, err := cmd.Root().Find(args); err == nil && len(rest) == 0 {
		for _, sub := range topic.Commands() {
			if !sub.Hidden && strings.HasPrefix(sub.Name(), prefix) {
				names = append(names, cobra.CompletionWithDesc(sub.Name(), sub.Short))
			}
		}
	}

	return names, cobra.ShellCompDirectiveNoFileComp
}
