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

const planChangedText i18n.Text = "the files or the deployment changed after the plan was shown; this is the new plan:"

// planAndApply prints the plan, asks the user for what the plan needs, and then lets the manager begin it. If the plan
// has changed in the meantime, it starts over with the new plan, unless --apply names a digest.
func (u *runner) planAndApply(ctx context.Context) error {
	pushing, cancel := context.WithCancel(ctx)
	defer cancel()

	for {
		pushImages := func() error { return nil } // proposePlan sends the images of a previous release
		if !u.back {
			pushImages = u.imageBuild(u.dir, u.out.progress).BeginPush(pushing)
		}

		var p api.Plan
		var err error

		if a := u.approvedPlan; a != nil && a.Empty && len(a.Unknown) > 0 && u.applyDigest == "" {
			u.approvedPlan = nil // the new manager knows more, for example that machines have expired
		}

		if u.approvedPlan != nil {
			p = *u.approvedPlan
			u.approvedPlan = nil
		} else if p, err = u.proposePlan(ctx); u.isApplying && u.environment != "" && errors.Is(err, api.ErrOtherPlan) {
			return i18n.Errorf("the manager ended while it applied the plan %s, so only some steps may be done: "+
				"apply the plan above with --apply %s, or return with %s",
				u.applyDigest, p.Digest, u.out.selector.Command("back"))
		} else if err != nil {
			return err
		}

		if err = u.submitPlan(ctx, p, pushImages); errors.Is(err, api.ErrOtherPlan) && u.applyDigest != "" && p.New {
			_, other := u.proposePlan(ctx) // a server that has received its images may make a different plan
			return cmp.Or(other, err)
		} else if !errors.Is(err, api.ErrOtherPlan) || u.applyDigest != "" {
			return u.addApprovalAdvice(ctx, err)
		}

		u.out.notify(planChangedText)
	}
}

// proposePlan waits for the build, fetches the plan and prints it. If the command needs a confirmation, it asks the
// user whether to apply the plan. It stores facts about the plan in u.
func (u *runner) proposePlan(ctx context.Context) (api.Plan, error) {
	if err := u.waitForBuild(); err != nil {
		return api.Plan{}, err
	}

	p, err := u.imageBuild(u.dir, u.out.progress).PlanWithImages(ctx, u.client, u.planQuery())
	if err != nil {
		return p, err
	}

	u.wasDeployed = !p.New
	u.refusedChanges = p.Refused
	u.confirmedName = ""
	u.joinsOthers = len(p.Joins) > 0

	err = cmp.Or(p.Is(u.applyDigest), p.Blocked())
	// following a running rollout changes nothing
	follows := p.Rollout != nil && p.Rollout.State == manager.RolloutRunning
	if err != nil || ((p.Doable == 0 || follows) && !p.Retargeted) {
		shown := p
		if errors.Is(err, api.ErrBlocked) { // the error has the reasons
			refusal := func(l planline.Line) bool { return l.Kind == planline.Refusal }
			shown.Lines = slices.DeleteFunc(slices.Clone(p.Lines), refusal)
		}

		u.out.printPlan(shown, nil)

		if p.Conflict != nil && errors.Is(err, api.ErrBlocked) && !u.out.json { // the reasons were just printed
			err = api.ErrBlocked.Errorf("the plan is refused: %s", cli.ErrRefused)
		}

		return p, err
	}

	u.out.printPlan(p, u.rehearse(ctx, u.client, p))

	if p.New && u.recipes == deployment.Simulated {
		u.out.notify("recipes are only simulated; to run them, use --recipes run")
	}

	if p.New && len(p.Unused) > 0 {
		u.out.notify("machines are processes of this host: recipes use its programs, not those of %s",
			strings.Join(p.Unused, ", "))
	}

	return p, u.askApproval(ctx, p)
}

// askApproval asks the user whether to apply a plan, and returns cli.ErrRefused if the user declines. If the plan must
// be confirmed with the name of its environment, the answer is stored in u.confirmedName for the server.
func (u *runner) askApproval(ctx context.Context, p api.Plan) error {
	if u.cannotAsk {
		return i18n.Errorf("this is no terminal; add --yes or --upgrade")
	}

	in, ok := u.out.streams.In.(*os.File)
	if u.question == "" || !ok {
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
		question = i18n.Textf("%s [y/N] ", u.approvalQuestion(p))
	case u.back:
		question = i18n.Join(" ", u.approvalQuestion(p), question)
	}
	u.out.lockAndErase() // events would scroll the question away
	defer u.out.mu.Unlock()
	fmt.Fprint(u.out.streams.Err, u.out.streams.Text(question))
	answer, err := cli.ReadLine(ctx, in, u.managerExited)
	answer = strings.TrimSpace(answer)
	if p.Confirm != "" && answer == p.Confirm {
		u.confirmedName = answer
	} else if err == nil && (p.Confirm != "" || !cli.IsYes(answer)) {
		err = cli.ErrRefused
	}
	return err
}

// withConfirmation returns a context that carries the user's confirmation of the plan that was proposed last.
func (u *runner) withConfirmation(ctx context.Context) context.Context {
	return api.WithConfirmation(ctx, u.confirmedName)
}

// approval returns the approval that the flags give to a plan that was shown. The manager decides whether it is
// sufficient.
func (o options) approval(p api.Plan) api.Approval {
	return api.Approval{Digest: o.applyDigest, Shown: p.Digest, Upgrade: o.upgrade}
}

// addApprovalAdvice replaces an error about a missing approval by one that names the flags with which a non-interactive
// command approves the plan. Other errors are returned unchanged.
func (u *runner) addApprovalAdvice(ctx context.Context, err error) error {
	digest := api.Arg(err, "digest")
	losses := strings.ReplaceAll(u.out.streams.Text(api.ArgText(err, "losses")), "\n", "\n  ")
	switch {
	case errors.Is(err, api.ErrLosesData):
		return i18n.Errorf("the plan can lose data, so nothing was changed:\n  %s\n"+
			"if that is right, use --apply %s instead of --upgrade\n"+
			"an environment can list components whose data never matter: disposable = COMPONENT", losses, digest)
	case errors.Is(err, api.ErrConfirm) && u.joinsOthers:
		return i18n.Errorf("the plan adds the application %s, so nothing was changed: "+
			"if that is right, use --apply %s; otherwise correct name in the descriptor", u.appName, digest)
	case errors.Is(err, api.ErrConfirm) && losses != "":
		return i18n.Errorf("the plan can lose data:\n  %s\n"+
			"if that is right, use --apply %s instead of --yes", losses, digest)
	case errors.Is(err, api.ErrConfirm):
		return i18n.Errorf("the plan stops something that runs: "+
			"if that is right, use --upgrade or --apply %s instead of --yes", digest)
	case errors.Is(err, api.ErrBadRequest) && u.upgrade:
		if st, failed := u.client.Status(ctx); failed == nil && st.API < api.UpgradeVersion {
			return i18n.Errorf("the manager is too old for --upgrade, so nothing was changed: " +
				"push once without a token to replace it, or read the plan and use --apply")
		}
	}

	return err
}

// submitPlan asks the user for the permissions and the secrets that a plan needs, pushes the images, and then lets the
// manager begin the plan.
func (u *runner) submitPlan(ctx context.Context, p api.Plan, pushImages func() error) (err error) {
	q := api.ApplyRequest{PlanQuery: u.planQuery(), Approval: u.approval(p)}
	q.OrBack = u.orBack && !u.back
	q.Detach = true

	if p.New || p.Retargeted {
		u.backupServer().Admit(ctx, u.out.streams.Report)
	}

	// settings are not steps
	acts := p.Doable > 0 || (p.Empty && (preferences.Exist(u.dir) || len(p.ChangedSettings) > 0))

	if err := u.imageBuild(u.dir, u.out.progress).Restore(ctx, u.client, p); err != nil {
		return err
	}

	if !acts && !p.Settings && !q.OrBack {
		return nil
	}

	if acts {
		q.Trust, err = u.askPermission(ctx, u.out.streams, trust.Folder(u.dir), p, u.managerExited)
		if err != nil {
			return err
		}

		if err := u.askSecrets(ctx, p.Missing); err != nil {
			return err
		}
	}

	q.CopyVolumes, err = u.askCopyVolumes(ctx, p)
	if err != nil {
		return err
	}

	if p.Doable > 0 {
		if err := pushImages(); err != nil {
			return err
		}
	}

	err = client.Stream(u.withConfirmation(ctx), u.client, api.PostApply, q, func(part api.ApplyPart) error {
		u.isApplying = u.isApplying || (part.Plan != nil && part.Plan.Digest == p.Digest)
		u.storedRelease = cmp.Or(part.Release, u.storedRelease)

		if part.Kind == api.PartWaiting {
			u.out.notify(part.Text)
		}

		return nil
	})

	if u.storedRelease != 0 { // the manager has stored the release, whatever happened to the response
		return nil
	}

	u.reportDetached(ctx, err)
	return err
}

// notifyStuck tells the user that the deployment makes no more progress, and which commands to try.
func (u *runner) notifyStuck(st api.Status) {
	u.out.notify(i18n.Textf("%s: %s, no more progress; see %s, or run %s again to retry", u.appName,
		display.StartedCount(st),
		u.out.selector.Command("status"), u.out.selector.Apply()))
}

// offerRollback asks the user whether to return to the last good release, after an interactive push that did not start
// everything. If the user agrees, it applies and follows the rollback. It switches u to the options of roboconf back.
func (u *runner) offerRollback(ctx context.Context) error {
	if u.environment == "" || u.back || u.orBack || u.question == "" {
		return nil
	}

	u.back = true
	u.restart = true
	u.applyDigest = ""

	// there is nothing to return to
	if p, err := client.Get(ctx, u.client, api.GetPlan, u.planQuery()); err != nil || p.Empty {
		return nil
	}

	u.storedRelease = 0
	err := u.planAndApply(ctx)
	if err == nil {
		err = u.followRollout(ctx, u.storedRelease, true)
	}

	if errors.Is(err, cli.ErrRefused) {
		u.out.notify("to return to the last good version later, run %s", u.out.selector.Command("back"))
		return nil
	} else if err != nil {
		return err
	}

	return u.reportStarted(ctx)
}

// approvalQuestion returns the question that asks whether to apply a plan. For a rollback, it names the release.
func (o options) approvalQuestion(p api.Plan) i18n.Text {
	if p.Version == nil {
		return o.question
	}
	return i18n.Textf("Return to release %d, the version of %s?", p.Version.Release, p.Version.Time())
}

// askPermission returns the uses of the manager's host that the user allows the application in folder, with --trust or
// by answering a question. It returns nil if the plan needs no permission. undeployed is closed if the deployment is
// removed while the question is open.
func (o options) askPermission(
	ctx context.Context, s cli.Streams, folder string, p api.Plan, undeployed <-chan struct{},
) ([]trust.Use, error) {
	needed := &trust.Needed{Folder: folder, Uses: p.Untrusted}
	switch in := cli.TerminalOf(s.In); {
	case len(p.Untrusted) == 0:
		return nil, nil
	case o.trust:
	case in == nil:
		return nil, o.untrustedError(needed, appdir.SelectorOf(folder, o.environment), p)
	default:
		fmt.Fprint(s.Err, s.Text("Allow %s to use this host as shown in the lines marked !? [y/N]",
			folder)+" ")
		if answer, err := cli.ReadLine(ctx, in, undeployed); err != nil || !cli.IsYes(answer) {
			return nil, cmp.Or(err, error(needed))
		}
	}

	return p.HostUses, nil
}
