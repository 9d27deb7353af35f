package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/environment/remote"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
)

// errRefused reports that the user did not want the plan.
var errRefused = errors.New("nothing was changed")

const newPlan = "the files or the deployment changed after the plan was shown; this is the new plan:"

// bring prints the plan, asks for what it needs, then applies it. If the plan is another one by then, it begins again.
func (u *upRun) bring(ctx context.Context) error {
	for {
		var p api.Plan
		var err error
		if u.agreed != nil {
			p, u.agreed = *u.agreed, nil
		} else if p, err = u.propose(ctx); u.applying && u.environment != "" && errors.Is(err, api.ErrOtherPlan) {
			return fmt.Errorf("the manager ended while it applied the plan %s, so only some steps may be done: "+
				"apply the plan above with --apply %s, or return with %s", u.apply, p.Digest, u.out.of.command("back"))
		} else if err != nil {
			return err
		}
		switch err = u.send(ctx, p); {
		case errors.Is(err, api.ErrStuck) && u.until == "" && !u.alone: // it neither waits nor stays
			return errProblems
		case errors.Is(err, api.ErrStuck): // it was reported; work looks at what is started
			return nil
		case !errors.Is(err, api.ErrOtherPlan) || u.apply != "":
			return u.adviseDigest(err)
		}
		u.out.say(newPlan)
	}
}

// propose prints the plan, and asks whether it should be applied if the command wants that.
func (u *upRun) propose(ctx context.Context) (api.Plan, error) {
	p, err := client.Get(ctx, u.c, api.GetPlan, u.planQuery())
	if err != nil {
		return p, err
	}
	u.out.plan(p)
	u.existed, u.unapplied, u.confirmed = !p.New, p.Refused, ""
	if err := cmp.Or(p.Is(u.apply), p.Blocked()); err != nil || p.Doable == 0 && !p.Retargeted {
		return p, err
	}
	if u.environment != "" {
		u.out.rehearse(ctx, u.c, p)
	}
	if p.New && u.recipes == deployment.Simulated {
		u.out.say("recipes are only simulated; to run them, use --recipes run")
	}
	if p.New && len(p.Unused) > 0 {
		u.out.say("machines are processes of this host: recipes use its programs, not those of " + strings.Join(p.Unused, ", "))
	}
	return p, u.agree(ctx, p)
}

// agree asks the question of the command. If the plan wants the name of its environment, the answer goes to the server.
func (u *upRun) agree(ctx context.Context, p api.Plan) error {
	in, is := u.out.s.in.(*os.File)
	if u.confirm == "" || !is {
		return nil
	}
	question := u.question(p)
	switch name := fmt.Sprintf("This stops something that runs. To do it, type %s: ", p.Confirm); {
	case p.Confirm == "":
		question += " [y/N] "
	case u.back:
		question += " " + name
	default:
		question = name
	}
	fmt.Fprint(u.out.s.err, question)
	answer, err := readLine(ctx, in, u.ended)
	if answer = strings.TrimSpace(answer); p.Confirm != "" && answer == p.Confirm {
		u.confirmed = answer
	} else if err == nil && (p.Confirm != "" || !isYes(answer)) {
		err = errRefused
	}
	return err
}

// answered returns a context with the confirmation of the plan that was proposed last.
func (u *upRun) answered(ctx context.Context) context.Context {
	return api.WithConfirmation(ctx, u.confirmed)
}

// adviseDigest says how a command without a question confirms a plan.
func (u *upRun) adviseDigest(err error) error {
	if !errors.Is(err, api.ErrConfirm) {
		return err
	}
	return fmt.Errorf("the plan stops something that runs: if that is right, use --apply %s instead of --yes",
		api.Arg(err, "digest"))
}

// send asks for the permissions and the secrets that a plan needs, then applies it.
func (u *upRun) send(ctx context.Context, p api.Plan) (err error) {
	q := api.ApplyRequest{PlanQuery: u.planQuery(), Approval: api.Approval{Digest: u.apply, Shown: p.Digest}}
	q.OrBack = u.orBack && !u.back
	acts := p.Doable > 0 || p.Empty && preferences.In(u.dir) // the preferences for e-mail are no steps
	if !acts && !p.Settings && !q.OrBack {
		return nil
	}
	if acts {
		if q.Trust, err = u.askPermission(ctx, u.out.s, trust.Folder(u.dir), p, u.ended); err != nil {
			return err
		}
		var of selector // the secrets of this host serve all its deployments
		if managerHost(u.dir, u.environment) != "" {
			of = u.out.of
		}
		if err := askSecrets(ctx, u.out.s, u.c, of, p.Missing); err != nil {
			return err
		}
	}
	var stuck *api.ApplyPart
	err = client.Stream(u.answered(ctx), u.c, api.PostApply, q, func(part api.ApplyPart) error {
		switch {
		case part.Plan != nil && part.Plan.Digest == p.Digest:
			u.applying = true
		case part.Text != "":
			u.out.say(part.Text)
		case part.Stuck:
			stuck = &part
		case part.Back != nil:
			u.awaitPrinted(ctx, stuck.Status.Revision)
			u.sayStuck(*stuck.Status)
			u.out.stuck(*stuck.Status)
			u.out.plan(*part.Back)
			u.returned = true
		case part.Rehearsal != nil:
			u.out.rehearsal(*part.Rehearsal)
		}
		return nil
	})
	left := ctx.Err() != nil || errors.Is(err, remote.ErrConnection)
	u.applying = u.applying && (left || errors.Is(err, api.ErrEnded))
	if u.applying && left && u.until != "" {
		u.out.say("the manager continues with the plan; see " + u.out.of.command("status"))
	}
	if err != nil && stuck != nil {
		u.out.say(err.Error())
		return errProblems
	} else if stuck != nil {
		return api.ErrStuck
	}
	return err
}

func (u *upRun) sayStuck(st api.Status) {
	u.out.say(fmt.Sprintf("%s: %s, no more progress; see %s, or run %s again to retry", u.name, startedCount(st),
		u.out.of.command("status"), u.out.of.apply()))
}

// offerBack asks after a push with which not everything is started whether to return to the last good version.
func (u *upRun) offerBack(ctx context.Context) error {
	if u.environment == "" || u.back || u.orBack || u.confirm == "" {
		return nil
	}
	u.back, u.restart, u.apply = true, true, ""
	if p, err := client.Get(ctx, u.c, api.GetPlan, u.planQuery()); err != nil || p.Empty { // there is none
		return nil
	}
	err := u.bring(ctx)
	if errors.Is(err, errRefused) {
		u.out.say("to return to the last good version later, run " + u.out.of.command("back"))
		return nil
	} else if err != nil {
		return err
	}
	return u.reportStarted(ctx)
}

// reload applies changed files. Invalid files change nothing.
func (u *upRun) reload(ctx context.Context) error {
	failure := "invalid files, nothing was changed: "
	p, err := client.Get(ctx, u.c, api.GetPlan, u.planQuery())
	if err == nil && !p.Empty {
		u.out.plan(p)
		q := api.ApplyRequest{PlanQuery: u.planQuery(), Approval: api.Approval{Shown: p.Digest}}
		failure = "nothing was changed: "
		if err = p.Blocked(); err == nil {
			q.Trust, err = u.askPermission(ctx, u.out.s, trust.Folder(u.dir), p, u.ended)
		}
		if err == nil {
			failure = "not all changes could be applied: "
			_, err = u.c.Apply(ctx, q, u.out.say)
		}
	}
	if err != nil && ctx.Err() == nil {
		u.out.say(failure + err.Error())
	}
	return ctx.Err()
}

// question returns the question about a plan. For a return, it names the version.
func (o upOptions) question(p api.Plan) string {
	if p.Version == nil {
		return o.confirm
	}
	return "Return to the version of " + p.Version.Time() + "?"
}
