package operate

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/fault"
)

type faultOptions struct{ format string }

// FaultCommand returns roboconf fault.
func FaultCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := faultOptions{}
	cmd := &cobra.Command{
		Use:   "fault [FAULT [SERVICE|PATH] [AMOUNT]]",
		Short: "Inject faults into a deployment, or remove them",
		Long: "Injects a fault into a running deployment, then lists the active faults. Without arguments, it\n" +
			"only lists them. In place of MACHINE or PATH you can name a service. The fault then hits all its\n" +
			"replicas: their processes for crash, and their containers or hosts for the other faults.\n" +
			"\n" +
			fault.Table().Help() +
			"\n" +
			reach.ConfirmHelp +
			"All faults are removed when the manager of the deployment exits.",
		Example: "  roboconf fault crash web\n  roboconf fault delay /back 200ms\n" +
			"  roboconf fault broker restart\n  roboconf fault heal",
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd, s, h, args)
		},
		ValidArgsFunction: func(cmd *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			if len(args) == 1 && args[0] == "broker" {
				return []string{"restart", "start", "stop"}, cobra.ShellCompDirectiveNoFileComp
			}

			return names.CompletePhrase(h, append(fault.Table().Verbs(), "list"))(cmd, args, typed)
		},
	}

	cmd.Flags().String("site", "", appdir.SiteUsage)
	cmd.Flags().StringVar(&o.format, "format", "text", "text or json")
	cli.CompleteWords(cmd, "format", "text", "json")
	reach.AddConfirm(cmd)

	return cmd
}

// run injects or ends the fault that words describe, if there is one, and then lists the active faults.
func (o faultOptions) run(cmd *cobra.Command, s cli.Streams, h *reach.Host, words []string) error {
	ctx := cmd.Context()

	if o.format != "text" && o.format != "json" {
		return i18n.Errorf("unknown format %q: use one of text, json", o.format)
	}

	d, err := h.ChooseToChange(cmd, s)
	if err != nil {
		return err
	}

	var done i18n.Text // some faults leave nothing to list
	if line := strings.Join(words, " "); line != "" && line != "list" {
		if err := injectFault(ctx, d, words); err != nil {
			return err
		}

		done = i18n.Textf("%s: done", line)
	}

	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	if o.format == "json" {
		return cli.WriteJSON(s.Out, append([]api.Fault{}, st.Faults...), "")
	}

	if len(st.Faults) == 0 {
		s.Notify(i18n.Join("; ", done, i18n.Textf("%s has no active faults", d.Name)))
		return nil
	}

	var rows [][]string
	for _, a := range st.Faults {
		rows = append(rows, []string{a.Fault, display.Ago(a.Since), d.Selector().CommandWith("fault", a.Ends)})
	}

	return s.Styles().Table(s.Out, s.Texts("FAULT", "SINCE", "TO END IT"), rows, nil)
}

// injectFault injects or removes the fault that the words describe, once for each replica if they name a service.
func injectFault(ctx context.Context, d reach.Deployed, words []string) error {
	phrase, hasName := names.FindPhrase(words, func(line string) bool {
		_, err := fault.Read(line)
		return err == nil
	})

	lines := []string{strings.Join(words, " ")}
	if hasName {
		var err error
		if lines, err = expandPhrase(ctx, d, phrase); err != nil {
			return err
		}
	}

	confirmOnce(d.Client)

	for _, line := range lines {
		what, err := fault.Read(line)
		if err != nil {
			return err
		}

		if err := client.Post(ctx, d.Client, api.PostFault, api.FaultRequest{Fault: what.Fault()}); err != nil {
			return err
		}
	}

	return nil
}
