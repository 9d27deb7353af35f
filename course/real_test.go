package course

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/testing/english"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator/trace"
)

func parsed(t *testing.T, line string) Check {
	t.Helper()
	c, err := ParseCheck(line)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestChecksOfRealRuns(t *testing.T) {
	now := lamp(t, "")
	web := []string{"web"}
	after := func(list ...Release) Real {
		return Real{Settled: true, Releases: append([]Release{{1, 0, true}}, list...)}
	}
	for _, tt := range []struct {
		line string
		seen Real
		want bool
	}{
		{"runs in a lab", Real{Settled: true}, true},
		{"runs in a lab", Real{}, false},
		{"runs in a lab", Real{Settled: true, Environment: Practice}, false},
		{"runs in an environment", Real{Settled: true}, false},
		{"runs in an environment", Real{Settled: true, Environment: "x"}, true},
		{"runs in practice", Real{Settled: true, Environment: "x"}, false},
		{"runs in practice", Real{Settled: true, Environment: Practice}, true},
		{`page contains "Tea: 2 EUR"`, Real{Page: Page{Text: "tea:\n2  EUR"}}, true},
		{`page contains "Tea: 2 EUR"`, Real{Page: Page{Text: "Tea: 20 EUR"}}, false},
		{"page contains /tea", Real{Page: Page{Text: "/tea", Failure: "503"}}, false},
		{"save reloaded", Real{Reloaded: true}, true},
		{"loss of web survived", Real{}, false},
		{"loss of web survived", Real{Losses: []Loss{{web, 0, 0, false}}}, false},
		{"loss of db survived", Real{Losses: []Loss{{web, 9, 0, false}}}, false},
		{"loss of web survived", Real{Losses: []Loss{{web, 9, 9, true}, {web, 9, 1, false}}}, true},
		{"loss of web survived", Real{Losses: []Loss{{web, 2, 1, true}}}, false},
		{"loss of web noticed", Real{Losses: []Loss{{web, 9, 0, false}, {web, 40, 5, false}}}, true},
		{"2 releases ran", after(Release{2, 0, true}), true},
		{"2 releases ran", after(Release{2, 0, false}, Release{3, 1, true}), false},
		{"rolled back", after(Release{2, 0, true}, Release{3, 1, true}), true},
		{"rolled back", after(Release{2, 0, true}, Release{3, 1, false}), false},
		{"rolled back", after(Release{2, 0, false}, Release{3, 1, true}), false}, // an abort
		{"rolled back", after(Release{2, 0, true}, Release{3, 0, true}), false},
	} {
		c := parsed(t, tt.line)
		now.Run = (&Run{Real: &tt.seen})
		if c.Holds(now) != tt.want {
			t.Errorf("%s is not %v of %+v", tt.line, tt.want, tt.seen)
		}

		now.Run.Real = nil

		if c.Holds(now) {
			t.Errorf("%s holds of a simulation", tt.line)
		}
	}
}

func TestRepairAndSecondCopy(t *testing.T) {
	c := Builtin()
	repair := c.Exercises[c.Find("repair")]
	weak := c.Exercises[c.Find("weak-point")]
	if now, _ := repair.evaluateProject(repair.Solution, repair.Story, 1); !parsed(t, "machine replaced").Holds(now) {
		t.Error("no machine was replaced")
	}

	if now, _ := weak.evaluateProject(weak.Start, nil, 1); parsed(t, "web is no weak point").Holds(now) {
		t.Error("one copy is no weak point")
	}

	if got := weak.Untried(); !slices.Equal(got, []string{"runs in a lab", "loss of web survived"}) {
		t.Errorf("not tried: %q", got)
	}
}

func TestOnceLastsUntilAReset(t *testing.T) {
	d := Desk{Root: t.TempDir()}
	e := &Exercise{Name: "e", Checks: []Check{parsed(t, "once all started")}}
	solved := func() bool {
		n, _ := d.Notes(e)
		return e.UnmetChecks(Now{Reached: n.Reached}) == nil
	}

	for _, story := range []string{"", "deploy all\nsettle\n"} {
		if err := d.Note(e, Notes{Reached: e.Reach(lamp(t, story))}); err != nil || solved() != (story != "") {
			t.Errorf("after %q: %v, %v", story, solved(), err)
		}
	}

	if _, err := d.Reset(e); err != nil || solved() {
		t.Errorf("after a reset: %v, %v", solved(), err)
	}

	if err := os.WriteFile(d.notesPath(e), []byte(`{"format":2}`), 0o600); err != nil || d.Note(e, Notes{}) == nil {
		t.Errorf("newer notes were replaced; %v", err)
	}
}

func TestExercisesShowPanes(t *testing.T) {
	each(t, func(t *testing.T, e *Exercise) {
		for done := range e.Steps {
			if e.PanesAfter(done) == nil {
				t.Errorf("step %d shows no pane", e.Steps[done].Item)
			}
		}
	})
}

func TestCommentsAreFrenchForFrenchStudents(t *testing.T) {
	comment := regexp.MustCompile(`(?m)(^| )# .*|^description = .*`)
	foreign := regexp.MustCompile(`packages/|^(image|topology)/`)
	edited := regexp.MustCompile(`\.(graph|instances|properties|rollout|commands|drl|measures)$`)
	each(t, func(t *testing.T, e *Exercise) {
		for _, p := range []Project{e.Start, e.Solution} {
			for name, text := range p {
				if edited.MatchString(name) && !foreign.MatchString(name) {
					text = translateComments(Project{name: text}, diag.French)[name]
					if found := english.Find(t, strings.Join(comment.FindAllString(text, -1), "\n")); found != nil {
						t.Errorf("%s: %q", name, found)
					}
				}
			}
		}
	})
}

func TestStormCountsTheStepsBeforeTheRepair(t *testing.T) {
	e, now := Builtin().Exercises[21], lamp(t, "")
	for _, accepted := range []bool{false, true} {
		now.Run = &Run{Trace: &trace.Trace{}, Rules: []manager.RuleStatus{{Name: "replace-lost", Accepted: accepted}}}
		if e.Steps[3].Holds(now) != accepted || e.Steps[4].Holds(now) {
			t.Errorf("wrong steps if accepted is %v", accepted)
		}
	}

	crash, wait := e.ProgressAfter(4).Step, e.ProgressAfter(5).Step
	if crash != 5 || wait != 6 {
		t.Errorf("the class sees the steps %d and %d", crash, wait)
	}
}
