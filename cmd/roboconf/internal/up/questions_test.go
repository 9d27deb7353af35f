package up

import (
	"testing"
	"time"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/workflow"
)

func TestApprovalQuestion(t *testing.T) {
	version := &api.AppVersion{Release: 2, Applied: time.Date(2026, 3, 2, 8, 30, 5, 0, time.Local)}
	seamless := &api.Rehearsal{Visitor: &visit.Result{}}

	tests := map[string]struct {
		plan       api.Plan
		rehearsal  *api.Rehearsal
		isRollback bool
		want       string
	}{
		"routine update": {plan: api.Plan{Confirm: "prod"}, rehearsal: seamless, want: "Deploy? [y/N] "},
		"downtime":       {plan: api.Plan{Confirm: "prod"}, want: "This can cause downtime. To confirm, type prod: "},
		"data loss": {
			plan: api.Plan{Confirm: "prod", LosesData: true}, rehearsal: seamless,
			want: "This can lose data. To confirm, type prod: ",
		},
		"another application": {
			plan: api.Plan{Confirm: "prod", Joins: []string{"blog"}}, rehearsal: seamless,
			want: "This adds another application. To confirm, type prod: ",
		},
		"rollback": {
			plan: api.Plan{Version: version}, isRollback: true,
			want: "Roll back to v2, from 2026-03-02 08:30:05? [y/N] ",
		},
		"rollback with downtime": {
			plan: api.Plan{Version: version, Confirm: "prod"}, isRollback: true,
			want: "Roll back to v2, from 2026-03-02 08:30:05? This can cause downtime. To confirm, type prod: ",
		},
		"rollback with an older manager": {isRollback: true, want: "Roll back? [y/N] "},
	}

	for name, test := range tests {
		p := workflow.Proposal{Plan: test.plan, Rehearsal: test.rehearsal}
		p.Request.Back = test.isRollback

		if got := approvalQuestion(p, "Deploy?").String(); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
