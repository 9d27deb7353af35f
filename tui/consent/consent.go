// Package consent decides what a user must have seen or allowed before the terminal changes a run.
//
// A plan is asked for (Request), reviewed (Review), perhaps shown (Dialog), and approved (Approval). Invariants:
//
//   - The terminal applies a plan only through an Approval, which holds exactly the reviewed plan.
//   - An Approval comes from the answer to a Dialog that has all lines of the plan, or from an earlier agreement: the
//     user accepted the same lines, chose an empty lab, or changes a simulation without a rollout.
//   - No earlier agreement covers a plan that undeploys something or uses the host in a new way.
//   - A plan with a conflict or without a doable step is never approved.
//   - A Review gives at most one Approval. The plan that replaces an outdated one inherits no agreement.
package consent

import (
	"context"
	"slices"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/tui/live"
)

// Request describes how a plan was requested. The zero value agrees to nothing.
type Request struct {
	Seen        []planline.Line // the lines that the user accepted in Promote
	Chosen      bool            // the user has just chosen a lab, and so accepts its first start
	Unrequested bool            // the user did not ask for the plan, so the default answer is no
	AtOnce      bool            // the plan is a full update
	FreePorts   bool            // a free port replaces a fixed one that is in use
	Back        bool            // the plan rolls back to the last good release
	Release     int             // with Back, the release to roll back to instead
	Saved       []string        // the files that were saved for the plan without asking the user

	outdatedNote i18n.Text // tells the user what became of the outdated previous plan; "" if there was none
}

// Destination is the run that a plan is for.
type Destination struct {
	Name        i18n.Text
	Kind        live.Kind
	Environment bool
	Empty       bool // nothing is deployed
}

// Review follows one plan from its computation to its approval.
type Review struct {
	request     Request
	plan        live.Plan
	destination Destination
	state       reviewState
}

type reviewState int

const (
	stateComputed reviewState = iota
	stateShown
	stateApproved
)

// NewReview begins the review of the plan that answers a request.
func NewReview(q Request, p live.Plan, destination Destination) *Review {
	return &Review{request: q, plan: p, destination: destination}
}

// Agreed approves the plan if an earlier agreement covers it. Otherwise it returns nil, and the user must be asked.
func (r *Review) Agreed() *Approval {
	if r.state != stateComputed || r.request.Back || !isHarmless(r.plan) {
		return nil
	}
	if (r.destination.Kind == live.Simulation && !r.plan.Ordered) || r.isSeen() || r.isFirstStart() {
		return r.approve("")
	}

	return nil
}

// Confirm approves the plan after the user has answered yes to its Dialog. typed is the name that the user entered.
// Confirm returns nil if the plan was not shown, cannot be applied, or requires another name.
func (r *Review) Confirm(typed string) *Approval {
	if r.state != stateShown || !isApplicable(r.plan) || typed != r.plan.Confirm {
		return nil
	}
	return r.approve(typed)
}

func (r *Review) approve(typed string) *Approval {
	r.state = stateApproved
	return &Approval{plan: r.plan, typedName: typed}
}

func isApplicable(p live.Plan) bool { return p.Doable > 0 && !p.Conflict }

// isHarmless reports whether an earlier agreement can cover a plan.
func isHarmless(p live.Plan) bool { return isApplicable(p) && !p.Untrusted && !p.Undeploys }

// isFirstStart reports whether the plan deploys to an empty lab that the user has chosen, without warning or refusal.
func (r *Review) isFirstStart() bool {
	return r.request.Chosen && r.destination.Empty && !planline.Has(r.plan.Steps, planline.Warning, planline.Refusal)
}

// isSeen reports whether the plan has the lines that the user accepted. It ignores the expiry time of an empty
// environment, because that counts from the first push and so moves while the user reads the first plan.
func (r *Review) isSeen() bool {
	same := func(a, b planline.Line) bool {
		if r.destination.Empty && a.Topic == planline.Expiry && b.Topic == planline.Expiry {
			return a.RemovedBy == b.RemovedBy
		}
		return a.String() == b.String()
	}
	return len(r.request.Seen) > 0 && slices.EqualFunc(r.request.Seen, r.plan.Steps, same)
}

// Approval is a plan that may be applied.
type Approval struct {
	plan      live.Plan
	typedName string // the environment name that the user typed; it is sent to the server only with this plan
}

// Plan returns the approved plan.
func (a *Approval) Plan() live.Plan { return a.plan }

// Acceptor is the part of live.Run that applies plans.
type Acceptor interface{ Accept(live.Plan) live.Work }

// Apply gives the plan to a run, and returns the remaining work.
func (a *Approval) Apply(run Acceptor) live.Work {
	work := run.Accept(a.plan)
	if work == nil {
		return nil
	}
	return func(ctx context.Context, progress func(i18n.Text)) error {
		return work(api.WithConfirmation(ctx, a.typedName), progress)
	}
}

// Restart restarts the manager for a plan that requires it, and returns the reopened lab. See live.Plan.Restart.
func (a *Approval) Restart(ctx context.Context, progress func(i18n.Text)) (live.Lab, error) {
	return a.plan.Restart(api.WithConfirmation(ctx, a.typedName), progress)
}

// Outdated returns the request for a new plan, after the run has rejected the approved plan as out of date. restarted
// says whether the manager was already restarted for it.
func (a *Approval) Outdated(restarted bool) Request {
	q := Request{Unrequested: true, AtOnce: a.plan.AtOnce, Back: a.plan.Back, Release: a.plan.Release}
	q.outdatedNote = "Nothing was changed: the plan was out of date. This is the new one."
	if restarted {
		q.outdatedNote = "Only the manager was restarted: the plan was out of date. This is the new one."
	}

	return q
}
