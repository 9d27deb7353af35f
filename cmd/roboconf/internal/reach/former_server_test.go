package reach

import (
	"context"
	"errors"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/client"
)

func TestOnlyAbsenceIsDoubted(t *testing.T) {
	for plan, absent := range map[string]error{`{"new": true}`: api.ErrNoDeployment, `{}`: nil} {
		gateway := func(_ context.Context, r client.Request, take client.Take) error {
			if r.Path == api.GetPlan.Path {
				return take([]byte(plan))
			}
			return absent
		}

		c := &client.Client{
			Transport: checkWhenNotDeployed(gateway, func(context.Context) error { return api.ErrRefused }),
		}
		_, planned := client.Get(t.Context(), c, api.GetPlan, api.PlanQuery{})
		_, removed := c.Remove(t.Context(), api.RemovalRequest{}, nil)
		if want := absent != nil; errors.Is(planned, api.ErrRefused) != want ||
			errors.Is(removed, api.ErrRefused) != want {
			t.Errorf("%s: %v, %v", plan, planned, removed)
		}
	}
}
