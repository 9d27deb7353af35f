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
	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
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

const whyHelp = `Explains the state of a service and, if it is not running, what it is waiting for and what you can
do. Without a service, it explains everything that is not running. SERVICE can also be one replica,
such as web-2, or a path, such as /vm/server.

If the application is not deployed, or with --simulate, it simulates a deployment instead. If the
service does not start there, it shows the reason and the smallest change that fixes it.

Exit code: 0 if the service is running or starts in the simulation, 1 if not or if its state is
unknown, 2 on any other error.`

// WhyCommand returns roboconf why.
func WhyCommand(s cli.Streams, h *reach.Host) *cobra.Command {
	o := whyOptions{}
	cmd := &cobra.Command{
		Use:   "why [DIR|NAME] [SERVICE]",
		Short: "Explain why a service is not running, and how to fix it",
		Long:  whyHelp,
		Example: "  roboconf new lamp --from lamp\n  roboconf why lamp tomcat\n" +
			"  roboconf why lamp /app1/tomcat/guestbook",
		Args:              cli.MaximumNArgs(2),
		ValidArgsFunction: names.CompleteFirst(h),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				return o.run(cmd.Context(), s, h, args[0], "")
			}
			if strings.TrimSpace(args[1]) == "" {
				return i18n.Errorf("an argument is empty: give it a value, or leave it out")
			}

			return o.run(cmd.Context(), s, h, args[0], args[1])
		},
	}

	cmd.Flags().Uint64Var(&o.seed, "seed", 1, "seed of the random numbers")
	cmd.Flags().BoolVar(&o.simulate, "simulate", false, "answer from a simulation, even if the application is deployed")
	cli.FormatFlag(cmd, &o.format, "text or json (one object per replica)", "text", "json")

	return cmd
}

// WhyNamesApplication reports whether the arguments of why begin with an application. A single argument is one
// if it is the folder of an application, and the current folder is not.
func WhyNamesApplication(args []string) bool {
	return len(args) > 1 || (appdir.IsApplication(appdir.ModelOf(args[0])) && !appdir.IsApplication(appdir.Current()))
}

// run explains what a word stands for, or everything if the word is "". It asks the deployment if there is one, and a
// simulation otherwise.
func (o whyOptions) run(ctx context.Context, s cli.Streams, h *reach.Host, named, word string) error {
	if o.simulate {
		return o.askSimulation(ctx, s, cmp.Or(named, appdir.Current()), word)
	}

	dir, err := h.ChooseReference(named)
	if err != nil {
		return err
	}

	d, isDeployed, err := h.MaybeDeployed(ctx, dir)
	if err != nil {
		return err
	}

	var missing error // why the deployment cannot answer
	if isDeployed {
		missing = o.askDeployment(ctx, s, d, word)
		if !errors.Is(missing, api.ErrNoInstance) || d.Environment != "" {
			return missing
		}

		dir = d.Source // the files may have gained the service since the lab was started
	}

	if !strings.HasPrefix(word, "/") {
		_, _, unknown := subjectOf(names.FromFiles(dir), word)
		if unknown != nil && missing != nil {
			return missing
		}

		if unknown == nil && appdir.IsApplication(dir) {
			s.Notify("Not deployed locally, so this is a simulation. To start it: %s",
				appdir.SelectorOf(dir, "").Apply())
		}
	}

	return o.askSimulation(ctx, s, dir, word)
}

// askDeployment explains what a word stands for in a deployment. It returns api.ErrNoInstance if that is nothing.
func (o whyOptions) askDeployment(ctx context.Context, s cli.Streams, d reach.Deployed, word string) error {
	explain := func(path string) (whyView, error) { return explainDeployed(ctx, d, path) }
	if strings.HasPrefix(word, "/") {
		return o.printAnswers(s, []string{word}, explain)
	}

	st, err := d.Status(ctx)
	if err != nil {
		return err
	}

	list, paths, err := subjectOf(st, word)
	switch {
	case err != nil:
		return api.ErrNoInstance.Errorf("%w", err)
	case len(paths) > 0:
		return o.printAnswers(s, paths, explain)
	}

	return o.explainServices(ctx, s, d, st, list, word == "")
}

// subjectOf returns the services that a word stands for, or all services for "". If the word names instances that are
// not replicas, such as a machine, or is a path without its first slash, it returns their paths instead.
func subjectOf(st api.Status, word string) (list []api.Service, paths []string, err error) {
	if word == "" {
		return st.Services(), nil, nil
	}

	targets, err := names.Targets(st, word)
	if err != nil {
		return nil, nil, err
	}

	_, isService := names.Service(st, word)
	if isService || word == names.Label(st, targets[0].Path) {
		list, err = names.Services(st, []string{word})
		return list, nil, err
	}

	for _, i := range targets {
		paths = append(paths, i.Path)
	}

	return nil, paths, nil
}

// askSimulation explains what a word stands for in a simulated deployment of the files.
func (o whyOptions) askSimulation(ctx context.Context, s cli.Streams, dir, word string) error {
	app, settings, err := appfiles.LoadRunnable(s, dir)
	if err != nil {
		return err
	}

	if strings.HasPrefix(word, "/") && model.Find(app.Instances, word) == nil {
		return i18n.Errorf("find %s in %s: no such instance; there are %s",
			word, dir, strings.Join(firstInstancePaths(app), ", "))
	}

	paths := []string{word}
	var list []api.Service
	if !strings.HasPrefix(word, "/") {
		if list, paths, err = subjectOf(names.FromModel(app), word); err != nil {
			return err
		}
	}

	settings.Seed = o.seed
	world, err := cli.Interruptible(ctx, func() *simulator.World { return deployedWorld(app, settings) })
	if err != nil {
		return err
	}

	for _, service := range list {
		for _, replica := range service.Replicas {
			path, starts := firstNotStarted(world.Statuses(), replica)
			if !starts || word != "" {
				paths = append(paths, path)
			}
		}
	}

	if len(paths) == 0 && o.format == "text" {
		s.Print("All services of %s start in a simulation.", app.Descriptor.Name)
	}

	return o.printAnswers(s, paths, func(path string) (whyView, error) {
		return explainInstance(ctx, app, settings, world, path)
	})
}

// printAnswers prints the explanation of each path. It returns cli.ErrProblems if an instance is not started.
func (o whyOptions) printAnswers(s cli.Streams, paths []string, explain func(path string) (whyView, error)) error {
	write := writeWhyJSON
	if o.format == "text" {
		s = s.Cleaned()
		write = writeWhy
	}

	var result error
	for _, path := range paths {
		v, err := explain(path)
		if err != nil {
			return err
		}

		if err := write(s, v); err != nil {
			return err
		}

		if !v.Started {
			result = cli.ErrProblems
		}
	}

	return result
}

// explainDeployed asks a deployment to explain the instance at a path.
func explainDeployed(ctx context.Context, d reach.Deployed, path string) (v whyView, err error) {
	e, err := client.Get(ctx, d.Client, api.GetWhy, api.PathQuery{Path: path})
	if err != nil {
		return v, err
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

	return v, err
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

// deployedWorld simulates the deployment of an application until nothing changes any more.
func deployedWorld(app *model.Application, o simulator.Options) *simulator.World {
	w := simulator.New(app, o)
	w.Do(manager.DeployAndStart{})
	w.Settle(maxVirtualTime)

	return w
}

// explainInstance explains whether the instance at path has started in a simulated deployment. If it has not, the
// answer includes the smallest change that makes it start.
func explainInstance(
	ctx context.Context, app *model.Application, o simulator.Options, world *simulator.World, path string,
) (whyView, error) {
	i := model.Find(app.Instances, path)
	v := whyView{
		Path:      path,
		Component: i.Component,
		Parent:    model.Parent(path),
		Needs:     findNeeds(app, i.Component, path),
		Reasons:   []i18n.Text{},
		Advice:    []i18n.Text{},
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
		c, _ := whatif.Shortest(func() whatif.World { return deployedWorld(app, o) }, app.Graph, path, func() bool {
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
