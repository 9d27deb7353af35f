package simulate

import (
	"bytes"
	"context"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/checker/report"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/editor/lsp"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/simulator"
)

type lspOptions struct {
	logFile string
	stdio   bool
	// clientPID is the process ID of the editor, as passed by vscode-languageclient.
	clientPID int
	// otherTransports are the values of unsupportedTransportFlags.
	otherTransports [3]string
}

// unsupportedTransportFlags are the flags with which vscode-languageclient selects other transports than stdio.
var unsupportedTransportFlags = [3]string{"socket", "pipe", "node-ipc"}

// LspCommand returns roboconf lsp.
func LspCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	var o lspOptions
	cmd := &cobra.Command{
		Use:   "lsp [--log FILE] [--lang en|fr]",
		Short: "Run the language server for your editor",
		Long: "Runs a language server (LSP 3.17) on the standard input and output. It is meant to be started by your " +
			"editor, and covers all applications and reusable recipes in the folders that are open there. See " +
			"docs/editors to set up Neovim, VS Code, Helix or Emacs.\n\n" +
			"Exit code: 0 the editor sent shutdown and then exit; 1 it sent exit without shutdown; 2 the server " +
			"could not run.",
		Example: "  roboconf lsp\n  roboconf lsp --log /tmp/roboconf-lsp.log --lang fr",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return o.run(cmd.Context(), s, h)
		},
	}

	f := cmd.Flags()
	f.StringVar(&o.logFile, "log", "", "append a debug log to this file")
	f.BoolVar(&o.stdio, "stdio", true,
		"use the standard input and output (always on; accepted because some editors pass it)")
	f.IntVar(&o.clientPID, "clientProcessId", 0, "exit when the process with this ID exits (some editors pass it)")

	for i, way := range unsupportedTransportFlags {
		f.StringVar(&o.otherTransports[i], way, "", "")
		if err := f.MarkHidden(way); err != nil {
			panic(err) // the flag was just defined
		}
	}

	f.Lookup("node-ipc").NoOptDefVal = "asked for"
	return cmd
}

// run serves the Language Server Protocol on the standard streams, until the editor exits.
func (o lspOptions) run(ctx context.Context, s cli.Streams, h *reach.Host) error {
	for i, way := range unsupportedTransportFlags {
		if o.otherTransports[i] != "" {
			return i18n.Errorf("serve the editor: --%s is not supported, only the standard input and output; "+
				"set the transport of the client to stdio", way)
		}
	}

	if !o.stdio {
		return i18n.Errorf("serve the editor: --stdio=false is not supported")
	}

	logger := slog.New(slog.DiscardHandler)
	if o.logFile != "" {
		file, err := os.OpenFile(o.logFile, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err != nil {
			return i18n.Errorf("open the log %s: %w", o.logFile, cli.Cause(err))
		}
		defer file.Close()
		logger = slog.New(slog.NewTextHandler(file, nil))
	}

	code, err := lsp.Serve(ctx, s.In, s.Out, lsp.Options{
		Version:  h.Version,
		Language: s.Language(),
		Log:      logger,
		Simulate: simulateText,
		Parent:   o.clientPID,
	})

	switch {
	case err != nil:
		return i18n.Errorf("serve the editor: %w", err)
	case code != cli.ExitFine:
		return cli.ErrProblems
	}

	return nil
}

// simulateText simulates the deployment of the text in an editor, and returns the output of roboconf sim.
func simulateText(ctx context.Context, dir string, r *load.Result, problems []diag.Problem) (string, error) {
	if check.Blocked(problems) || !r.HasGraph {
		return "", i18n.Errorf("simulate %s: it has %s; fix the severe ones first", filepath.Base(dir),
			report.Count(problems, diag.English))
	}

	p, err := appfiles.ReadProfile(dir)
	if err != nil {
		return "", err
	}

	limits, err := appfiles.ReadLimits(dir)
	if err != nil {
		return "", err
	}

	settings := simulator.Options{Seed: 1, Profile: p, Limits: limits}
	report, err := cli.Interruptible(ctx, func() *simulator.Report { return simulator.Run(r.App, settings) })
	if err != nil {
		return "", err
	}

	var b bytes.Buffer
	err = reportRun(cli.Streams{Out: &b}, report)
	return b.String(), err
}
