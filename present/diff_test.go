package present

import (
	"fmt"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/api/visit"
)

func TestDiffSaysWhatItLacks(t *testing.T) {
	a := api.Origin{Commit: "aaaaaaaaa"}
	b := api.Origin{Commit: "bbbbbbbbb"}
	web := []string{"Web"}
	for want, d := range map[string]api.Diff{
		"no earlier release":           {},
		"no file and no value differs": {From: 1},
		"it was not recorded":          {From: 1, Images: web, New: b},
		"git diff aaaaaaa bbbbbbb":     {From: 1, Images: web, Old: a, New: b},
		"only on the computer that":    {From: 1, Images: web, Old: a, New: api.Origin{Snapshot: "c"}},
		"for another reason":           {From: 1, Images: web, Source: true},
	} {
		if got := fmt.Sprint(Diff(d)); !strings.Contains(got, want) {
			t.Errorf("want %q in %s", want, got)
		}
	}
}

func TestPlanBeginsWithVisitorsAndCosts(t *testing.T) {
	lines := []planline.Line{planline.Warningf("a use"), planline.Notef("4 EUR").About(planline.Cost)}
	if got := fmt.Sprint(PlanLead(lines, &visit.Result{})); got != "[no interruption for users 4 EUR] [! a use]" {
		t.Error(got)
	}
}

func TestUnknownEffectIsNoPromise(t *testing.T) {
	r := api.Rehearsal{Visitor: &visit.Result{Unknown: []string{"db"}}, Outages: []api.Outage{{Path: "/db"}}}
	const want = "[effect unknown, because requests may need db] [stops for about 1s: /db]"
	if got := fmt.Sprint(Visitor(r.Visitor), Rehearsal(r)); got != want {
		t.Error(got)
	}
}
