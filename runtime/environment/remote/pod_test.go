package remote

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

var errPending = errors.New("the pod is pending")

// pendingPod never runs, and notes what changes it.
type pendingPod struct {
	Runner
	exists, unused bool
	calls          []string
}

func (p *pendingPod) String() string                               { return "the pod" }
func (p *pendingPod) Exists(context.Context) (bool, error)         { return p.exists, nil }
func (p *pendingPod) Unused(context.Context) (bool, error)         { return p.unused, nil }
func (p *pendingPod) Await(context.Context, func(i18n.Text)) error { return errPending }

func (p *pendingPod) Install(context.Context, func(i18n.Text)) error {
	p.calls = append(p.calls, "install")
	return nil
}

func (p *pendingPod) Remove(_ context.Context, keepFiles bool, _ func(i18n.Text)) error {
	p.calls = append(p.calls, fmt.Sprint("remove, keep ", keepFiles))
	return nil
}

func requestOf[Q, V any](route api.Route[Q, V], q Q) client.Request {
	return client.Request{Endpoint: route.Endpoint, Parameters: &q}
}

func TestWhichRequestsChangeThePod(t *testing.T) {
	var (
		absent, there, unused = pendingPod{}, pendingPod{exists: true}, pendingPod{exists: true, unused: true}

		plan     = requestOf(api.GetPlan, api.PlanQuery{})
		push     = requestOf(api.PostManager, api.ManagerRequest{})
		approved = requestOf(api.PostManager, api.ManagerRequest{Approval: api.Approval{Shown: "1"}})
		look     = requestOf(api.PostManager, api.ManagerRequest{Keep: true})
		orphans  = requestOf(api.GetOrphans, api.None{})
		destroy  = requestOf(api.PostRemoval, api.RemovalRequest{Volumes: true})
	)

	for name, c := range map[string]struct {
		pod     pendingPod
		lent    bool
		request client.Request
		calls   string
		err     error
	}{
		"first plan":           {absent, false, plan, "stand-in", nil},
		"later plan":           {there, false, plan, "", errPending},
		"status":               {absent, false, requestOf(api.GetStatus, api.None{}), "", api.ErrNoDeployment},
		"push before its yes":  {absent, false, push, "", api.ErrRestart},
		"push after its yes":   {absent, false, approved, "install", errPending},
		"later push":           {there, false, push, "install", errPending},
		"workbench":            {there, false, look, "", errPending},
		"orphans":              {absent, true, orphans, "stand-in", nil},
		"orphans of a manager": {there, true, orphans, "", errPending},
		"first secret":         {absent, true, requestOf(api.PostSecret, api.SecretRequest{}), "install", errPending},
		"destroy nothing":      {absent, false, destroy, "", api.ErrNoDeployment},
		"destroy machines":     {there, false, destroy, "", errPending},
		"destroy a bad start":  {unused, false, destroy, "remove, keep true", api.ErrNoDeployment},
	} {
		standIn := &client.Client{Transport: func(context.Context, client.Request, client.Take) error {
			c.pod.calls = append(c.pod.calls, "stand-in")
			return nil
		}}

		r := &Application{Options: Options{Pod: &c.pod, Progress: func(i18n.Text) {}}, standIn: standIn, lent: c.lent}
		err := r.send(t.Context(), c.request, nil)
		if calls := strings.Join(c.pod.calls, "; "); calls != c.calls || !errors.Is(err, c.err) {
			t.Errorf("%s: %q, %v; want %q, %v", name, calls, err, c.calls, c.err)
		}
	}
}
