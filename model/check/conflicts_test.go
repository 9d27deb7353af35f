package check_test

import (
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

// scaled returns an application with one command that adds a machine and one that removes it, and with rules: what they
// wait for and run.
func scaled(probes string, rules map[string]string) fstest.MapFS {
	files := map[string]string{
		"commands/grow.commands":       "create Host as other\n",
		"commands/shrink.commands":     "delete /h\n",
		"commands/by-another.commands": "execute shrink\n",
		"probes/Host.measures":         probes,
	}

	for name, text := range rules {
		files["rules.autonomic/"+name+".drl"] = "rule \"" + name +
			"\"\nsleep period is 9\ntime window is 9\nwhen " + text + " end\n"
	}

	return withFiles(files)
}

func TestOppositeEffects(t *testing.T) {
	const busy = "[EVENT file busy]\n/a\n[EVENT file slow]\n/b\n[EVENT file idle]\n/c\n"
	for _, c := range []struct {
		name  string
		rules map[string]string
		want  []string
	}{
		{
			"one event",
			map[string]string{"a": "busy then grow", "b": "busy then shrink"},
			[]string{"rules.autonomic/b.drl:4:6 X_RULE_OPPOSITE_EFFECTS (a)"},
		},
		{
			"by another command",
			map[string]string{"a": "busy then grow", "b": "busy then by-another"},
			[]string{"rules.autonomic/b.drl:4:6 X_RULE_OPPOSITE_EFFECTS (a)"},
		},
		{
			"one of several",
			map[string]string{"a": "busy or slow then grow", "b": "busy then shrink"},
			[]string{"rules.autonomic/b.drl:4:6 X_RULE_OPPOSITE_EFFECTS (a)"},
		},
		{
			"other events besides",
			map[string]string{"a": "busy and slow then grow", "b": "busy and idle then shrink"},
			nil,
		},
		{"two events", map[string]string{"a": "busy then grow", "b": "idle then shrink"}, nil},
		{"one effect", map[string]string{"a": "busy then grow", "b": "busy then grow"}, nil},
		{"both effects in one rule", map[string]string{"a": "busy then grow; shrink", "b": "busy then shrink"}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, found := check.Dir(scaled(busy, c.rules), load.Options{})
			same(t, found, "X_RULE_OPP", c.want)
		})
	}
}

func TestCloseThresholds(t *testing.T) {
	rules := map[string]string{"grow": "busy then grow", "shrink": "idle then shrink"}
	for _, c := range []struct {
		name, busy, idle string
		rules            map[string]string
		want             []string
	}{
		{
			"too close",
			"load > 80",
			"load < 50",
			rules,
			[]string{"probes/Host.measures:4:1 X_PROBE_CLOSE_THRESHOLDS (50; 80; 48)"},
		},
		{"far enough", "load > 80", "load <= 48", rules, nil},
		{
			"a value that falls with the load",
			"free < 40",
			"free > 50",
			rules,
			[]string{"probes/Host.measures:2:1 X_PROBE_CLOSE_THRESHOLDS (40; 50; 30)"},
		},
		{"other values", "load > 80", "users < 70", rules, nil},
		{"no numbers", "load = a", "load = b", rules, nil},
		{
			"one direction",
			"load > 80",
			"load < 70",
			map[string]string{"grow": "busy then grow", "more": "idle then grow"},
			nil,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			probes := "[EVENT rest busy]\nCheck http://h/x THAT " + c.busy +
				"\n[EVENT rest idle]\nCheck http://h/x THAT " + c.idle + "\n"
			_, found := check.Dir(scaled(probes, c.rules), load.Options{})
			same(t, found, "X_PROBE_CLOSE", c.want)
		})
	}
}

// The events of the platform are known by name.
func TestPlatformEvents(t *testing.T) {
	for event, want := range map[string]string{
		"@problem":                      "",
		"@recovered":                    "",
		"@start-failed":                 "",
		"@machine-dead":                 "",
		"@unresolved-for(60s)":          "",
		"@unresolved-for(1h30m)":        "",
		"@machine-dead-for(5m)":         "",
		"@machine-dead-for(1 h 30 min)": "",
		"@machine-dead-for":             "@machine-dead-for(5m)",
		"@machine-dead-for(5)":          "@machine-dead-for(5m)",
		"@machine-dead(5m)":             "@machine-dead-for(5m)",
		"@problme":                      "@problem",
		"problem":                       "@problem",
		"@unresolved-for":               "@unresolved-for(60s)",
		"@unresolved-for(long)":         "@unresolved-for(60s)",
		"@nothing-alike":                "none",
	} {
		files := withFiles(map[string]string{
			"rules.autonomic/r.drl": "rule \"r\"\nwhen " + event + " then @repair end\n",
		})
		_, found := check.Dir(files, load.Options{})

		if want == "" {
			same(t, found, "X_RULE_EVENT", nil)
			same(t, found, "RULE_", nil)
			continue
		}

		switch p := find(t, found, diag.XRuleEventWithoutProbe); {
		case want == "none" && len(p.Fixes) > 0,
			want != "none" && (len(p.Fixes) != 1 || p.Fixes[0].Edits[0].With != want):
			t.Errorf("%s: got %v, want %s", event, p.Fixes, want)
		}
	}
}
