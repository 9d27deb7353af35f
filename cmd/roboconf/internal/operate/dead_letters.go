package operate

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/locale"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

type deadLettersOptions struct {
	site, format string
	limit        int
}

// LettersCommand returns roboconf dead-letters.
func LettersCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := deadLettersOptions{}

	cmd := &cobra.Command{
		Use:   "dead-letters",
		Short: "Manage messages that could not be processed",
		Long: "A message becomes a dead letter when its receiver cannot read it, or when the broker gives up on " +
			"delivering it. Up to 10,000 dead letters are kept for 7 days, each with the reason. You can list, show, " +
			"replay and delete them.",
		Args: cobra.NoArgs,
	}

	cmd.PersistentFlags().StringVar(&o.site, "site", "", appdir.SiteUsage)
	cmd.PersistentFlags().StringVar(&o.format, "format", "text", "text or json")
	cli.CompleteWords(cmd, "format", "text", "json")

	list := &cobra.Command{
		Use:   "list",
		Short: "List dead letters, oldest first",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return o.run(cmd.Context(), s, h, api.LetterRequest{Do: "list", Most: o.limit})
		},
	}

	list.Flags().IntVar(&o.limit, "most", 100, "maximum number of dead letters to list")

	show := &cobra.Command{
		Use:   "show REF...",
		Short: "Show dead letters and their content",
		Args:  cli.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, h, api.LetterRequest{Do: "show", Names: args})
		},
	}

	cmd.AddCommand(list, show,
		o.changeCommand(s, h, "replay", "Resend dead letters to their original receivers"),
		o.changeCommand(s, h, "purge", "Delete dead letters"))
	return cmd
}

// changeCommand returns a subcommand that applies an action to the given dead letters, or to all of them with --all.
func (o *deadLettersOptions) changeCommand(s cli.Streams, h *reach.Host, do, short string) *cobra.Command {
	all := false
	cmd := &cobra.Command{
		Use:   do + " (REF... | --all)",
		Short: short,
		RunE: func(cmd *cobra.Command, args []string) error {
			if all == (len(args) > 0) {
				return i18n.Errorf("%s: give the references of dead letters, or --all", do)
			}
			return o.run(cmd.Context(), s, h, api.LetterRequest{Do: do, Names: args})
		},
	}

	cmd.Flags().BoolVar(&all, "all", false, "select all dead letters")
	return cmd
}

// run sends a request about dead letters to the manager, and prints the answer.
func (o *deadLettersOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, q api.LetterRequest) error {
	if o.format != "text" && o.format != "json" {
		return i18n.Errorf("unknown format %q: use one of text, json", o.format)
	}

	d, err := h.Choose(ctx, o.site)
	if err != nil {
		return err
	}

	found, err := client.Get(ctx, d.Client, api.PostLetters, q)
	if err != nil {
		return err
	}

	if o.format == "json" {
		return cli.WriteJSON(s.Out, found, "")
	}

	s = s.Cleaned()
	switch q.Do {
	case "list":
		return listLetters(s, found)
	case "show":
		for _, l := range found.List {
			s.Print("%s  %s %s\n  from queue %s at %s: %s\n  published to %s with %s, %d bytes\n%s", l.Ref,
				cmp.Or(l.Type, s.Text("(no type)")), l.ID,
				l.Queue, l.At.Local().Format("2006-01-02 15:04:05"),
				strings.TrimSpace(l.Reason+" "+l.Detail), l.Exchange, l.Key, l.Size, l.Body)
		}
		return nil
	}

	_, err = fmt.Fprintf(s.Out, "%s: %s\n", q.Do,
		locale.Count(s.Language(), found.Count, "%d dead letter", "%d dead letters"))
	return err
}

func listLetters(s cli.Streams, found api.Letters) error {
	if len(found.List) == 0 {
		s.Notify("no dead letters")
		return nil
	}

	var rows [][]string
	for _, l := range found.List {
		rows = append(rows, []string{
			l.Ref, cmp.Or(l.Type, "-"), display.Ago(l.At), strings.TrimSpace(l.Reason + " " + l.Detail),
			fmt.Sprint(l.Size), l.Queue,
		})
	}

	return s.Styles().Table(s.Out, s.Texts("REF", "TYPE", "AGE", "REASON", "BYTES", "QUEUE"), rows, nil)
}
