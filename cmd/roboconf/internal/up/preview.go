package up

import (
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/workflow"
)

// showPlan prints what the command would do, and the ID for --apply. It does not change the deployment.
func (r *runner) showPlan(ctx context.Context) error {
	p, err := r.workflow.Plan(ctx, r.workflowRequest(), r.view.show)
	if err != nil {
		return err
	}

	if r.diff {
		return r.showDiff(ctx, p)
	}

	if !p.New && !r.output.isDetailed() {
		st, _ := r.client.Status(ctx) // without it, the plan has paths instead of the names of services
		r.view.begin(ctx, st)
	}

	r.view.show(workflow.Planned{Proposal: p})

	if p.Blocked() != nil || len(p.Refused) > 0 {
		r.out.notify("This plan is refused, for the reasons above.")
		return cli.ErrProblems
	}

	switch {
	case r.out.json, p.Empty:
	case r.output.isDetailed():
		r.out.print("the digest of this plan is %s; to apply it: %s", p.Digest, r.applyCommand(p.Digest))
	default:
		r.out.print("To apply exactly this plan: %s", r.applyCommand(p.Digest))
	}

	return nil
}

// applyCommand returns the command line that applies the plan with a digest.
func (r *runner) applyCommand(digest string) string {
	words := slices.Concat(r.source.Services, r.flagsOfPlan, []string{"--apply", digest})

	if r.isOlderCommand && r.request.NoRollback { // push --or-back=false
		words = append(words, "--no-rollback")
	}

	switch {
	case r.request.Back && r.request.Release != 0:
		return r.out.selector.CommandWith("rollback", strconv.Itoa(r.request.Release)+" "+shellword.Join(words...))
	case r.request.Back:
		return r.out.selector.CommandWith("rollback", shellword.Join(words...))
	}

	return r.out.selector.Apply(words...)
}

// showDiff prints a plan, followed by the lines of files that it changes. It returns cli.ErrProblems if the deployment
// differs from the files or its state is unknown. The changed lines have no influence on that result.
func (r *runner) showDiff(ctx context.Context, p workflow.Proposal) error {
	if !p.New && !p.Same {
		d, err := client.Get(ctx, r.client, api.GetDiff, api.DiffQuery{Digest: p.Digest})
		if err != nil {
			r.out.notify("The changed lines are not available: %s", err)
		} else if len(d.Files)+len(d.Values)+len(d.Images) > 0 {
			r.out.diff = &d
		}
	}

	p.Rehearsal = nil
	r.view.show(workflow.Planned{Proposal: p})

	if r.out.diff != nil && !r.out.json {
		r.out.print("")
		display.Diff(r.out.streams, *r.out.diff)
	}

	if !p.Empty || p.Retargeted || len(p.Unknown) > 0 || len(p.Behind) > 0 || len(p.ChangedSettings) > 0 {
		return cli.ErrProblems
	}

	return nil
}

// flagsWithoutEffectOnPlan only select the deployment, control the output, or give consent.
var flagsWithoutEffectOnPlan = []string{
	"plan", "faults", "format", "events", "to", "at", "site", "as", "lang", "upgrade", "yes", "release", "or-back",
}

// flagsOfPlan returns the flags that the user has set and that affect a plan.
func flagsOfPlan(cmd *cobra.Command) (flags []string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		list, isList := f.Value.(pflag.SliceValue)

		switch {
		case !cli.HasOwnValue(f), slices.Contains(flagsWithoutEffectOnPlan, f.Name):
		case isList:
			for _, value := range list.GetSlice() {
				flags = append(flags, "--"+f.Name, value)
			}
		case f.Value.Type() != "bool":
			flags = append(flags, "--"+f.Name, f.Value.String())
		case f.Value.String() == "true":
			flags = append(flags, "--"+f.Name)
		}
	})

	return flags
}
