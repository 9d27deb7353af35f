package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/docker"
	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/secret"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment"
	"github.com/roboconf/workbench/runtime/managerd/template"
	"github.com/roboconf/workbench/tui"
	"github.com/roboconf/workbench/tui/live"
)

// preflight checks where an application can be deployed from this host, what is missing, and the plan. It changes
// nothing.
func preflight(ctx context.Context, dir string) (live.Preflight, error) {
	root, err := deployment.Root(os.Getenv)
	if err != nil {
		return live.Preflight{}, err
	}
	names := environment.List(dir)
	environments := make([]live.Destination, len(names))
	var work sync.WaitGroup
	for i, name := range names { // hosts may take long to answer
		work.Go(func() { environments[i] = inEnvironment(ctx, root, dir, name) })
	}
	there, unknown := thereAlready(ctx, root, dir)
	var out live.Preflight
	for _, p := range labKinds() {
		if p.destination == "" {
			continue
		}
		place := live.Destination{Lab: p.name, Title: p.destination}
		_, place.Needs = platforms().Find(p.machines).Check(ctx, "", nil, false)
		if place.Ready() {
			changes, err := deployment.Preview(ctx, deployment.Options{
				Platforms: platforms(), Root: root, Source: dir, Machines: p.machines,
			}, false, false)
			if refused := (&template.Refused{}); errors.As(err, &refused) {
				return live.Preflight{}, err
			}
			if err != nil {
				place.Off = err.Error()
			}
			place.Steps, place.Remarks = planLines(changes)
			if t := changes.Template(); t != nil {
				out.Targets = targetNeeds(t.Targets, os.LookupEnv)
			}
		}
		out.Destinations = append(out.Destinations, place)
	}
	if there != "" || unknown != "" {
		var deployed tui.Lab
		if f, err := hostAt(root).Find(dir); err == nil {
			deployed = new(labs).labOf(f)
		}
		out.Destinations = withDeployedLab(out.Destinations, deployed, there, unknown)
	}
	work.Wait()
	out.Destinations = append(out.Destinations, environments...)
	for _, name := range withoutFile(root, dir) {
		out.Destinations = append(out.Destinations, lostEnvironment(ctx, root, dir, name))
	}
	return out, nil
}

// withoutFile returns the environments in which this host manages an application, but whose files are gone.
func withoutFile(root, dir string) (names []string) {
	known := append(environment.List(dir), "")
	deployments, _ := hostAt(root).List() // roboconf status reports the damaged ones
	for _, f := range deployments {
		if sameFolder(f.Source, dir) && !slices.Contains(known, f.Environment) {
			known, names = append(known, f.Environment), append(names, f.Environment)
		}
	}
	return names
}

// lostEnvironment describes a deployment without its file, and what to do about it.
func lostEnvironment(ctx context.Context, root, dir, name string) live.Destination {
	place := live.Destination{Lab: name, Environment: name, Title: name + ": deployed, but its file is gone"}
	place.Deployed, place.Unknown = thereAlready(ctx, root, deployment.In(dir, name))
	place.Off = fmt.Sprintf("To open it, restore %s. To end it, run: %s",
		config.Path(config.Environments, name), shellword.Join("roboconf", "down", deployment.In(dir, name)))
	return place
}

// planLines returns the lines of a plan, and how many of them are no steps.
func planLines(c deployment.Plan) (lines []string, remarks int) {
	lines = c.Lines()
	return lines, len(lines) - c.Doable()
}

// withDeployedLab returns the labs of an application that has one already. That one is always listed, and gets its plan
// when it is opened. The others cannot be used. deployed is the zero value if its kind is not known.
func withDeployedLab(places []live.Destination, deployed tui.Lab, there, unknown string) []live.Destination {
	isDeployed := func(d live.Destination) bool { return deployed.Name == "" || d.Lab == deployed.Name }
	if !slices.ContainsFunc(places, isDeployed) {
		places = append(places, live.Destination{Lab: deployed.Name, Title: deployed.Title})
	}
	taken := api.Requirement{Name: "this host", Problem: "the application has another lab", Fix: "destroy that one first"}
	for i := range places {
		place := &places[i]
		place.Steps, place.Remarks = nil, 0
		if isDeployed(*place) {
			place.Deployed, place.Unknown = there, unknown
		} else {
			place.Needs = append(slices.DeleteFunc(place.Needs, api.Requirement.Fine), taken)
		}
	}
	return places
}

// answerTimeout is how long the hosts of an environment may take to answer.
const answerTimeout = 3 * time.Second

// inEnvironment checks the hosts of an environment, and returns the plan.
func inEnvironment(ctx context.Context, root, dir, name string) live.Destination {
	place := live.Destination{Lab: name, Environment: name, Title: name}
	place.Deployed, place.Unknown = thereAlready(ctx, root, deployment.In(dir, name))
	o := upOptions{}
	err := o.choose(dir, name)
	var r *remoteApplication
	if err == nil {
		r, err = remoteIn(dir, name)
	}
	if err != nil {
		place.Off, place.Invalid = err.Error(), err
		return place
	}
	var manager sync.WaitGroup
	if r != nil {
		defer r.Close()
		manager.Go(func() { place.Deployed, place.Unknown = r.there(ctx) })
	}
	within, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	hosts, needs := o.reach(within, false)
	manager.Wait()
	place.Title += ": " + hosts
	if r != nil {
		place.Title += ", managed on " + r.env.Manager.String()
	}
	place.Needs = needs
	if !place.Ready() || place.Deployed != "" || place.Unknown != "" { // the plan is computed when it is opened
		return place
	}
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	c, err := connectLocal(ctx, deployment.In(dir, name))
	var p api.Plan
	if err == nil {
		p, err = client.Get(ctx, c, api.GetPlan, api.PlanQuery{})
	}
	if err != nil {
		place.Off = err.Error()
		return place
	}
	place.Steps, place.Remarks = p.Lines, len(p.Lines)-p.Doable
	if r, err := client.Get(ctx, c, api.GetRehearsal, api.RehearsalQuery{Digest: p.Digest}); err == nil {
		place.Rehearsal = r.Lines()
	}
	return place
}

// reach checks whether the machines of an environment can be created, see platform.Platform.Check.
func (o upOptions) reach(ctx context.Context, named bool) (where string, needs []api.Requirement) {
	return platforms().Find(o.machines).Check(ctx, o.environment, o.target, named)
}

// thereAlready describes the deployment of a folder on this host; "" if there is none. unknown is the reason if that
// cannot be found out.
func thereAlready(ctx context.Context, root, dir string) (there, unknown string) {
	f, err := hostAt(root).Find(dir)
	if errors.Is(err, api.ErrNoDeployment) {
		return "", ""
	} else if err != nil {
		return "", err.Error()
	}
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()
	return describeAnswer(readStatus(ctx, f))
}

// describeAnswer is thereAlready for the answer of a manager.
func describeAnswer(st api.Status, err error) (there, unknown string) {
	switch {
	case err == nil:
		return describeStatus(st), ""
	case errors.Is(err, api.ErrNoDeployment):
		return "", ""
	case errors.Is(err, context.DeadlineExceeded):
		return "", "its manager did not answer in time"
	}
	return "", err.Error()
}

func describeStatus(st api.Status) string {
	if !st.Running {
		return "its manager is not running, so the states are not known"
	}
	started, all := st.Started()
	if unknown := st.Unknown(); unknown > 0 {
		return fmt.Sprintf("the state of %d of %d instances is not known, machines are %s", unknown, all, st.Machines)
	}
	return fmt.Sprintf("%d of %d instances started, machines are %s", started, all, st.Machines)
}

// targetNeeds checks whether this program supports the target of each machine, and whether its secrets and variables
// exist.
func targetNeeds(targets []template.Target, env func(string) (string, bool)) []api.Requirement {
	var known []string
	if store, err := secret.Own(os.Getenv); err == nil {
		known, _ = store.Names() // unreadable secrets count as missing
	}
	var needs []api.Requirement
	for _, t := range targets {
		properties := t.Properties()
		handler := strings.ToLower(properties["handler"])
		n := api.Requirement{Name: t.Component + " " + t.ID, Found: "handler " + handler}
		for _, r := range secret.References(t.Text) {
			if r.Kind == secret.Kept && !slices.Contains(known, r.Name) {
				n.Problem, n.Fix = "the secret "+r.Name+" does not exist", "run: roboconf secret set "+r.Name
			}
			if _, set := env(r.Name); r.Kind == secret.Variable && !set {
				n.Problem, n.Fix = "the variable "+r.Name+" is not set", "export "+r.Name+"=..., then restart roboconf"
			}
		}
		if handler != docker.Name {
			n.Problem, n.Fix = "unsupported handler: "+handler, "on this host, containers or processes replace these machines"
		} else if wrong := new(docker.Handler).Check(properties); len(wrong) > 0 && wrong[0].Severe {
			n.Problem, n.Fix = wrong[0].Key+" "+wrong[0].Text, "fix "+t.File
		}
		needs = append(needs, n)
	}
	return needs
}
