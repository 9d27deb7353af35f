package main

import (
	"cmp"
	"context"
	"os"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/roboconf/workbench/runtime/deployment"
)

// showPlan prints what up would do and the digest for --apply. It changes nothing.
func (o upOptions) showPlan(ctx context.Context, s streams, dir string) error {
	if err := o.check(); err != nil {
		return err
	}
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return err
	}
	dir = deployedAs(root, dir)
	out := newUpWriter(s, o.selector(dir), o.format)
	p, err := deployment.ReadPlan(ctx, o.planning(root, dir, out.say))
	if err != nil {
		return o.refused(ctx, s, dir, err)
	}
	out.plan(p)
	if o.diff {
		if !p.Empty || p.Retargeted || len(p.Unknown) > 0 {
			return errProblems
		}
		return nil
	}
	if o.environment != "" {
		find := func() (deployment.Record, error) { return hostAt(root).Find(deployment.In(dir, o.environment)) }
		out.foresee(ctx, cmp.Or(o.draft, dir), o.environment, o.restart, p, find)
	}
	if p.Blocked() != nil || len(p.Refused) > 0 {
		out.say("this plan is refused, for the reasons that it lists")
		return errProblems
	}
	if !out.json && !p.Empty {
		out.print("the digest of this plan is %s; to apply it: %s", p.Digest,
			out.of.apply(append(o.flagsOfPlan, "--apply", p.Digest)...))
	}
	return nil
}

// flagsOfPlan returns the flags that the user gave for a plan, without those that select or display it.
func flagsOfPlan(cmd *cobra.Command) (flags []string) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		switch {
		case slices.Contains([]string{"plan", "format", "to", "site", "as", "draft", "lang"}, f.Name):
		case f.Value.Type() != "bool":
			flags = append(flags, "--"+f.Name, f.Value.String())
		case f.Value.String() == "true":
			flags = append(flags, "--"+f.Name)
		}
	})
	return flags
}

// selector returns the selector of the application in a folder.
func (o upOptions) selector(dir string) selector { return selectorOf(cmp.Or(o.as, dir), o.environment) }

// planning returns the options with which a plan is read.
func (o upOptions) planning(root, dir string, progress func(string)) deployment.Options {
	return deployment.Options{
		Platforms: platforms(),
		Root:      root, Source: dir, Domain: o.domain, Environment: o.environment, Target: o.target, Machines: o.machines, Recipes: o.recipes, Progress: progress,
		Unadmitted: o.plan && o.as != "", Restart: o.restart, Draft: o.draft,
	}
}

// checkRetargeted refuses the digest of another plan before the manager gets new targets: it would keep them, although nothing is applied.
func (o upOptions) checkRetargeted(ctx context.Context, root, dir string) error {
	options := o.planning(root, dir, nil)
	if o.apply == "" || o.environment == "" {
		return nil
	}
	if f, err := hostAt(root).Find(deployment.In(dir, o.environment)); err != nil || !options.Retargets(f) {
		return nil // the manager compares the digest
	}
	p, err := deployment.ReadPlan(ctx, options)
	if err != nil {
		return err
	}
	return p.Is(o.apply)
}
