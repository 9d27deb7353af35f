//go:build unported

package lab

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/tui/live"
)

// A plan names what the manager has to get. It gets nothing for a plan that is only shown, or that is outdated.
func TestManagerGetsNothingBeforeItsPlan(t *testing.T) {
	for _, tt := range []struct {
		first                                 string
		empty, retargeted, outdated, settings bool
	}{
		{first: "", empty: true, outdated: true},
		{first: "+ add", settings: true},
		{first: "~ copy the settings", empty: true, settings: true},
		{first: "~ restart the manager  the targets changed", empty: true, retargeted: true},
		{first: "~ restart the manager  it is an older version", outdated: true},
	} {
		p := Pending{Outdated: tt.outdated}
		p.Empty, p.Retargeted, p.Settings = tt.empty, tt.retargeted, tt.settings
		if !tt.empty {
			p.Lines, p.Doable = []string{"+ add"}, 1
		}
		changed := func() error { t.Errorf("%+v: the manager was changed", tt); return nil }
		r := &Run{in: Environment{
			Exports: func() map[string]string { return nil },
			Foresee: func(context.Context, api.View) []string { return nil },
			Preview: func(context.Context) (Pending, error) { return p, nil },
			Files:   func(context.Context, func(string)) error { return changed() },
			Restart: func(context.Context, func(string)) (live.Lab, error) { return nil, changed() },
		}}
		plan, err := r.Propose(nil)(t.Context())
		lines := strings.Join(plan.Steps, "\n")
		if err != nil || !strings.HasPrefix(lines, tt.first) || (lines == "") != (tt.first == "") ||
			plan.Doable != len(plan.Steps) || (plan.Restart != nil) != strings.Contains(tt.first, "restart") {
			t.Fatalf("%+v: %+v, %v", tt, plan, err)
		}
		switch p.Digest = "another"; {
		case lines == "":
			continue
		case plan.Restart != nil:
			_, err = plan.Restart(t.Context(), nil)
		default:
			err = r.Accept(plan)(t.Context(), nil)
		}
		if !errors.Is(err, live.ErrOtherPlan) {
			t.Errorf("%+v: an outdated plan ends with %v", tt, err)
		}
	}
}
