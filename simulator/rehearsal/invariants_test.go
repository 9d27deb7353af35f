package rehearsal

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/model/rollout"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/runtime/plan/deployed"
	"github.com/roboconf/workbench/simulator"
)

func application(t testing.TB, graph, instances, lines string) *model.Application {
	t.Helper()

	const descriptor = "name = site\nversion = 1.0\ndsl-id = roboconf-1.0\ngraph-entry-point = main.graph\n" +
		"instance-entry-point = main.instances\n"
	r := load.Dir(fstest.MapFS{
		"descriptor/application.properties": {Data: []byte(descriptor)},
		"graph/main.graph":                  {Data: []byte(graph)},
		"graph/Schema/recipe.properties":    {Data: []byte("job = true\n")},
		"instances/main.instances":          {Data: []byte(instances)},
		model.RolloutFile:                   {Data: []byte(lines)},
	}, load.Options{}, nil)
	if !r.HasGraph || len(r.App.Instances) == 0 {
		t.Fatal(r.Problems)
	}

	return r.App
}

// site returns three web servers with a balancer, a database and its schema. Some components have their second version.
func site(t testing.TB, lines string, changed ...string) *model.Application {
	graph := "VM {\ninstaller: target;\nchildren: DB, Schema, Web, Balancer;\n}\n"
	instances := ""
	for _, c := range [][3]string{
		{"DB", "", "1"},
		{"Schema", "imports: DB.ip;", "1"},
		{"Web", "imports: DB.ip, Schema.ip;\nexports: weight = 100;", "3"},
		{"Balancer", "imports: Web.* (optional);", "1"},
	} {
		graph += fmt.Sprintf("%s {\ninstaller: logger;\nexports: ip, second = %t;\n%s\n}\n",
			c[0], slices.Contains(changed, c[0]), c[1])
		instances += fmt.Sprintf("instance of VM {\nname: %s;\ncount: %s;\ninstance of %s {\nname: it;\n}\n}\n",
			strings.ToLower(c[0]), c[2], c[0])
	}

	return application(t, graph, instances, lines)
}

func release(t testing.TB, lines string, changed ...string) Scene {
	want := plan.Want{App: site(t, lines, changed...), Start: true, Resume: true}
	return Between(site(t, lines), simulator.Options{Seed: 1}, want)
}

func report(s Scene, r api.Rehearsal) string {
	return strings.Join(slices.Concat(planline.Strings(s.Plan.Lines()), present.Timeline(r, 100, i18n.Text.String),
		planline.Strings(present.Rehearsal(r)), planline.Strings(present.Faults(r))), "\n")
}

func TestStrategiesKeepTheirInvariantsWithFaults(t *testing.T) {
	for lines, c := range map[string]struct{ changed, says string }{
		"at least 2 Web": {"Web", "; never fewer than 2 Web, also with "},
		"at least 3 Web\nat most 4 Web\nsurge Web by 1": {"Web", "never fewer than 3 Web; never more than 4 Web"},
		"at least 3 Web\nblue-green Web":                {"Web", "which adds to that time: 2"},
		"at least 2 Web\ncanary Web at 5%, 50%":         {"Web", "which adds to that time: 2"},
		"at least 2 Web\nwatch Web for 10h":             {"Web", "simulated: about 30h"},
		"at least 2 Web\nwatch Web for 10s":             {"Web", "never fewer than 2 Web"},
		"never old Web with new Web":                    {"Web", "no Web serves for about"},
		"at most 1 DB":                                  {"DB", "no Web serves for about"},
		"never old Web with new Schema":                 {"Web Schema", "; never old Web with new Schema, also"},

		"at least 2 Web\nnever new Web without new Schema\nat least 1 Schema": {"Web Schema", "fewer than 1 Schema"},
	} {
		t.Run(lines, func(t *testing.T) {
			s := release(t, lines, strings.Fields(c.changed)...)
			r := Rehearse(s)

			text := report(s, r)
			t.Log("\n" + text)
			if strings.Contains(text, "! ") || !strings.Contains(text, c.says) || r.Faults < 5 || r.Skipped != nil {
				t.Errorf("want %q, faults and no warning", c.says)
			}

			if noReturn := strings.Contains(text, "no return"); noReturn != (r.Back == 0) {
				t.Errorf("the way back takes %v", r.Back)
			}
		})
	}
}

// unguarded adds a line to a plan that neither its planner nor its manager knows.
func unguarded(s Scene, line string) Scene {
	s.Plan.Invariants = rollout.Of([]model.Script{{Name: model.RolloutFile, Text: line}})
	return s
}

func TestWrongPlanIsRefused(t *testing.T) {
	for broken, planned := range map[string]string{
		"at least 2 Web":                   "roll Web by 2",
		"at most 3 Web":                    "surge Web by 1",
		"at most 6 VM":                     "surge Web by 1",
		"never old Web with new Web":       "roll Web by 1",
		"never old Web with new Schema":    "roll Web by 1",
		"never old Web without old Schema": "roll Web by 1",
		"never Balancer without Web":       "roll Web by 3",
	} {
		c := Refusal(unguarded(release(t, planned, "Web", "Schema"), broken))
		if c == nil ||
			c.Headline.String() != fmt.Sprintf("the simulated rollout breaks \"%s\" (application.rollout:1)", broken) {
			t.Errorf("%s: %+v", broken, c)
		}
	}
}

func TestStepAfterADeathIsBlamed(t *testing.T) {
	s := unguarded(release(t, "roll Web by 1", "Web"), "at least 2 Web")
	r := Rehearse(s)
	if len(r.Violations) != 1 || r.Violations[0].Trial.Fault != api.MachineFault || r.Held != nil || Refusal(s) != nil {
		t.Error(report(s, r))
	}
}

func TestBrokenInvariantMayOnlyNotGetWorse(t *testing.T) {
	for planned, refused := range map[string]bool{"surge Web by 1": false, "roll Web by 1": true} {
		s := unguarded(release(t, planned, "Web"), "at least 5 Web")
		if r := simulate(s); len(r.BrokenBefore) != 1 || refused != (r.Violations != nil) {
			t.Error(report(s, r.Rehearsal))
		}
	}
}

func TestOnlyCuresThatWorkAreNamed(t *testing.T) {
	s := release(t, "at least 2 Web", "DB")
	wrong := unguarded(Scene{Plan: s.Plan.Conflict.Cures[0].Plan}, "at least 1 Web").Plan
	s.Plan.Conflict.Cures = append(s.Plan.Conflict.Cures, plan.Cure{Text: "hope", Plan: wrong})

	text := strings.Join(planline.Strings(present.Conflict(*Refusal(s))), "\n")
	if !strings.Contains(text, "Possible fix: deploy --at-once\n") || !strings.Contains(text, "no Web serves") ||
		strings.Contains(text, "hope") {
		t.Error(text)
	}
}

func TestFaultsThatWereNotTriedAreNamed(t *testing.T) {
	s := release(t, "at least 2 Web", "Web")
	all := Rehearse(s).Faults
	for _, calls := range []int{0, 3, 150} {
		s.Enough = func() bool {
			calls--
			return calls < 0
		}

		r := Rehearse(s)
		text := report(s, r)
		if r.Faults == all || strings.Count(text, "not tested: ") != all-r.Faults || strings.Contains(text, "the same") {
			t.Error(text)
		}
	}
}

// A false refusal would lock out the way back, or the release with the fix.
func TestPlansThatReplaceARolloutAreAccepted(t *testing.T) {
	for _, lines := range []string{
		"at least 3 Web\nblue-green Web",
		"at least 3 Web\nsurge Web by 1\ncanary Web at 5%, 50%",
		"at least 2 Web\nnever new Web without new Schema",
		"never old Web with new Web",
	} {
		first := release(t, lines, "Web", "Schema")
		for step := range first.Plan.Steps {
			x := startExecution(first.Fresh(), first.Plan)
			x.runUntilStep(step + 1)
			x.Do(manager.AbortRollout{})
			x.Settle(x.Now() + time.Hour)

			now := api.App{Graph: x.Graph(), Instances: x.Instances(), Statuses: x.Statuses()}
			now.Name = first.New.Descriptor.Name
			now.Automation.Scripts = first.New.Scripts

			for _, want := range []plan.Want{
				{App: first.Old, Back: true}, {App: first.New}, {App: first.New, AtOnce: true},
			} {
				want.Start = true
				want.Resume = true

				s := Scene{
					New:  want.App,
					Plan: plan.Make(want, deployed.Have(now)),
				}.From(now, simulator.Options{Seed: 1})

				r := simulate(s)
				if s.Plan.Conflict != nil || r.Violations != nil ||
					r.Unfinished != "" || r.Losses != nil || r.Started < r.Of {
					t.Errorf("%q, step %d, back %t: %v\n%s",
						lines, step+1, want.Back, s.Plan.Conflict, report(s, r.Rehearsal))
				}
			}
		}
	}
}

// A service that keeps crashing does not block its own fix.
func TestFixOfBrokenInstancesIsAccepted(t *testing.T) {
	first := release(t, "at least 3 Web", "Web")
	w := first.Fresh()

	now := api.App{Graph: w.Graph(), Instances: w.Instances(), Statuses: slices.Clone(w.Statuses())}
	now.Name = first.New.Descriptor.Name
	for k := range now.Statuses {
		if st := &now.Statuses[k]; st.Component == "Web" {
			st.State = lifecycle.Starting
			st.Failure = &lifecycle.Failure{Operation: lifecycle.Crashed}
		}
	}

	p := plan.Make(plan.Want{App: first.New, Start: true, Resume: true}, deployed.Have(now))
	s := Scene{New: first.New, Plan: p}.From(now, simulator.Options{Seed: 1})
	if r := simulate(s); p.Phases == nil || r.Violations != nil || r.Unfinished != "" || r.Started < r.Of {
		t.Error(report(s, r.Rehearsal))
	}
}

func TestFixOfFailedJobIsAccepted(t *testing.T) {
	const lines = "at least 2 Web\nnever new Web without new Schema"
	first := release(t, lines, "Web", "Schema")
	w := first.Fresh()
	if err := w.Break(fault.Fail{Path: "/schema/it", Op: lifecycle.Start, Times: 100}); err != nil {
		t.Fatal(err)
	}

	startExecution(w, first.Plan).runToEnd()
	now := api.App{Graph: w.Graph(), Instances: w.Instances(), Statuses: w.Statuses()}
	now.Name = first.New.Descriptor.Name

	fixed := site(t, lines, "Web")
	s := Scene{New: fixed, Plan: plan.Make(plan.Want{App: fixed, Start: true, Resume: true}, deployed.Have(now))}
	s = s.From(now, simulator.Options{Seed: 1})
	if r := simulate(s); !w.Rollout().Failed || r.Violations != nil || r.Unfinished != "" || r.Started < r.Of {
		t.Error(report(s, r.Rehearsal))
	}
}

// fleet returns 10 tiers of 100 machines with 9 instances on each, and 20 invariants. Each tier imports from one server
// of its own, which takes the place of one of its instances.
func fleet(b *testing.B, version int) *model.Application {
	var graph, instances, lines strings.Builder
	for tier := range 10 {
		fmt.Fprintf(&graph, "VM%d {\ninstaller: target;\nchildren: App%[1]d, DB%[1]d;\n}\n"+
			"DB%[1]d {\ninstaller: logger;\nexports: ip;\n}\n"+
			"App%[1]d {\ninstaller: logger;\nexports: version = %d;\nimports: DB%[1]d.ip;\n}\n", tier, version)

		fmt.Fprintf(&instances, "instance of VM%d {\nname: tier%[1]d-;\ncount: 99;\n"+
			"instance of App%[1]d {\nname: app;\ncount: 9;\n}\n}\n"+
			"instance of VM%[1]d {\nname: db%[1]d;\ninstance of DB%[1]d {\nname: db;\n}\n"+
			"instance of App%[1]d {\nname: app;\ncount: 8;\n}\n}\n", tier)

		fmt.Fprintf(&lines, "at least 75%% App%d\nnever App%[1]d without DB%[1]d\n", tier)
	}

	return application(b, graph.String(), instances.String(), lines.String())
}

// BenchmarkRehearseFleet plans and simulates the upgrade of 8,990 of 10,000 instances on 1,000 machines, and its way
// back. As for a push, faults are only tried during the first 2 seconds.
func BenchmarkRehearseFleet(b *testing.B) {
	old := fleet(b, 1)
	want := plan.Want{App: fleet(b, 2), Start: true, Resume: true}
	w := Between(old, simulator.Options{Seed: 1}, want).Fresh()
	now := api.App{Graph: w.Graph(), Instances: w.Instances(), Statuses: w.Statuses()}
	now.Name = old.Descriptor.Name
	now.Automation.Scripts = old.Scripts

	for b.Loop() {
		s := Scene{New: want.App, Plan: plan.Make(want, deployed.Have(now))}.From(now, simulator.Options{Seed: 1})
		begun := time.Now()
		s.Enough = func() bool { return time.Since(begun) > 2*time.Second }

		r := Rehearse(s)
		if len(r.Held) != 20 || r.Started != 10000 || r.Unfinished != "" {
			b.Fatal(s.Plan.Conflict, report(s, r))
		}

		b.ReportMetric(float64(r.Faults), "faults")
		b.ReportMetric(float64(len(r.Skipped)), "untried")
	}
}

func TestNewImagesHaveOldAndNewRows(t *testing.T) {
	app := site(t, "canary Web at 50%")
	app.Graph = app.Graph.WithPolicies(map[string]model.Policy{
		"Schema": {Job: true}, "Web": {Run: model.RunImage, Image: true},
	})

	reason := plan.Replacement{Reason: "its image changed"}
	s := Between(app, simulator.Options{Seed: 1}, plan.Want{
		App:     app,
		Start:   true,
		Resume:  true,
		Replace: map[string]plan.Replacement{"/web1": reason, "/web2": reason, "/web3": reason},
	})

	r := simulate(s).Rehearsal
	if !slices.ContainsFunc(r.Serving, func(of api.Series) bool {
		first := of.Samples[0]
		last := of.Samples[len(of.Samples)-1]
		return of.Type == "Web" && first.Old == 3 && first.New == 0 && last.Old == 0 && last.New == 3
	}) {
		t.Error(report(s, r))
	}

	r.Serving = nil

	if present.Timeline(r, 80, i18n.Text.String) != nil {
		t.Error("there is a table without instances")
	}
}
