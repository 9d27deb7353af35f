package simulate

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/appfiles"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/reach"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/bind"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/whatif"
	"github.com/roboconf/workbench/tui/theme"
)

type whyOptions struct {
	seed     uint64
	format   string
	simulate bool
}

// WhyCommand returns roboconf why.
func WhyCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := whyOptions{}
	cmd := &cobra.Command{
		Use:   "why [--seed N] [--format text|json] [DIR|NAME] PATH",
		Short: "Explain why an instance is not started, and how to fix it",
		Long: "If the application is deployed, explains the current state of the instance. Otherwise, or with --simulate, shows what\n" +
			"it needs and which instances export it, then simulates the deployment and shows when the instance " +
			"starts. If it does not start, shows\n" +
			"the reason and the smallest change that fixes it.\n" +
			"A deployed machine is explained with the instances on it; the exit code is about the machine alone.\n" +
			"Exit code: 0 it is started, or starts in the simulation, 1 it does not or that is not known, 2 the command could not run.",
		Example: "  roboconf new lamp --from lamp\n  roboconf why lamp /app1/tomcat/guestbook",
		Args:    cli.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd.Context(), s, h, args[0], args[1])
		},
	}

	cmd.Flags().Uint64Var(&o.seed, "seed", 1, "seed of the random numbers")
	cmd.Flags().BoolVar(&o.simulate, "simulate", false, "answer from a simulation, even if the application is deployed")
	cmd.Flags().StringVar(&o.format, "format", "text", "text or json")
	cli.CompleteWords(cmd, "format", "text", "json")

	return cmd
}

// run explains the instance at path from its deployment if there is one, and from a simulation otherwise.
func (o whyOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, named, path string) error {
	write, known := map[string]func(cli.Streams, whyView) error{"text": writeWhy, "json": writeWhyJSON}[o.format]
	if !known {
		return i18n.Errorf("unknown format %q: use one of text, json", o.format)
	}

	path = "/" + strings.TrimPrefix(path, "/") // the model accepts both forms, but a run needs the slash
	dir := cmp.Or(named, appdir.Current())
	if !o.simulate {
		var err error
		if dir, err = h.ChooseReference(named); err != nil {
			return err
		}

		if v, there, err := explainDeployed(ctx, h, dir, path); there || err != nil {
			return o.printAnswer(s, v, write, err)
		}
	}

	app, settings, err := appfiles.LoadRunnable(s, dir)
	if err != nil {
		return err
	}
	if model.Find(app.Instances, path) == nil {
		return i18n.Errorf("find %s in %s: no such instance; there are %s",
			path, dir, strings.Join(firstInstancePaths(app), ", "))
	}

	settings.Seed = o.seed
	v, err := explainInstance(ctx, app, settings, path)
	return o.printAnswer(s, v, write, err)
}

// printAnswer prints v unless err is set. It returns cli.ErrProblems if the instance is not started.
func (o whyOptions) printAnswer(s cli.Streams, v whyView, write func(cli.Streams, whyView) error, err error) error {
	if err != nil {
		return err
	}

	if o.format == "text" {
		s = s.Cleaned()
	}

	if err := write(s, v); err != nil {
		return err
	}

	if !v.Started {
		return cli.ErrProblems
	}

	return nil
}

// explainDeployed asks the deployment, which is found by folder or name, to explain an instance. found is false if
// there is no deployment, or if a lab does not have the instance.
func explainDeployed(ctx context.Context, h *reach.Host, reference, path string) (v whyView, found bool, err error) {
	d, found, err := h.MaybeDeployed(ctx, reference)
	if !found {
		return v, false, err
	}

	e, err := client.Get(ctx, d.Client, api.GetWhy, api.PathQuery{Path: path})
	if errors.Is(err, api.ErrNoInstance) && d.Environment == "" {
		return v, false, nil
	}
	if err != nil {
		return v, false, err
	}

	state, since := e.Now()
	v = whyView{
		Path:      path,
		Component: e.Component,
		Parent:    model.Parent(path),
		Needs:     []needView{},
		Deployed:  d.Name,
		State:     state,
		Since:     &since,
		Started:   e.Started(),
		Reasons:   e.Reasons,
		Advice:    e.Advice,
		Condition: e.Condition,
		Upgrade:   e.Upgrade,
		Release:   e.Release,
		unknown:   e.Unknown,
		problem:   e.State == lifecycle.Problem && (e.Machine || e.Unreachable == nil),
	}

	if e.Machine && v.Started {
		err = v.addInstances(ctx, d.Client)
	}

	return v, true, err
}

// addInstances adds the reasons and the advice for the topmost instances on a machine that are not started.
func (v *whyView) addInstances(ctx context.Context, c *client.Client) error {
	status, err := client.Get(ctx, c, api.GetStatus, api.None{})
	if err != nil {
		return err
	}

	started := map[string]bool{v.Path: true}
	for _, i := range status.Instances { // parents come first
		if !started[model.Parent(i.Path)] {
			continue
		}

		started[i.Path] = i.Started()

		if i.Started() {
			continue
		}

		e, err := client.Get(ctx, c, api.GetWhy, api.PathQuery{Path: i.Path})
		if err != nil {
			return err
		}

		v.Reasons = append(v.Reasons, e.Reasons...)

		for _, a := range e.Advice {
			if !slices.Contains(v.Advice, a) {
				v.Advice = append(v.Advice, a)
			}
		}
	}

	return nil
}

// firstInstancePaths returns the paths of the first twelve instances, followed by "..." if there are more.
func firstInstancePaths(app *model.Application) []string {
	const limit = 12
	var all []string
	for path := range model.Walk(app.Instances) {
		if len(all) == limit {
			return append(all, "...")
		}
		all = append(all, path)
	}

	return all
}

// maxVirtualTime is the maximum virtual time of a simulated deployment.
const maxVirtualTime = 24 * time.Hour

// whyView is the answer of roboconf why. It combines facts from the model and from a real or simulated run.
type whyView struct {
	Path      string      `json:"path"`
	Component string      `json:"component"`
	Parent    string      `json:"parent,omitempty"`
	Needs     []needView  `json:"needs"`
	Started   bool        `json:"started"`
	After     string      `json:"after,omitempty"` // virtual time of its start
	Reasons   []i18n.Text `json:"reasons"`
	Advice    []i18n.Text `json:"advice"`
	Cure      []i18n.Text `json:"cure,omitempty"`      // the smallest list of changes after which it starts
	CureAfter string      `json:"cureAfter,omitempty"` // virtual time until it starts after these changes
	// Deployed is the name of the deployment that answered; "" for a simulation. State and Since describe the
	// instance there.
	Deployed string     `json:"deployed,omitempty"`
	State    i18n.Text  `json:"state,omitempty"`
	Since    *time.Time `json:"since,omitempty"`
	// Condition, Upgrade and Release have the same meaning as in api.Instance.
	Condition i18n.Text       `json:"condition,omitempty"`
	Upgrade   string          `json:"upgrade,omitempty"`
	Release   api.ReleaseName `json:"release,omitzero"`

	unknown, problem bool // whether State is unknown, or a problem
}

// needView is an imported prefix with the instances that export it.
type needView struct {
	Prefix   string   `json:"prefix"`
	Optional bool     `json:"optional"`
	From     []string `json:"from"`
}

// explainInstance simulates the deployment, and explains whether the instance at path starts. If it does not, the
// answer includes the smallest change that makes it start.
func explainInstance(ctx context.Context, app *model.Application, o simulator.Options, path string) (whyView, error) {
	i := model.Find(app.Instances, path)
	v := whyView{
		Path:      path,
		Component: i.Component,
		Parent:    model.Parent(path),
		Needs:     findNeeds(app, i.Component, path),
		Reasons:   []i18n.Text{},
		Advice:    []i18n.Text{},
	}

	deployed := func() *simulator.World {
		w := simulator.New(app, o)
		w.Do(manager.DeployAndStart{})
		w.Settle(maxVirtualTime)
		return w
	}

	world, err := cli.Interruptible(ctx, deployed)
	if err != nil {
		return v, err
	}

	answer := explain.Why(app.Graph, world.Statuses(), path)
	v.Started = answer.State == lifecycle.DeployedStarted
	if v.Started {
		v.After = lastStartTime(world.Trace(), path)
		return v, nil
	}

	for _, line := range (explain.Answer{Reasons: answer.Reasons}).Outline() {
		v.Reasons = append(v.Reasons, line.Words)
	}

	for _, a := range answer.Advice {
		v.Advice = append(v.Advice, a.Words())
	}

	fix, err := cli.Interruptible(ctx, func() whatif.Fix {
		c, _ := whatif.Shortest(func() whatif.World { return deployed() }, app.Graph, path, func() bool {
			return ctx.Err() != nil
		})
		return c
	})

	for _, c := range fix.Changes {
		v.Cure = append(v.Cure, i18n.Textf("%s", c))
		v.CureAfter = strings.TrimSpace(trace.Seconds(fix.After))
	}

	return v, err
}

// findNeeds returns the prefixes that the instance at path imports, each with the instances that export it.
func findNeeds(app *model.Application, component, path string) []needView {
	list := []needView{}
	links := bind.Links(app)
	for _, n := range bind.Needs(app.Graph, app.Graph.Component(component)) {
		need := needView{Prefix: n.Prefix, Optional: n.Optional, From: []string{}}
		for _, l := range links {
			if l.From == path && l.Prefix == n.Prefix {
				need.From = append(need.From, l.To)
			}
		}
		list = append(list, need)
	}

	return list
}

// lastStartTime returns the virtual time of the instance's last start.
func lastStartTime(t *trace.Trace, path string) string {
	at := ""
	for e := range t.Since(0) {
		if e.Kind == trace.State && e.Path == path && e.To == lifecycle.DeployedStarted.String() {
			at = trace.Seconds(e.At)
		}
	}
	return at
}

// writeWhy prints the explanation of an instance: its parent and imports, its state in the deployment or in a
// simulation, the reasons, the advice, and the smallest fix if one was found.
func writeWhy(s cli.Streams, v whyView) error {
	var parts []string
	if v.Parent != "" {
		parts = append(parts, s.Text("runs on %s", v.Parent))
	}

	for _, n := range v.Needs {
		need := i18n.Text("needs %s from %s")
		if n.Optional {
			need = "needs %s (optional) from %s"
		}
		parts = append(parts, s.Text(need, n.Prefix, cmp.Or(i18n.Raw(strings.Join(n.From, ", ")), "no instance")))
	}

	var b strings.Builder
	b.WriteString(s.Styles().Tree(s.Styles().Paint(theme.Strong, v.Path)+" ("+v.Component+")", parts))
	switch {
	case v.unknown:
		b.WriteString(s.Text("In the deployment %s its state is not known.\n", v.Deployed))

	case v.Deployed != "":
		if since := v.Since.Local().Format(time.DateTime); v.problem {
			b.WriteString(s.Text("In the deployment %s it has a problem since %s.\n", v.Deployed, since))
		} else {
			b.WriteString(s.Text("In the deployment %s it is %s since %s.\n", v.Deployed, v.State, since))
		}

		if v.Upgrade != "" && v.Release.Number != 0 {
			b.WriteString(s.Text("It is outdated: it runs %s.\n", v.Release))
		}

	case v.Started:
		b.WriteString(s.Text("In a simulation it is started after %s.\n", strings.TrimSpace(v.After)))

	default:
		b.WriteString(s.Text("In a simulation it does not start:\n"))
	}

	for _, line := range v.Reasons {
		b.WriteString(s.Text("  %s\n", line))
	}

	for _, line := range v.Advice {
		b.WriteString(s.Text("  → %s\n", s.Styles().Paint(theme.Link, s.Text(line))))
	}

	if len(v.Cure) > 0 {
		b.WriteString(s.Text("The smallest fix, tried in a simulation where it then starts after %s:\n", v.CureAfter))
	}

	for _, line := range v.Cure {
		b.WriteString(s.Text("  %s\n", line))
	}

	_, err := io.WriteString(s.Out, b.String())
	return err
}

func writeWhyJSON(s cli.Streams, v whyView) error { return cli.WriteJSON(s.Out, v, "") }
