package present

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/status"
)

func wantText(t *testing.T, got i18n.Text, want string) {
	t.Helper()
	if got.String() != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestPlanHeading(t *testing.T) {
	about := func(topic planline.Topic) []planline.Line { return []planline.Line{planline.Notef("x").About(topic)} }
	for _, c := range []struct {
		plan  api.Plan
		want  string
		steps bool
	}{
		{api.Plan{Empty: true}, "nothing to do, the deployment is up to date", false},
		{
			api.Plan{Empty: true, Lines: about(planline.MachineDiffers)},
			"nothing to do, but machines differ from the files:",
			true,
		},
		{api.Plan{Lines: about(planline.NoInstances)}, "this plan cannot be applied:", true},
		{
			api.Plan{Empty: true, Retargeted: true, Blockers: []i18n.Text{"x"}},
			"the targets of the environment changed",
			true,
		},
		{
			api.Plan{Kept: 1},
			"changes to apply (1 instance unchanged):",
			true,
		},
	} {
		c.plan.App = "shop"
		heading, steps := PlanHeading(c.plan)
		wantText(t, i18n.Join("\n", heading...), "shop: "+c.want)
		if steps != c.steps {
			t.Errorf("%s: steps follow: %t", c.want, steps)
		}
	}
}

func TestRollout(t *testing.T) {
	command := func(_, arguments string) string { return arguments }
	r := status.RolloutStatus{ID: 2, State: status.RolloutRunning, Done: 1, Steps: 4}
	wantText(t, Rollout(r), "rollout 2 is running, 1 of 4 steps done")
	wantText(t, RolloutAdvice(r, command), "")
	wantText(t, ReleaseState(api.Release{Rollout: &r, Current: true}), "rolling out 1/4, current")

	r.StageText = "stage"
	r.ReasonText = "reason"
	r.Cause.Kind = status.CausePromotion
	r.Upgrades = 3
	r = r.Completed()
	wantText(t, RolloutLabel(r), "rollout at a gate")
	wantText(t, RolloutWait(r, time.Now()), "waits until you promote it to the next stage")

	r.State = status.RolloutPaused
	wantText(t, RolloutStage(r), "rollout paused 0/3: stage")
	wantText(t, RolloutAdvice(r, command),
		"continue rollout resumes it; promote rollout passes the gate; abort rollout rolls back to the last good release")

	r.Failed = true
	r.Returning = true
	wantText(t, Rollout(r), "rollout 2 (rollback) failed, upgraded 0 of 3 (reason)")
	wantText(t, RolloutTag(status.Status{Surge: true, Age: rollout.New, Weight: new(13)}), "surge new w13")
}

func TestReleaseChanges(t *testing.T) {
	wantText(t, ReleaseChanges(api.Release{}, "lock"), "-")
	wantText(t, ReleaseChanges(api.Release{Number: 2}, "lock"), "no file; secrets or settings")
	wantText(t, ReleaseChanges(api.Release{Returns: 2}, "lock"), "back to release 2")
	r := api.Release{Changes: []string{"a", "lock", "c"}, Changed: 5}
	wantText(t, ReleaseChanges(r, "lock"), "a, images or their settings (+3)")
}

func TestRisksOfARehearsalAreWarnings(t *testing.T) {
	lines := Rehearsal(api.Rehearsal{Phases: []api.RehearsedPhase{{}}, Violations: []api.Violation{{}}, Profiled: true})
	if len(lines) != 2 || lines[0].Kind != planline.Warning || lines[1].Kind != planline.Note {
		t.Errorf("%#v", lines)
	}
}
