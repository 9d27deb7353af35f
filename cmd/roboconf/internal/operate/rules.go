package operate

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/manager"
)

type rulesOptions struct {
	format  string
	history int
	page    int
}

// RulesCommand returns roboconf rules.
func RulesCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := rulesOptions{}
	cmd := &cobra.Command{
		Use:   "rules [DIR|NAME]",
		Short: "Show alerts, rules, schedules and probes",
		Long: "Shows the alerts of a deployment. For each rule and schedule, it then shows the last result, and " +
			"either when it can run next or why it cannot. It also shows a chart of what each probe measures, and " +
			"the commands that are running or queued.\n\n" +
			"A new rule starts in observation mode: until you accept it, it only reports when it would have run.\n\n" +
			"Exit code: 0 the manager is running; 1 it is not running; 2 the deployment could not be read.",
		Example: "  roboconf rules\n  roboconf do accept rules tomcats\n  roboconf do freeze rules",
		Args:    cli.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, h, args)
		},
	}

	cmd.Flags().StringVar(&o.format, "format", "text", "text or json")
	cmd.Flags().IntVar(&o.history, "history", 0, "also show this many past runs, with their instructions")
	cmd.Flags().IntVar(&o.page, "page", 1, "with --history, the page to show; higher pages have older runs")
	cli.CompleteWords(cmd, "format", "text", "json")

	return cmd
}

// run prints the automation of a deployment and, with --history, its past runs. It returns cli.ErrProblems if the
// manager is not running.
func (o rulesOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, args []string) error {
	if o.format != "text" && o.format != "json" {
		return i18n.Errorf("unknown format %q: use one of text, json", o.format)
	}
	if o.page < 1 || (o.page > 1 && o.history < 1) {
		return i18n.Errorf("--page starts at 1, and needs --history with the number of runs per page")
	}

	d, err := h.Choose(ctx, appdir.Named(args))
	if err != nil {
		return err
	}

	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	var stopped error
	if !st.Running {
		stopped = cli.ErrProblems
	}

	v, err := d.View(ctx)
	a := v.App.Automation
	if err != nil {
		return err
	}

	var past []api.Record
	if o.history > 0 {
		if past, err = d.PastCommands(ctx, d.Name, o.history, o.page); err != nil {
			return err
		}
	}

	if o.format == "json" {
		return cmp.Or(cli.WriteJSON(s.Out, rulesJSON{Automation: a, Running: st.Running, History: past}, ""), stopped)
	}

	s = s.Cleaned()
	if err := display.Rules(s, d.Selector(), a, st.Running, time.Now()); err != nil {
		return err
	}

	for _, r := range past {
		indent := map[bool]string{true: "    "}[r.Kind == "instruction"]
		s.Print("%s %s%s", r.At.Local().Format("2006-01-02 15:04:05"), indent, r.Text)
	}

	return stopped
}

// rulesJSON is the JSON output of roboconf rules. The scripts are left out, because the user has them as files.
type rulesJSON struct {
	manager.Automation
	Scripts struct{}     `json:"scripts,omitzero"`
	Running bool         `json:"running"` // whether the manager is running
	History []api.Record `json:"history,omitempty"`
}
