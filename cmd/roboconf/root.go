package main

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/runtime/build"
	"github.com/roboconf/workbench/tui/theme"
)

// oneSignal is how long a repeated signal counts as the same one, because timeout(1) signals the program and its
// process group, and npm forwards signals that the terminal already sent.
const oneSignal = 300 * time.Millisecond

// untilSignal returns a context that is cancelled by the next signal. If a signal has just ended ctx, its repetitions
// are ignored.
func untilSignal(ctx context.Context, signals <-chan os.Signal) (context.Context, context.CancelFunc) {
	next, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var same <-chan time.Time
	if ctx.Err() != nil {
		same = time.After(oneSignal)
	}
	go func() {
		for {
			select {
			case <-same:
				same = nil
			case <-signals:
				if same == nil {
					cancel()
				}
			case <-next.Done():
				return
			}
		}
	}()
	return next, cancel
}

// run runs the program and returns its exit code.
func run(args []string, s streams) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, func() { time.AfterFunc(oneSignal, stop) }) // a second Ctrl-C kills the program
	ctx, disconnect := withConnections(ctx, s)
	defer disconnect()
	root := rootCommand(s)
	root.SetArgs(args)
	ran, err := root.ExecuteContextC(ctx)
	var other exitCode
	switch {
	case errors.As(err, &other):
		return int(other)
	case err == nil:
		return exitFine
	case errors.Is(err, errProblems):
		return exitProblems
	case ctx.Err() != nil && !errors.Is(err, build.ErrInterrupted):
		s.say("%s: interrupted", ran.CommandPath())
		return exitUse
	}
	s.say("%s %v", stylesOf(s.colorErr).paint(theme.Severe, ran.CommandPath()+":"), err)
	return exitUse
}

// rootCommand builds the command tree. The documentation is generated from it.
func rootCommand(s streams) *cobra.Command {
	keepOrder()
	s.lang = new(languageFlag)
	plain, about, traced, domain := false, false, "", ""
	root := &cobra.Command{
		Use:   "roboconf [--trace FILE] [DIR]",
		Short: "Design, simulate, run and ship distributed applications",
		Long: "Roboconf Workbench: design a distributed application as a graph, simulate it,\n" +
			"run it in containers on this host, then push it to SSH hosts or a cloud.\n" +
			"\n" +
			"Commands work on the current folder. Name another application as the first\n" +
			"argument or with --site, and an environment with --at or --to.\n" +
			"\n" +
			"With a folder, opens the workbench on it; without one, shows the samples.\n" +
			"With --plain, or if TERM is dumb, reads commands and prints plain lines, for\n" +
			"screen readers and scripts.",
		Example:                    "  roboconf samples/lamp\n  echo simulate | roboconf --plain samples/lamp",
		Args:                       cobra.ArbitraryArgs,
		SilenceUsage:               true,
		SilenceErrors:              true,
		SuggestionsMinimumDistance: 2,
		RunE: func(cmd *cobra.Command, args []string) error {
			if about {
				_, err := io.WriteString(s.out, versionLine())
				return err
			}
			if err := rootArguments(cmd, args); err != nil {
				return err
			}
			return openWorkbench(cmd.Context(), s, args, traced, domain, plain)
		},
	}
	// The template of cobra for this would bring text/template, with which the linker keeps every method of every SDK.
	root.Flags().BoolVarP(&about, "version", "v", false, "version for roboconf")
	root.Flags().StringVar(&traced, "trace", "", "show a trace saved by sim, up or the workbench")
	root.Flags().StringVar(&domain, "domain", "", "labs join the deployment with this name, see roboconf up")
	addLanguage(root, s.lang)
	addPlain(root, &plain)
	root.SetIn(s.in)
	root.SetOut(s.out)
	root.SetErr(s.err)
	help := root.HelpFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		var text strings.Builder
		cmd.SetOut(&text)
		help(cmd, args)
		cmd.SetOut(s.out)
		_, _ = io.WriteString(s.out, s.styles().help(text.String())) // the reader is gone
	})
	root.SetFlagErrorFunc(flagError)
	addInGroups(root, commands(s))
	applyGrammar(root)
	return root
}

// commands returns all commands below the root.
func commands(s streams) []*cobra.Command {
	why, whatIf, logs, shell := whyCommand(s), whatIfCommand(s), logsCommand(s), shellCommand(s)
	open := openCommand(s)
	deployed := []*cobra.Command{
		downCommand(s), destroyCommand(s), backCommand(s), statusCommand(s), rulesCommand(s), driftCommand(s),
		historyCommand(s), orphansCommand(s), cleanCommand(s),
	}
	operating := []*cobra.Command{
		why, whatIf, logs, shell, lettersCommand(s), faultCommand(s), doCommand(s), runCommand(s), open, tokenCommand(s),
	}
	inEnvironments(s, slices.Concat(deployed, operating)...)
	ofFiles := []*cobra.Command{
		checkCommand(s), fmtCommand(s), inspectCommand(s), graphCommand(s), simCommand(s), upCommand(s), pushCommand(s),
		planCommand(s), diffCommand(s), calibrateCommand(s), doctorCommand(s), testCommand(s),
	}
	acceptSite(slices.Concat(deployed, ofFiles)...)
	prependApplication(why, func(args []string) bool { return len(args) > 1 })
	prependApplication(whatIf, beginsWithApplication)
	acceptApplication(logs)
	acceptApplication(shell)
	acceptApplication(open)
	return slices.Concat(deployed, operating, ofFiles, []*cobra.Command{
		initCommand(s), newCommand(s), addPackageCommand(s), packagesCommand(s), explainCommand(s), learnCommand(s),
		imageCommand(s), volumeCommand(s), secretCommand(s),
		loginCommand(s), logoutCommand(s),
		envCommand(s), trustCommand(s), bindCommand(s), withPortCommands(s, managersCommand(s)),
		lspCommand(s), versionCommand(s),
		agentCommand(s), manageCommand(s), serveCommand(s), brokerCommand(s),
	})
}
