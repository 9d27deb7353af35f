// Package destinations asks servers where an application can be deployed, for the Promote lens.
package destinations

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/roboconf/workbench/internal/config"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/shellword"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/tui/live"
)

// Lab is a kind of lab on this host.
type Lab struct {
	Name     string
	Title    i18n.Text
	Machines api.MachineKind
}

// Environment is an environment of an application.
type Environment struct {
	Name      string
	Reference string // the reference by which commands name the application in this environment
	Manager   string // the host of its manager; "" for this host
	Invalid   error  // what is wrong with its files
	Unchecked bool   // only its manager needs access to its machines, so this host does not check them
	Lost      bool   // the environment is deployed, but its file is gone
	// Server describes the remote host of a single-server environment. It is "" for other environments.
	Server i18n.Text
}

// Application describes the application whose destinations Find checks. In its functions, the environment "" stands for
// this host.
type Application struct {
	Labs         []Lab // the labs that are offered
	Environments []Environment
	// Deployed is the kind of the existing deployment on this host. It is the zero value if there is none, or if that
	// is not known.
	Deployed Lab
	// Connect returns a client of a gateway on this host. The client is valid until ctx is done.
	Connect func(ctx context.Context, environment string) (*client.Client, error)
	// Status returns the status of a deployment, wherever its manager runs.
	Status func(ctx context.Context, environment string) (api.Status, error)
}

// Find checks where the application can be deployed from this host, which requirements are missing, and what the plan
// would be. It changes nothing.
func (a Application) Find(ctx context.Context) (out live.Preflight, err error) {
	var work sync.WaitGroup
	defer work.Wait()

	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()

	environments := make([]live.Destination, len(a.Environments))
	for i, e := range a.Environments { // hosts may take long to answer
		work.Go(func() { environments[i] = a.checkEnvironment(ctx, e) })
	}

	c, err := a.Connect(ctx, "")
	if err != nil {
		return out, err
	}

	for _, l := range a.Labs {
		found, err := client.Get(ctx, c, api.GetPreflight, api.PreflightQuery{Machines: l.Machines})
		if err != nil {
			return live.Preflight{}, err
		}

		place := live.Destination{Lab: l.Name, Title: l.Title, Needs: found.Needs}
		if place.Ready() {
			if _, err := addPlan(ctx, c, &place, l.Machines); errors.Is(err, api.ErrFiles) {
				return live.Preflight{}, err
			}
		}

		out.Destinations = append(out.Destinations, place)
		out.Targets = found.Targets
	}

	if there, unknown := describeDeployment(a.fetchStatus(ctx, "")); there != "" || unknown != "" {
		out.Destinations = withDeployedLab(out.Destinations, a.Deployed, there, unknown)
	}

	work.Wait()
	out.Destinations = append(out.Destinations, environments...)
	return out, nil
}

// addPlan requests the plan for a destination. It stores the steps in to, or the reason why there are none.
func addPlan(ctx context.Context, c *client.Client, to *live.Destination, machines api.MachineKind) (api.Plan, error) {
	p, err := client.Get(ctx, c, api.GetPlan, api.PlanQuery{Choices: api.Choices{Machines: machines}})
	to.Unplanned = api.Arg(err, api.ArgUnbuilt) != "" // the images are built when the destination is opened
	if err != nil && !to.Unplanned {
		to.Off = i18n.FromError(err)
	}

	to.Steps = p.Lines
	to.Remarks = len(p.Lines) - p.Doable
	if p.Blocked() != nil {
		to.Remarks = len(p.Lines)
	}

	return p, err
}

// withDeployedLab returns the lab destinations of an application that already has a lab. The existing lab is always
// listed, and gets its plan when it is opened. The other labs cannot be used. deployed is the zero value if the kind of
// the existing lab is not known.
func withDeployedLab(labs []live.Destination, deployed Lab, description, unknownReason i18n.Text) []live.Destination {
	isDeployed := func(d live.Destination) bool { return deployed.Name == "" || d.Lab == deployed.Name }
	if !slices.ContainsFunc(labs, isDeployed) {
		labs = append(labs, live.Destination{Lab: deployed.Name, Title: deployed.Title})
	}

	taken := api.Requirement{
		Name:    "this host",
		Problem: "the application has another lab",
		Fix:     "destroy that one first",
	}

	for i := range labs {
		place := &labs[i]
		place.Steps = nil
		place.Remarks = 0
		place.Unplanned = false

		if isDeployed(*place) {
			place.Deployed = description
			place.Unknown = unknownReason
		} else {
			place.Needs = append(slices.DeleteFunc(place.Needs, api.Requirement.Fine), taken)
		}
	}

	return labs
}

// checkEnvironment checks the hosts of an environment, and returns it as a destination with its plan.
func (a Application) checkEnvironment(ctx context.Context, e Environment) live.Destination {
	place := live.Destination{Lab: e.Name, Environment: e.Name, Title: i18n.Raw(e.Name)}
	var manager sync.WaitGroup
	manager.Go(func() {
		st, err := a.fetchStatus(ctx, e.Name)
		place.Rollout = st.Rollout
		place.Deployed, place.Unknown = describeDeployment(st, err)
	})

	var found api.Preflight
	c, err := a.Connect(ctx, e.Name)
	if err = cmp.Or(e.Invalid, err); err == nil && !e.Lost && !e.Unchecked {
		found, err = client.Get(ctx, c, api.GetPreflight, api.PreflightQuery{})
	}

	manager.Wait()

	switch {
	case e.Lost:
		place.Title = i18n.Textf("%s: deployed, but its file is gone", place.Title)
		place.Off = i18n.Textf("To open it, restore %s. To end it, run: %s",
			config.Path(config.Environments, e.Name), shellword.Join("roboconf", "down", e.Reference))
		return place
	case err != nil:
		place.Off = i18n.FromError(err)
		place.Invalid = err
		return place
	case e.Server != "":
		place.Unplanned = true
		place.Title = i18n.Textf("%s: %s", place.Title, e.Server)
		return place
	case e.Unchecked: // the plan is computed when the destination is opened
		place.Unplanned = true
		place.Title = i18n.Textf("%s, managed on %s", place.Title, e.Manager)
		return place
	}

	place.Title = i18n.Textf("%s: %s", place.Title, found.Where)
	place.Needs = found.Needs

	if e.Manager != "" {
		place.Title = i18n.Textf("%s, managed on %s", place.Title, e.Manager)
	}

	if !place.Ready() || place.Deployed != "" || place.Unknown != "" { // the plan is computed when it is opened
		return place
	}

	if p, err := addPlan(ctx, c, &place, ""); err == nil && p.Blocked() == nil {
		if r, err := client.Get(ctx, c, api.GetRehearsal, api.RehearsalQuery{Digest: p.Digest}); err == nil {
			place.Rehearsal, place.Faults = present.Rehearsal(r), present.Faults(r)
		}
	}

	return place
}

// fetchStatus returns the status of a deployment, waiting at most api.AnswerTimeout.
func (a Application) fetchStatus(ctx context.Context, environment string) (api.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, api.AnswerTimeout)
	defer cancel()

	st, err := a.Status(ctx, environment)
	if err != nil {
		err = cmp.Or(ctx.Err(), err)
	}

	return st, err
}

// describeDeployment returns a description of an existing deployment, or "" if there is none. If that cannot be
// determined, the second result gives the reason.
func describeDeployment(st api.Status, err error) (description, unknownReason i18n.Text) {
	started, all := st.Started()
	switch {
	case errors.Is(err, api.ErrNoDeployment):
		return "", ""
	case errors.Is(err, context.DeadlineExceeded):
		return "", "its manager did not answer in time"
	case err != nil:
		return "", i18n.FromError(err)
	case !st.Running:
		return "its manager is not running, so the states are not known", ""
	case st.Unknown() > 0:
		const text = "the state of %d of %d instances is not known, machines are %s"
		return i18n.Textf(text, st.Unknown(), all, st.Machines), ""
	}

	return i18n.Textf("%d of %d instances started, machines are %s", started, all, st.Machines), ""
}
