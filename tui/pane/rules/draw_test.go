package rules

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/cell"
	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/golden"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/tui/live"
	"github.com/roboconf/workbench/tui/pane"
	"github.com/roboconf/workbench/tui/theme"
)

func troubled() *live.View {
	now := simulator.Epoch.Add(20 * time.Minute)
	var history []manager.Point
	for i := range 40 {
		if at := simulator.Epoch.Add(time.Duration(i) * manager.HistoryStep); i/4 != 2 {
			history = append(history, manager.Point{At: at, Mean: float64(min(8*i, 480-8*i))})
		}
	}

	return &live.View{Epoch: simulator.Epoch, Time: now, Now: 20 * time.Minute, Automation: manager.Automation{
		AlarmTexts: []i18n.Text{
			i18n.Textf("command %s, run by %s, failed: line %d: %s", "backup", manager.FromSchedule.Caller("night"),
				2, "the disk is full"),
			i18n.Textf("the probe %s of %s keeps failing at %s: %s", "sick", "Tomcat",
				i18n.Textf("%d instances, such as %s", 2, "/app1/tomcat"), "\x1b[2Jtimeout"),
		},
		Rules: []manager.RuleStatus{{Name: "web", Accepted: true, Scale: &manager.ScaleStatus{
			Component: "Tomcat",
			Quantity:  "sessions",
			Target:    150,
			Value:     new(168.4),
			Min:       2,
			Max:       6,
			Serving:   3,
			Wanted:    4,
		}}},
		Jobs: []manager.JobStatus{{
			Name: "night", Command: "backup", Times: "@daily", Last: now, Next: now.Add(time.Hour),
			Result: manager.Result{At: now, Ending: manager.CommandFailed},
		}},
		Probes: []manager.ProbeStatus{
			{Component: "MySQL", Event: "full", Quantity: "disk"},
			{
				Component: "Tomcat", Quantity: "sessions", Instances: 3, At: now, History: history,
				Numbers: &manager.Numbers{Count: 3, Mean: 168.4, Min: 99.52, Max: 210},
			},
			{Component: "Tomcat", Event: "sick", Instances: 3, Failing: 2, Failure: "timeout", At: now},
		},
	}}
}

func TestDrawValuesAndAlarms(t *testing.T) {
	var screens strings.Builder
	for _, c := range []struct {
		w, h  int
		theme *theme.Theme
	}{
		{120, 14, theme.Plain()},
		{120, 10, theme.Plain().WithLanguage(diag.French)},
		{78, 5, theme.ASCII()},
		{6, 1, theme.Plain()},
	} {
		p := New()
		g := cell.New(c.w, c.h)
		p.Update(pane.Running{View: troubled()})
		p.Draw(g, pane.Frame{Theme: c.theme})
		fmt.Fprintf(&screens, "-- %dx%d --\n%s\n", c.w, c.h, g.Plain())
	}

	golden.Equal(t, "troubled.txt", []byte(screens.String()))
}

// Enter acts on the same rule after an alarm has come or gone.
func TestSelectionFollowsTheRule(t *testing.T) {
	p := New()
	calm := troubled()
	calm.Automation.Alarms = nil
	for _, view := range []*live.View{calm, troubled(), calm} {
		p.Update(pane.Running{View: view})
		if r, _ := p.selectedRule(); r.Name != "web" {
			t.Fatalf("with the alarms %q, row %d is selected", view.Automation.Alarms, p.list.At)
		}
	}
}

func TestDrawRecordedRun(t *testing.T) {
	for want, th := range map[string]*theme.Theme{
		"state of rules": theme.Plain(), "état des règles": theme.Plain().WithLanguage(diag.French),
	} {
		p := New()
		g := cell.New(80, 8)
		p.Update(pane.Running{View: &live.View{Record: "recovery"}})
		p.Draw(g, pane.Frame{Theme: th})
		if !strings.Contains(g.Plain(), want) {
			t.Error(g.Plain())
		}
	}
}
