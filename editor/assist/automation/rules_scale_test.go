package automation_test

import (
	"strings"
	"testing"

	"github.com/roboconf/workbench/editor/assist/automation"
)

const (
	scaleFile    = "rules.autonomic/servers.drl"
	scaleServers = "scale Server between 1 and 3 to keep load at 100"
	beforeEvent  = "rule \"servers\"\nwhen\n"
)

// Each case is a text, and what it becomes with the first item.
func TestScaleCompletion(t *testing.T) {
	for text, want := range map[string]string{
		"sc|":            scaleServers,
		"scale|":         scaleServers,
		"scale Se|":      "scale Server",
		"scale Server |": "scale Server between",

		"scale Server between 1 and 3 to keep | at 100": scaleServers,

		scaleServers + "\n|":   "at least 2 from 08:00 to 18:00 on Mon-Fri",
		scaleServers + "\nsh|": "\nshrink after 10m",

		scaleServers + "\nat least 2 from 08:00 to 18:00 on S|": "on Sat-Sun",

		beforeEvent + "mea|":                                   "\nmean load of Server > 100",
		beforeEvent + "all i|":                                 "\nall idle",
		beforeEvent + "busy and max |":                         "max load",
		beforeEvent + "min load of |":                          "of Server",
		beforeEvent + "busy then\ntell with to=a\ntell |\nend": "\ntell with to=value\nend",
	} {
		snap, at := marked(t, scaleFile, text)
		c := automation.Rules{}.Complete(snap, scaleFile, at)
		if len(c.Items) == 0 || !strings.HasSuffix(accept(strings.Replace(text, "|", "", 1), c.Items[0]), want) {
			t.Errorf("%q: got %q", text, labels(c))
		}
	}
}

func TestScaleHover(t *testing.T) {
	for text, want := range map[string]string{
		scaleServers + "|":                                 "The probes of `Server` measure `load`.",
		scaleServers + "\nshr|ink after 1m":                "before a machine is removed",
		beforeEvent + "all id|le then tell end":            "Raised by the probes of `Server`",
		beforeEvent + "max |n of Server > 1 then tell end": "No probe measures `n`.",
		beforeEvent + "busy then gr|ow with a=b end":       "**command** `grow`",
		beforeEvent + "busy then grow with a|=b end":       "Passes variables",
	} {
		snap, at := marked(t, scaleFile, text)
		if h, _ := (automation.Rules{}).Hover(snap, scaleFile, at); !strings.Contains(h.Markdown, want) {
			t.Errorf("%q: got %q", text, h.Markdown)
		}
	}
}

func TestEveryPrefixOfAScaleRuleGetsAnswers(t *testing.T) {
	const text = scaleServers + "\nat least 2 from 8:00 to 9:00 on Mon in UTC"
	for at := range len(text) + 1 {
		everything(t, snapshotOf(map[string]string{scaleFile: text[:at]}), scaleFile, at)
	}
}
