package operate

import (
	"cmp"
	"context"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/operation"
)

// DoCommand returns roboconf do.
func DoCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "do OPERATION [SERVICE|PATH]",
		Short: "Send a low-level operation to a deployment",
		Long: "Sends one operation to a running deployment, and returns as soon as it is accepted. Use\n" +
			"roboconf status to follow its progress. In place of PATH you can name a service, which means\n" +
			"all its replicas. To run a script from the commands/ folder, use roboconf run.\n" +
			"\n" +
			operation.Table().Help() +
			"\n" +
			"\"abort rollout\" rolls back to the last successful release. It fails with exit code 2 if no rollout\n" +
			"is in progress, or if the rollout can no longer be undone.\n" +
			"Stopping, restarting, undeploying and controlling a rollout can cause downtime.\n" +
			reach.ConfirmHelp,
		Example:           "  roboconf do restart web\n  roboconf do stop /back/mysql\n  roboconf do pause rollout",
		Args:              cli.MinimumNArgs(1),
		ValidArgsFunction: names.CompletePhrase(h, operation.Table().Verbs()),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runDo(cmd, s, h, args)
		},
	}

	cmd.Flags().String("site", "", appdir.SiteUsage)
	reach.AddConfirm(cmd)
	return cmd
}

// runDo sends the operation that the words describe, once for each replica if they name a service.
func runDo(cmd *cobra.Command, s cli.Streams, h *reach.Host, words []string) error {
	ctx := cmd.Context()

	phrase, hasName := names.FindPhrase(words, func(line string) bool {
		_, err := operation.Read(line)
		return err == nil
	})

	lines := []string{strings.Join(words, " ")}
	if _, err := operation.Read(lines[0]); err != nil && !hasName {
		return err
	}

	d, err := h.ChooseToChange(cmd, s)
	if err != nil {
		return err
	}

	confirmOnce(d.Client)

	if hasName {
		if lines, err = expandPhrase(ctx, d, phrase); err != nil {
			return err
		}
	}

	for _, line := range lines {
		op, err := operation.Read(line)
		if err != nil {
			return err
		}

		for _, op := range onServicesOfMachine(ctx, d, op) {
			if err := d.Operate(ctx, op); err != nil {
				return err
			}

			reportAccepted(ctx, s, d, op)
		}
	}

	return nil
}

// expandPhrase returns the lines that a phrase with a name stands for in a deployment.
func expandPhrase(ctx context.Context, d reach.Deployed, phrase names.Phrase) ([]string, error) {
	st, err := d.Status(ctx)
	if err != nil {
		return nil, err
	}

	return phrase.Lines(st)
}

// confirmOnce makes a client remember the user's confirmation, because a service needs a request for each replica.
func confirmOnce(c *client.Client) {
	ask := c.Confirm
	c.Confirm = func(ctx context.Context, question error) (string, error) {
		answer, err := ask(ctx, question)
		if err == nil {
			c.Caller.Confirmed = answer
		}
		return answer, err
	}
}

// onServicesOfMachine turns the restart of a machine, which a manager refuses, into a restart of each service on it.
// It returns any other operation unchanged.
func onServicesOfMachine(ctx context.Context, d reach.Deployed, op operation.Op) []operation.Op {
	restart, isRestart := op.(operation.Restart)
	if !isRestart {
		return []operation.Op{op}
	}

	st, _ := d.Status(ctx) // the operation fails for the same reason, and reports it

	var ops []operation.Op
	for _, service := range st.Services() {
		for _, replica := range service.Replicas {
			if replica.Host.Path == restart.Path && path.Dir(replica.Path) == restart.Path {
				ops = append(ops, operation.Restart{Path: replica.Path})
			}
		}
	}

	if len(ops) == 0 {
		return []operation.Op{op}
	}

	return ops
}

// reportAccepted tells the user what the manager has accepted.
func reportAccepted(ctx context.Context, s cli.Streams, d reach.Deployed, op operation.Op) {
	status := d.Selector().Command("status")

	switch op.(type) {
	case manager.PauseRollout:
		s.Notify("The rollout is paused. Steps that have already started will finish.")
	case manager.ContinueRollout, manager.PromoteRollout:
		s.Notify("The rollout continues. To follow it: %s", status)
	case manager.AbortRollout:
		s.Notify("The rollout is aborted. To follow the rollback: %s", status)
	default:
		s.Notify("Accepted: %s", cmp.Or(operation.Table().Text(op), i18n.Raw(operation.Name(op))))
	}

	if raise, ok := op.(manager.Raise); ok {
		if v, err := d.View(ctx); err == nil { // the operation was accepted either way
			appfiles.WarnOfEvent(s, v.App.Automation.Scripts, raise.Event)
		}
	}
}
