package whatif

import (
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/simulator/visitor"
)

const withRules = "deploy all\naccept rules"

func TestOutagesCountFromTheFault(t *testing.T) {
	app := *lamp(t)
	app.Scripts = append(slices.Clone(app.Scripts), model.Script{
		Name: "rules.autonomic/repair.drl", Text: "rule \"repair\"\nwhen\n@machine-dead\nthen\n@repair\nend\n",
	})
	for _, change := range []string{"crash /back", "pause /back"} {
		o := Try(after(t, &app, withRules), after(t, &app, withRules), steps(t, change))
		lost := slices.DeleteFunc(o.Effects, func(e Effect) bool { return !model.Within(e.Path, "/back") })
		if len(lost) != 2 ||
			slices.ContainsFunc(lost, func(e Effect) bool { return e.Away != 0 || e.Back < rule.DeadAfter }) {
			t.Errorf("%s: %+v", change, lost)
		}
	}
}

func TestOverloadHasItsValueAndItsAlarm(t *testing.T) {
	app := lamp(t)
	load := steps(t, "load /front/haproxy sessions 5000 shared by Tomcat")
	o := Try(after(t, app, withRules), after(t, app, withRules), load)
	text := i18n.Join("\n", Lines(o, 10)...).String()
	if !strings.Contains(text, "At the end: sessions 833") || !strings.Contains(text, "\nalert: ") {
		t.Error(text)
	}
}

func TestBalancerHidesTheLossOfOneBackend(t *testing.T) {
	app := lamp(t)
	for change, interrupted := range map[string]bool{"crash /app1": false, "crash /app1\ncrash /app2": true} {
		o := Try(after(t, app, "deploy all"), after(t, app, "deploy all"), steps(t, change),
			func(v *visitor.Visitor) { v.Retry([]string{"HAProxy"}) })
		if o.Visitor.Interrupted != interrupted {
			t.Errorf("%s: %s", change, o.Visitor)
		}
	}
}
