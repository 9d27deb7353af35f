package workflow_test

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/roboconf/workbench/internal/trust"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/workflow"
	"github.com/roboconf/workbench/workflow/workflowtest"
)

func usesHost(p *api.Plan) {
	p.Untrusted = []trust.Use{{Line: "mail.smtp.host = smtp.example.org"}}
	p.HostUses = append([]trust.Use{{Line: "docker.option.privileged = true"}}, p.Untrusted...)
}

func lacksSecrets(p *api.Plan) { p.Missing = []string{"sealing-key-1", "API_KEY"} }
func offersCopies(p *api.Plan) { p.VolumeCopies = []api.VolumeCopy{{From: "notes_data"}} }
func isRetargeted(p *api.Plan) { p.Retargeted = true }
func isRollingOut(p *api.Plan) { p.Rollout = &status.RolloutStatus{State: status.RolloutRunning} }

func TestOrderOfAChange(t *testing.T) {
	const begun = "build, start manager, show a"

	demanding := []api.Plan{update("a", isNew, usesHost, lacksSecrets, offersCopies)}
	rollback := workflow.Request{PlanQuery: api.PlanQuery{Back: true}}

	tests := map[string]struct {
		plans    []api.Plan
		request  workflow.Request
		declines string
		fails    workflowtest.Call
		journal  string
		release  int
		err      error
	}{
		"everything follows the approval": {
			plans: demanding,
			journal: begun + ", approve a, trust, share keys, store API_KEY, copy volumes, admit, undo saves, " +
				"upload, apply a",
			release: 1,
		},
		"a declined plan sends nothing": {
			plans: demanding, declines: "approve a", err: errDeclined,
			journal: begun + ", approve a",
		},
		"a declined use of the host sends nothing": {
			plans: demanding, declines: "trust", err: errDeclined,
			journal: begun + ", approve a, trust",
		},
		"a missing secret uploads nothing": {
			plans: demanding, declines: "store API_KEY", err: errDeclined,
			journal: begun + ", approve a, trust, share keys, store API_KEY",
		},
		"a refused plan asks nothing": {
			plans: []api.Plan{update("a", isBlocked)}, err: api.ErrBlocked,
			journal: begun,
		},
		"an empty plan still undoes the saves": {
			plans:   []api.Plan{update("a", isEmpty)},
			journal: begun + ", undo saves",
		},
		"the first plan of a watching client undoes the saves of an earlier one": {
			plans: []api.Plan{update("a", isEmpty)}, request: workflow.Request{PlanQuery: api.PlanQuery{Live: true}},
			journal: begun + ", undo saves",
		},
		"new settings are submitted without an upload": {
			plans:   []api.Plan{update("a", isEmpty, func(p *api.Plan) { p.Settings = true })},
			journal: begun + ", undo saves, apply a",
		},
		"a running rollout needs no second approval": {
			plans:   []api.Plan{update("a", isRollingOut)},
			journal: begun + ", share keys, undo saves, upload, apply a",
			release: 1,
		},
		"a rollback neither builds nor uploads": {
			plans: []api.Plan{update("a")}, request: rollback,
			journal: "start manager, show a, approve a, share keys, undo saves, apply a",
			release: 1,
		},
		"saves that cannot be undone stop the plan": {
			plans: []api.Plan{update("a")}, fails: workflowtest.UndoSaves, err: errBroken,
			journal: begun + ", approve a, share keys, undo saves",
		},
		"a failed upload stops the plan": {
			plans: []api.Plan{update("a")}, fails: workflowtest.Upload, err: errBroken,
			journal: begun + ", approve a, share keys, undo saves, upload",
		},
		"an outdated plan is replaced, and needs a new approval": {
			plans: []api.Plan{update("a"), update("b")}, declines: "approve b", err: errDeclined,
			journal: begun + ", approve a, share keys, undo saves, upload, apply a, outdated, show b, approve b",
		},
		"a digest selects its plan": {
			plans: []api.Plan{update("a")}, request: workflow.Request{Digest: "a"},
			journal: begun + ", approve a, share keys, undo saves, upload, apply a",
			release: 1,
		},
		"a digest refuses another plan": {
			plans: []api.Plan{update("a")}, request: workflow.Request{Digest: "z"}, err: api.ErrOtherPlan,
			journal: begun,
		},
		"a digest is not tried again": {
			plans: []api.Plan{update("a"), update("b")}, request: workflow.Request{Digest: "a"}, err: api.ErrOtherPlan,
			journal: begun + ", approve a, share keys, undo saves, upload, apply a",
		},
		"a new server shows the plan that has replaced the digest": {
			plans:   []api.Plan{update("a", isNew), update("b", isNew)},
			request: workflow.Request{Digest: "a"}, err: api.ErrOtherPlan,
			journal: begun + ", approve a, share keys, admit, undo saves, upload, apply a, show b",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, test.plans...)
				w.declines = test.declines
				w.project.Errors[test.fails] = errBroken

				receipt, err := w.change(test.request)
				if !errors.Is(err, test.err) || receipt.Release != test.release {
					t.Errorf("got release %d and %v, want %d and %v", receipt.Release, err, test.release, test.err)
				}

				w.expect(test.journal)
			})
		})
	}
}

func TestRequestCarriesTheAnswers(t *testing.T) {
	p := update("a", usesHost, offersCopies)
	p.Confirm = "prod"

	w := newWorld(t, p)
	receipt, err := w.change(workflow.Request{Upgrade: true, RollBack: true})
	if want := (workflow.Receipt{Began: true, Release: 1, Revision: 7}); err != nil || receipt != want {
		t.Fatalf("got %+v, %v", receipt, err)
	}

	q := w.applied[0]
	if q.Approval != (api.Approval{Shown: "a", Upgrade: true}) || !q.OrBack || !q.CopyVolumes || !q.Detach {
		t.Errorf("the manager got %+v", q)
	}
	if !slices.Equal(q.Trust, p.HostUses) || w.names[0] != "prod" {
		t.Errorf("the request allows %v, and confirms %q", q.Trust, w.names[0])
	}
	if got := eventsOf[workflow.Submitted](w); !slices.Equal(got, []workflow.Submitted{{Release: 1}}) {
		t.Errorf("reported %v", got)
	}
}

func TestOnlyAConfirmedApprovalNamesTheEnvironment(t *testing.T) {
	p := workflow.Proposal{Plan: update("a")}
	p.Confirm = "prod"

	w := newWorld(t, p.Plan)
	for _, isConfirmed := range []bool{false, true} {
		approval := workflow.Approval{Confirmed: isConfirmed}
		if _, err := w.workflow.Submit(t.Context(), p, approval, w, w.observe); err != nil {
			t.Fatal(err)
		}
	}

	if !slices.Equal(w.names, []string{"", "prod"}) {
		t.Errorf("confirmed %q", w.names)
	}
}

func TestReplanningIsBounded(t *testing.T) {
	w := newWorld(t, everChanging()...)

	receipt, err := w.change(workflow.Request{})
	if !errors.Is(err, api.ErrOtherPlan) || receipt.Began || len(w.applied) != workflow.MaxPlans {
		t.Fatalf("got %+v and %v after %d plans", receipt, err, len(w.applied))
	}

	for k, shown := range eventsOf[workflow.Planned](w) {
		if w.applied[k].Shown != shown.Proposal.Digest {
			t.Errorf("showed %s, but submitted %s", shown.Proposal.Digest, w.applied[k].Shown)
		}
	}
}

func TestStoredReleaseSurvivesALostConnection(t *testing.T) {
	w := newWorld(t, update("a"))
	w.failures[api.PostApply.Path] = client.ErrConnection

	if receipt, err := w.change(workflow.Request{}); err != nil || receipt.Release != 1 {
		t.Errorf("got %+v, %v", receipt, err)
	}
}

func TestManagerIsReplacedAfterTheApproval(t *testing.T) {
	const begun = "build, start manager, show a, approve a"

	installs := api.ErrRestart.With(api.ArgInstalls, "yes")
	retargeted := []api.Plan{update("a", isRetargeted, lacksSecrets)}

	tests := map[string]struct {
		plans       []api.Plan
		startErrors []error
		declines    string
		journal     string
		err         error
	}{
		"one approval covers the restart and the plan": {
			plans: retargeted, startErrors: []error{api.ErrRestart},
			journal: begun + ", share keys, store API_KEY, start manager a, " +
				"share keys, admit, undo saves, upload, apply a",
		},
		"a declined plan leaves the manager alone": {
			plans: retargeted, startErrors: []error{api.ErrRestart}, declines: "approve a", err: errDeclined,
			journal: begun,
		},
		"an outdated plan leaves the manager alone": {
			plans:       []api.Plan{update("a"), update("b")},
			startErrors: []error{api.ErrRestart, api.ErrOtherPlan}, declines: "approve b", err: errDeclined,
			journal: begun + ", share keys, start manager a, outdated, show b, approve b",
		},
		"a declined plan installs no server": {
			plans: []api.Plan{update("a", isNew)}, startErrors: []error{installs},
			declines: "approve a", err: errDeclined,
			journal: begun,
		},
		"a new server that makes the same plan needs no second approval": {
			plans: []api.Plan{update("a", isNew)}, startErrors: []error{installs},
			journal: begun + ", start manager a, share keys, admit, undo saves, upload, apply a",
		},
		"a server that has a deployment needs another approval": {
			plans:       []api.Plan{update("a", isNew), update("b")},
			startErrors: []error{installs, api.ErrOtherPlan}, declines: "approve b", err: errDeclined,
			journal: begun + ", start manager a, outdated, show b, approve b",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, test.plans...)
			w.workflow.Destination.Environment = "prod"
			w.startErrors = test.startErrors
			w.declines = test.declines

			if _, err := w.change(workflow.Request{}); !errors.Is(err, test.err) {
				t.Errorf("got %v, want %v", err, test.err)
			}

			w.expect(test.journal)
		})
	}
}

func TestReplacingTheManagerIsBounded(t *testing.T) {
	w := newWorld(t, everChanging()...)
	w.startErrors = append([]error{api.ErrRestart}, slices.Repeat([]error{api.ErrOtherPlan}, 2*workflow.MaxPlans)...)

	_, err := w.change(workflow.Request{})
	if shown := len(eventsOf[workflow.Planned](w)); !errors.Is(err, api.ErrOtherPlan) || shown != workflow.MaxPlans {
		t.Errorf("got %v after %d plans", err, shown)
	}
}

func TestNewServerAddsItsWarnings(t *testing.T) {
	known := planline.Warningf("the server has no backups")
	added := planline.Warningf("the disk is nearly full")

	w := newWorld(t, update("a", isNew, func(p *api.Plan) { p.Lines = []planline.Line{known} }))
	w.startErrors = []error{api.ErrRestart.With(api.ArgInstalls, "yes")}

	c, end := w.workflow.Begin(t.Context(), workflow.Request{}, w, func(e workflow.Event) {
		w.observe(e)
		w.plans[0].Lines = []planline.Line{known, planline.Notef("a note"), added}
	})
	defer end()

	if err := c.StartManager(t.Context(), api.ManagerRequest{}); err != nil {
		t.Fatal(err)
	}

	amended := eventsOf[workflow.PlanAmended](w)
	if len(amended) != 1 || !slices.Equal(planline.Strings(amended[0].Lines), []string{added.String()}) {
		t.Errorf("got %v", amended)
	}
}

func TestFailedBuildLeavesNothingBehind(t *testing.T) {
	tests := map[string]struct {
		environment string
		running     []api.Instance
		journal     string
	}{
		"an environment is not touched": {environment: "prod", journal: "build"},
		"a new lab is removed":          {journal: "build, start manager, remove"},
		"a running lab stays":           {running: []api.Instance{{Path: "/web"}}, journal: "build, start manager"},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, update("a"))
			w.workflow.Destination.Environment = test.environment
			w.status.Instances = test.running
			w.project.Errors[workflowtest.Build] = errBroken

			if _, err := w.change(workflow.Request{}); !errors.Is(err, errBroken) {
				t.Errorf("got %v", err)
			}

			w.expect(test.journal)
		})
	}
}

func TestOnlyAForcedRollbackHidesData(t *testing.T) {
	for _, forced := range []bool{false, true} {
		w := newWorld(t, update("a", keepsFailure))
		if _, err := w.change(workflow.Request{RollBack: true, ForceRollback: forced}); err != nil {
			t.Fatal(err)
		}

		if got := w.applied[0].OrBack; got != forced {
			t.Errorf("with ForceRollback = %t, the request has OrBack = %t", forced, got)
		}
	}
}
