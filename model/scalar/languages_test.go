package scalar_test

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/probe"
	"github.com/roboconf/workbench/model/rule"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/simulator/profile"
	"github.com/roboconf/workbench/simulator/scenario"
)

func ruleWith(attribute string) string {
	return "rule \"r\"\n\t" + attribute + "\nwhen\n\tbusy\nthen\n\tgrow\nend\n"
}

func measureOf(text string) (m probe.Measure) {
	if f := probe.Parse("a.measures", text, nil); len(f.Sections) == 1 && f.Sections[0].Valid {
		m = f.Sections[0].Measure
	}
	return m
}

// stepOf returns the step of a line; the zero value if the line is not such a step.
func stepOf[T any](line string) (step T) {
	if story, err := scenario.Parse("s", line); err == nil {
		step, _ = story.Acts[0].Step.(T)
	}
	return step
}

// readers return what each language reads for a duration; 0 if it refuses the text.
var readers = map[string]func(text string) time.Duration{
	"sleep period": func(text string) time.Duration {
		return time.Duration(rule.Parse("r.drl", ruleWith("sleep period is "+text)).Rule.SleepPeriod) * time.Second
	},
	"time window": func(text string) time.Duration {
		r := rule.Parse("r.drl", ruleWith("time window is "+text+" occurrences is 2")).Rule
		return time.Duration(r.TimeWindow) * time.Second * time.Duration(r.Occurrences-1)
	},
	"platform event": func(text string) time.Duration {
		d, _ := rule.Waited("@unresolved-for(" + text + ")")
		return d
	},
	"probe header": func(text string) time.Duration {
		return measureOf("[EVENT system busy every " + text + " timeout 2 s]\ncheck load that value > 2\n").Every
	},
	"probe condition": func(text string) time.Duration {
		return measureOf("[EVENT system busy]\ncheck load that value > 2 for " + text + " clear < 1\n").For
	},
	"recipe": func(text string) time.Duration {
		d, _ := model.ParseDuration(text)
		return d
	},
	"expires": func(text string) time.Duration {
		d, _ := target.Lifetime(text)
		return d
	},
	"wait of a target": func(text string) time.Duration {
		limits, _ := target.LimitsOf(map[string]string{"wait.creating": text}, target.Limits{})
		return limits.Creating
	},
	"run":  func(text string) time.Duration { return stepOf[scenario.Run]("run " + text).For },
	"load": func(text string) time.Duration { return stepOf[scenario.Load]("load /web 1 users 5 over " + text).Over },
	"profile": func(text string) time.Duration {
		p, _ := profile.Parse("p", "Tomcat start 1 s .. "+text+" fails 10%\n")
		r, _ := p.Line("Tomcat", "start")
		return r.Max
	},
}

func TestAllLanguagesReadOneForm(t *testing.T) {
	for name, read := range readers {
		for _, text := range []string{
			"12h", "12 h", "12H", "12h0m0s", "720 min", "0.5d", "11 Hours 60min", "12\u00a0h",
		} {
			if got := read(text); got != 12*time.Hour {
				t.Errorf("%s: %q is %v", name, text, got)
			}
		}
	}
}

func TestLongRuns(t *testing.T) {
	for _, text := range []string{"8760h", "365d", "52w 1d"} {
		if got := readers["run"](text); got != 8760*time.Hour {
			t.Errorf("%q is %v", text, got)
		}
	}
}

func TestTheEndOfAPathIsNoPartOfADuration(t *testing.T) {
	got := stepOf[scenario.Break]("delay /vm 1d 50 ms..2 s").Fault
	if want := (fault.Delay{Machine: "/vm 1d", By: 50 * time.Millisecond, Most: 2 * time.Second}); got != want {
		t.Errorf("got %+v", got)
	}
}

// The formatter keeps the unit, and a hint says that the historical platform reads only seconds.
func TestRulesKeepTheirUnits(t *testing.T) {
	for text, extension := range map[string]bool{"2m": true, "1 h 30 min": true, "120s": false} {
		written := ruleWith("sleep period is " + text)
		if got := rule.Format(written); !strings.Contains(got, " is "+text+"\n") {
			t.Errorf("%q is formatted as %q", text, got)
		}

		problems := rule.Parse("r.drl", written).Problems
		if hinted := len(problems) == 1 && problems[0].Code == diag.XRuleExtension; hinted != extension {
			t.Errorf("%q: %v", text, problems)
		}
	}
}
