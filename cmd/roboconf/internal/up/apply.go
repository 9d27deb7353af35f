package up

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/roboconf/workbench/cmd/roboconf/internal/appdir"
	"github.com/roboconf/workbench/cmd/roboconf/internal/cli"
	"github.com/roboconf/workbench/cmd/roboconf/internal/display"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/deployment"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/managerd/preferences"
)

const newPlan i18n.Text = "the files or the deployment changed after the plan was shown; this is the new plan:"

// planAndApply prints the plan, asks the user for what the plan needs, and then lets the manager begin it. If the plan
// has changed in the meantime, it starts over with the new plan, unless --apply names a digest.
func (u *runner) planAndApply(ctx context.Context) error {
	pushing, cancel := context.WithCancel(ctx)
	defer cancel()

	for {
		pushImages := func() error { return nil } // proposePlan sends the images of a previous release
		if !u.back {
			pushImages = u.buildStep(u.dir, u.out.progress).BeginPush(pushing)
		}

		var p api.Plan
		var err error

		if a := u.agreed; a != nil && a.Empty && len(a.Unknown) > 0 && u.apply == "" {
			u.agreed = nil // the new manager knows more, for example that machines have expired
		}

		if u.agreed != nil {
			p = *u.agreed
			u.agreed = nil
		} else if p, err = u.propose(ctx); u.applying && u.environment != "" && errors.Is(err, api.ErrOtherPlan) {
			return i18n.Errorf("the manager ended while it applied the plan %s, so only some steps may be done: "+
				"apply the plan above with --apply %s, or return with %s", u.apply, p.Digest, u.out.of.Command("back"))
		} else if err != nil {
			return err
		}

		if err = u.send(ctx, p, pushImages); errors.Is(err, api.ErrOtherPlan) && u.apply != "" && p.New {
			_, other := u.propose(ctx) // a server that has received its images may make a different plan
			return cmp.Or(other, err)
		} else if !errors.Is(err, api.ErrOtherPlan) || u.apply != "" {
			return u.adviseConsent(ctx, err)
		}

		u.out.notify(newPlan)
	}
}

// proposePlan waits for the build, fetches the plan and prints it. If the command needs a confirmation, it asks the
// user whether to apply the plan. It stores facts about the plan in u.
func (u *runner) propose(ctx context.Context) (api.Plan, error) {
	if err := u.built(); err != nil {
		return api.Plan{}, err
	}

	p, err := u.buildStep(u.dir, u.out.progress).PlanWithImages(ctx, u.c, u.planQuery())
	if err != nil {
		return p, err
	}

	u.existed = !p.New
	u.unapplied = p.Refused
	u.confirmed = ""
	u.joins = len(p.Joins) > 0

	err = cmp.Or(p.Is(u.apply), p.Blocked())
	// following a running rollout changes nothing
	follows := p.Rollout != nil && p.Rollout.State == manager.RolloutRunning
	if err != nil || ((p.Doable == 0 || follows) && !p.Retargeted) {
		shown := p
		if errors.Is(err, api.ErrBlocked) { // the error has the reasons
			refusal := func(l planline.Line) bool { return l.Kind == planline.Refusal }
			shown.Lines = slices.DeleteFunc(slices.Clone(p.Lines), refusal)
		}

		u.out.plan(shown, nil)

		if p.Conflict != nil && errors.Is(err, api.ErrBlocked) && !u.out.json { // the reasons were just printed
			err = api.ErrBlocked.Errorf("the plan is refused: %s", cli.ErrRefused)
		}

		return p, err
	}

	u.out.plan(p, u.rehearse(ctx, u.c, p))

	if p.New && u.recipes == deployment.Simulated {
		u.out.notify("recipes are only simulated; to run them, use --recipes run")
	}

	if p.New && len(p.Unused) > 0 {
		u.out.notify("machines are processes of this host: recipes use its programs, not those of %s",
			strings.Join(p.Unused, ", "))
	}

	return p, u.agree(ctx, p)
}

// askApproval asks the user whether to apply a plan, and returns cli.ErrRefused if the user declines. If the plan must
// be confirmed with the name of its environment, the answer is stored in u.confirmedName for the server.
func (u *runner) agree(ctx context.Context, p api.Plan) error {
	if u.cannotAsk {
		return i18n.Errorf("this is no terminal; add --yes or --upgrade")
	}

	in, ok := u.out.s.In.(*os.File)
	if u.confirm == "" || !ok {
		return nil
	}
	var harm i18n.Text = "This stops something that runs"
	if p.LosesData && p.Destroys == 0 {
		harm = "This can lose data"
	} else if p.LosesData {
		harm = "This stops something that runs, and can lose data"
	} else if len(p.Joins) > 0 {
		harm = "This adds another application"
	}
	question := i18n.Textf("%s. To do it, type %s: ", harm, p.Confirm)
	switch {
	case p.Confirm == "":
		question = i18n.Textf("%s [y/N] ", u.question(p))
	case u.back:
		question = i18n.Join(" ", u.question(p), question)
	}
	u.out.lock() // events would scroll the question away
	defer u.out.mu.Unlock()
	fmt.Fprint(u.out.s.Err, u.out.s.Text(question))
	answer, err := cli.ReadLine(ctx, in, u.ended)
	answer = strings.TrimSpace(answer)
	if p.Confirm != "" && answer == p.Confirm {
		u.confirmed = answer
	} else if err == nil && (p.Confirm != "" || !cli.IsYes(answer)) {
		err = cli.ErrRefused
	}
	return err
}

// withConfirmation returns a context that carries the user's confirmation of the plan that was proposed last.
func (u *runner) answered(ctx context.Context) context.Context {
	return api.WithConfirmation(ctx, u.confirmed)
}

// approval returns the approval that the flags give to a plan that was shown. The manager decides whether it is
// sufficient.
func (o options) approval(p api.Plan) api.Approval {
	return api.Approval{Digest: o.apply, Shown: p.Digest, Upgrade: o.upgrade}
}

// addApprovalAdvice replaces an error about a missing approval by one that names the flags with which a non-interactive
// command approves the plan. Other errors are returned unchanged.
func (u *runner) adviseConsent(ctx context.Context, err error) error {
	digest := api.Arg(err, "digest")
	losses := strings.ReplaceAll(u.out.s.Text(api.ArgText(err, "losses")), "\n", "\n  ")
	switch {
	case errors.Is(err, api.ErrLosesData):
		return i18n.Errorf("the plan can lose data, so nothing was changed:\n  %s\n"+
			"if that is right, use --apply %s instead of --upgrade\n"+
			"an environment can list components whose data never matter: disposable = COMPONENT", losses, digest)
	case errors.Is(err, api.ErrConfirm) && u.joins:
		return i18n.Errorf("the plan adds the application %s, so nothing was changed: "+
			"if that is right, use --apply %s; otherwise correct name in the descriptor", u.name, digest)
	case errors.Is(err, api.ErrConfirm) && losses != "":
		return i18n.Errorf("the plan can lose data:\n  %s\n"+
			"if that is right, use --apply %s instead of --yes", losses, digest)
	case errors.Is(err, api.ErrConfirm):
		return i18n.Errorf("the plan stops something that runs: "+
			"if that is right, use --upgrade or --apply %s instead of --yes", digest)
	case errors.Is(err, api.ErrBadRequest) && u.upgrade:
		if st, failed := u.c.Status(ctx); failed == nil && st.API < api.UpgradeVersion {
			return i18n.Errorf("the manager is too old for --upgrade, so nothing was changed: " +
				"push once without a token to replace it, or read the plan and use --apply")
		}
	}

	return err
}

// submitPlan asks the user for the permissions and the secrets that a plan needs, pushes the images, and then lets the
// manager begin the plan.
func (u *runner) send(ctx context.Context, p api.Plan, pushImages func() error) (err error) {
	q := api.ApplyRequest{PlanQuery: u.planQuery(), Approval: u.approval(p)}
	q.OrBack = u.orBack && !u.back
	q.Detach = true

	if p.New || p.Retargeted {
		u.backups().Admit(ctx, u.out.s.Report)
	}

	acts := p.Doable > 0 || (p.Empty && (preferences.In(u.dir) || len(p.ChangedSettings) > 0)) // settings are not steps

	if err := u.buildStep(u.dir, u.out.progress).Restore(ctx, u.c, p); err != nil {
		return err
	}

	if !acts && !p.Settings && !q.OrBack {
		return nil
	}

	if acts {
		q.Trust, err = u.askPermission(ctx, u.out.s, trust.Folder(u.dir), p, u.ended)
		if err != nil {
			return err
		}

		if err := u.askSecrets(ctx, p.Missing); err != nil {
			return err
		}
	}

	q.CopyVolumes, err = u.wantsCopies(ctx, p)
	if err != nil {
		return err
	}

	if p.Doable > 0 {
		if err := pushImages(); err != nil {
			return err
		}
	}

	err = client.Stream(u.answered(ctx), u.c, api.PostApply, q, func(part api.ApplyPart) error {
		u.applying = u.applying || (part.Plan != nil && part.Plan.Digest == p.Digest)
		u.begun = cmp.Or(part.Release, u.begun)

		if part.Kind == api.PartWaiting {
			u.out.notify(part.Text)
		}

		return nil
	})

	if u.begun != 0 { // the manager has stored the release, whatever happened to the response
		return nil
	}

	u.reportDetached(ctx, err)
	return err
}

// notifyStuck tells the user that the deployment makes no more progress, and which commands to try.
func (u *runner) notifyStuck(st api.Status) {
	u.out.notify(i18n.Textf("%s: %s, no more progress; see %s, or run %s again to retry", u.name,
		display.StartedCount(st),
		u.out.of.Command("status"), u.out.of.Apply()))
}

// offerRollback asks the user whether to return to the last good release, after an interactive push that did not start
// everything. If the user agrees, it applies and follows the rollback. It switches u to the options of roboconf back.
func (u *runner) offerBack(ctx context.Context) error {
	if u.environment == "" || u.back || u.orBack || u.confirm == "" {
		return nil
	}

	u.back = true
	u.restart = true
	u.apply = ""

	// there is nothing to return to
	if p, err := client.Get(ctx, u.c, api.GetPlan, u.planQuery()); err != nil || p.Empty {
		return nil
	}

	u.begun = 0
	err := u.planAndApply(ctx)
	if err == nil {
		err = u.follow(ctx, u.begun, true)
	}

	if errors.Is(err, cli.ErrRefused) {
		u.out.notify("to return to the last good version later, run %s", u.out.of.Command("back"))
		return nil
	} else if err != nil {
		return err
	}

	return u.reportStarted(ctx)
}

// approvalQuestion returns the question that asks whether to apply a plan. For a rollback, it names the release.
func (o options) question(p api.Plan) i18n.Text {
	if p.Version == nil {
		return o.confirm
	}
	return i18n.Textf("Return to release %d, the version of %s?", p.Version.Release, p.Version.Time())
}

// askPermission returns the uses of the manager's host that the user allows the application in folder, with --trust or
// by answering a question. It returns nil if the plan needs no permission. undeployed is closed if the deployment is
// removed while the question is open.
func (o options) askPermission(
	ctx context.Context, s cli.Streams, folder string, p api.Plan, down <-chan struct{},
) ([]trust.Use, error) {
	needed := &trust.Needed{Folder: folder, Uses: p.Untrusted}
	switch in := cli.TerminalOf(s.In); {
	case len(p.Untrusted) == 0:
		return nil, nil
	case o.trust:
	case in == nil:
		return nil, o.refuseUntrusted(needed, appdir.SelectorOf(folder, o.environment), p)
	default:
		fmt.Fprint(s.Err, s.Text("Allow %s to use this host as shown in the lines marked !? [y/N]",
			folder)+" ")
		if answer, err := cli.ReadLine(ctx, in, down); err != nil || !cli.IsYes(answer) {
			return nil, cmp.Or(err, error(needed))
		}
	}

	return p.HostUses, nil
}
