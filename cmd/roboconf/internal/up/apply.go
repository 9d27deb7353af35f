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

// planAndApply prints the plan, asks for what it needs, then lets the manager begin it. If the plan is another one by
// then, it begins again.
func (u *runner) planAndApply(ctx context.Context) error {
	pushing, cancel := context.WithCancel(ctx)
	defer cancel()

	for {
		pushImages := func() error { return nil } // propose sends those of a former release
		if !u.back {
			pushImages = u.buildStep(u.dir, u.out.progress).BeginPush(pushing)
		}

		var p api.Plan
		var err error

		if a := u.agreed; a != nil && a.Empty && len(a.Unknown) > 0 && u.apply == "" {
			u.agreed = nil // the new manager knows more, such as that machines have ended by their timer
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
			_, other := u.propose(ctx) // a server that has its images knows more
			return cmp.Or(other, err)
		} else if !errors.Is(err, api.ErrOtherPlan) || u.apply != "" {
			return u.adviseConsent(ctx, err)
		}

		u.out.notify(newPlan)
	}
}

// propose prints the plan, and asks whether it should be applied if the command wants that.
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
	follows := p.Rollout != nil && p.Rollout.State == manager.RolloutRunning // that changes nothing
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

// agree asks the question of the command. If the plan wants the name of its environment, the answer goes to the server.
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

// answered returns a context with the confirmation of the plan that was proposed last.
func (u *runner) answered(ctx context.Context) context.Context {
	return api.WithConfirmation(ctx, u.confirmed)
}

// approval returns what the flags allow for a plan that was shown. The manager decides whether that is enough.
func (o options) approval(p api.Plan) api.Approval {
	return api.Approval{Digest: o.apply, Shown: p.Digest, Upgrade: o.upgrade}
}

// adviseConsent says how a command without a question confirms a plan.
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

// send asks for the permissions and the secrets that a plan needs, then lets the manager begin it.
func (u *runner) send(ctx context.Context, p api.Plan, pushImages func() error) (err error) {
	q := api.ApplyRequest{PlanQuery: u.planQuery(), Approval: u.approval(p)}
	q.OrBack = u.orBack && !u.back
	q.Detach = true

	if p.New || p.Retargeted {
		u.backups().Admit(ctx, u.out.s.Report)
	}

	acts := p.Doable > 0 || (p.Empty && (preferences.In(u.dir) || len(p.ChangedSettings) > 0)) // those are no steps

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

	if u.begun != 0 { // the manager has stored it, whatever happened to the response
		return nil
	}

	u.reportDetached(ctx, err)
	return err
}

func (u *runner) notifyStuck(st api.Status) {
	u.out.notify(i18n.Textf("%s: %s, no more progress; see %s, or run %s again to retry", u.name,
		display.StartedCount(st),
		u.out.of.Command("status"), u.out.of.Apply()))
}

// offerBack asks after a push with which not everything is started whether to return to the last good version.
func (u *runner) offerBack(ctx context.Context) error {
	if u.environment == "" || u.back || u.orBack || u.confirm == "" {
		return nil
	}

	u.back = true
	u.restart = true
	u.apply = ""

	if p, err := client.Get(ctx, u.c, api.GetPlan, u.planQuery()); err != nil || p.Empty { // there is none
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

// question returns the question about a plan. For a return, it names the version.
func (o options) question(p api.Plan) i18n.Text {
	if p.Version == nil {
		return o.confirm
	}
	return i18n.Textf("Return to release %d, the version of %s?", p.Version.Release, p.Version.Time())
}

// askPermission returns the uses of the host of the manager that the user allows the application in a folder, by
// --trust or by an answer; nil if a plan needs no permission. down is closed when the deployment ends meanwhile.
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
