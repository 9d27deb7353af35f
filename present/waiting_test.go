package present

import (
	"slices"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/api/visit"
)

// What machines share is told once, with the time of each.
func TestWaiting(t *testing.T) {
	now := time.Now()
	var w api.Waiting
	for i, path := range []string{"/a", "/b", "/c", "/d", "/e"} {
		since := now.Add(-time.Duration(i) * 41 * time.Second)
		w.Add(path, &api.Progress{
			Activity: "booting",
			Since:    since,
			Problem:  "no way",
			Console:  []string{"login:"},
		}, i < 2)
	}

	w.Add("/f", &api.Progress{Activity: "running recipes", Since: now.Add(-200 * time.Minute)}, false)
	w.Add("/g", nil, true)
	got := slices.Concat(i18n.Strings(Activities(w, now)), planline.Strings(slices.Concat(Troubles(w)...)),
		[]string{Costs(w).String()})

	want := []string{
		"booting: /a 0s, /b 41s, /c 1m22s, /d 2m3s (+1)", "running recipes: /f 3h20m", "/a, /b, /c, /d (+1): no way",
		"last console output of /a, /b, /c, /d (+1):", "  | login:", "3 machines run and cost money: /a, /b, /g",
	}

	if !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// The rehearsal of an earlier manager has neither outages nor losses. It is not taken for a harmless plan.
func TestRehearsalOfAnEarlierManager(t *testing.T) {
	r := api.Rehearsal{Lasts: 200e9, Lost: 2, Steps: []api.RehearsedStep{{Number: 2, Lasts: 5e9, Healthy: 7, Kept: 9}}}

	want := []string{
		"step 2 stops 2 of 9 instances for about 5s", "! from step 2 on, data may be lost permanently",
		"takes about 3 min; times are estimates, see roboconf calibrate",
	}

	if got := planline.Strings(Rehearsal(r)); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestManyOutages(t *testing.T) {
	r := api.Rehearsal{Started: 4, Of: 5}
	for i, seconds := range []api.Span{9, 9, 8, 7, 6, 5} {
		r.Outages = append(r.Outages, api.Outage{Path: "/" + string(rune('a'+i)), Lasts: seconds * 1e9})
	}

	want := []string{
		"! at the end only 4 of 5 instances are started", "stops for about 9s: /a, /b", "stops for about 8s: /c",
		"stops for about 7s: /d", "stops for up to 6s: /e, /f",
	}

	if got := planline.Strings(Rehearsal(r)); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestOutageAgreesWithTheVisitor(t *testing.T) {
	for interrupted, want := range map[bool]string{
		true: "stops for about 6s: /a", false: "restarts in about 6s, without downtime: /a",
	} {
		r := api.Rehearsal{
			Outages: []api.Outage{{Path: "/a", Lasts: 6e9}},
			Visitor: &visit.Result{Interrupted: interrupted},
		}

		if got := planline.Strings(Rehearsal(r)); !slices.Equal(got, []string{want}) {
			t.Errorf("%q", got)
		}
	}
}
