package up

import (
	"cmp"
	"context"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/server"
)

// showPlan prints what up would do and the digest for --apply. It changes nothing.
func (o options) showPlan(ctx context.Context, s cli.Streams, dir string) error {
	if err := o.validate(); err != nil {
		return err
	}

	out := newWriter(s, o.selector(dir), o.format)
	out.showFaults = o.showFaults

	remoteOptions := remote.Options{Progress: out.progress, Allow: reach.Consent(dir, o.trust)}
	d, disconnect, err := o.host.Connect(deployment.In(dir, o.environment), remoteOptions,
		func(g *server.Gateway) {
			g.Options.Progress = out.progress
			g.Folder = true
		})
	if err != nil {
		return err
	}
	defer disconnect()

	o.deployed = d
	files, err := appfiles.Template(s, dir, o.userDir)
	if err == nil && !o.back {
		err = o.imageBuild(dir, out.progress).Run(ctx, files)
	}

	if err != nil {
		return err
	}

	c := d.Client
	p, err := client.Get(ctx, c, api.GetPlan, o.planQuery())
	if err != nil {
		return err
	}

	if o.diff {
		return out.showDiff(ctx, c, p)
	}

	out.printPlan(p, o.rehearse(ctx, c, p))

	if p.Blocked() != nil || len(p.Refused) > 0 {
		out.notify("this plan is refused, for the reasons that it lists")
		return cli.ErrProblems
	}

	if !out.json && !p.Empty {
		out.print("the digest of this plan is %s; to apply it: %s", p.Digest,
			out.selector.Apply(append(o.flagsOfPlan, "--apply", p.Digest)...))
	}

	return nil
}

// showDiff prints a plan, followed by the lines of files that it changes. It returns cli.ErrProblems if the environment
// differs from the files or its state is unknown. The changed lines have no influence on that result.
func (w *writer) showDiff(ctx context.Context, c *client.Client, p api.Plan) error {
	if !p.New && !p.Same {
		d, err := client.Get(ctx, c, api.GetDiff, api.DiffQuery{Digest: p.Digest})
		if err != nil {
			w.notify("the changed lines are not available: %s", err)
		} else if len(d.Files)+len(d.Values)+len(d.Images) > 0 {
			w.diff = &d
		}
	}

	w.printPlan(p, nil)

	if w.diff != nil && !w.json {
		w.print("")
		display.Diff(w.streams, *w.diff)
	}

	if !p.Empty || p.Retargeted || len(p.Unknown) > 0 || len(p.Behind) > 0 || len(p.ChangedSettings) > 0 {
		return cli.ErrProblems
	}

	return nil
}

// flagsOfPlan returns the flags that the user has set and that affect a plan. It leaves out the flags that only select
// the deployment or control the output.
func flagsOfPlan(cmd *cobra.Command) (flags []string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch {
		case !cli.HasOwnValue(f):
		case slices.Contains([]string{"plan", "faults", "format", "to", "site", "as", "lang", "upgrade"}, f.Name):
		case f.Value.Type() != "bool":
			flags = append(flags, "--"+f.Name, f.Value.String())
		case f.Value.String() == "true":
			flags = append(flags, "--"+f.Name)
		}
	})

	return flags
}

// selector returns the selector of the application in a folder.
func (o options) selector(dir string) appdir.Selector {
	return appdir.SelectorOf(cmp.Or(o.userDir, dir), o.environment)
}

func (o options) planQuery() api.PlanQuery {
	return api.PlanQuery{
		Choices:    o.choices(),
		Back:       o.back,
		Release:    o.release,
		Restart:    o.restart,
		Live:       o.watch,
		AtOnce:     o.atOnce,
		FreePorts:  o.freePorts,
		NoRollback: o.noRollback,
		Unadmitted: o.planOnly && o.userDir != "",
	}
}

// rehearse asks the manager to simulate a plan. It returns nil if the plan needs no rehearsal or the request fails,
// because a plan can be applied without one.
func (o options) rehearse(ctx context.Context, c *client.Client, p api.Plan) *api.Rehearsal {
	q, wanted := p.RehearsalIn(o.environment)
	if !wanted {
		return nil
	}

	q.Quick = q.Quick || o.watch

	r, err := client.Get(ctx, c, api.GetRehearsal, q)
	if err != nil {
		return nil
	}

	return &r
}

// printConflict prints why no plan is possible, and what the user can do to get one.
func (w *writer) printConflict(c api.Conflict) {
	w.lockAndErase()
	defer w.mu.Unlock()
	display.Conflict(w.streams, c)
}

// printRehearsal prints the effects of a plan that the users of the application will notice. With --faults, it also
// prints what a fault would do.
func (w *writer) printRehearsal(r api.Rehearsal) {
	if w.json {
		w.printJSON(jsonLine{Rehearsal: &r})
		return
	}

	w.lockAndErase()
	defer w.mu.Unlock()

	display.Rehearsal(w.streams, r, w.showFaults)
}

func (w *writer) printPlanLines(lines []planline.Line) {
	w.lockAndErase()
	defer w.mu.Unlock()
	display.PlanLines(w.streams, lines)
}
