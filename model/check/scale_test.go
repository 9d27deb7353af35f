package check_test

import (
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/model/load"
)

const (
	scaledGraph = "VM {\ninstaller: target;\nchildren: Web, Db;\n}\nWeb {\ninstaller: script;\nchildren: Shop;\n}\n" +
		"Shop {\ninstaller: script;\n}\nDb {\ninstaller: script;\n}\n"
	scaledMachines = "instance of VM {\nname: app;\ncount: 2;\nMORE\ninstance of Web {\nname: web;\n" +
		"instance of Shop {\nname: shop;\n}\n}\n}\n"
	scaleRule = "scale Web between 2 and 6 to keep sessions at 150\n"
	sessions  = "[VALUE rest sessions]\nCheck http://localhost/load THAT n\n"
	idleProbe = "[EVENT rest idle]\nCheck http://localhost/load THAT sessions < 10\n"
)

func TestScalingAcrossFiles(t *testing.T) {
	type files = map[string]string
	const r, web, lines = "rules.autonomic/r.drl", "probes/Web.measures", "descriptor/application.rollout"

	const preferences, grow = ".roboconf/preferences.properties", "commands/grow.commands"
	scale := func(from, to string) string { return strings.Replace(scaleRule, from, to, 1) }
	when := func(event, command string) string {
		return "rule \"r\"\nsleep period is 1\nwhen\n" + event + "\nthen\n" + command + "\nend\n"
	}
	adding := when("@problem", "grow")
	for _, c := range []struct {
		name, machine string
		files         files
		want, fix     string // a part of the code and the message of the only finding; "" for none
	}{
		{name: "sound"},
		{name: "one image", files: files{"graph/Web/recipe.properties": "image = web:1\n"}},
		{
			"several images", "",
			files{
				"graph/Web/recipe.properties": "image = web:1\n", "graph/Db/recipe.properties": "image = db:1\n",
				grow: "stop all /app1",
			},
			"would lack its image", "",
		},
		{name: "value of an event", files: files{web: idleProbe}},
		{name: "value of another component", files: files{web: "", "probes/Shop.measures": sessions}},
		{name: "own value first", files: files{"probes/VM.measures": sessions, "probes/Shop.measures": sessions}},
		{
			"values of two others", "",
			files{web: "", "probes/VM.measures": sessions, "probes/Shop.measures": sessions},
			"probes of Shop, VM all measure it", "",
		},
		{"no probe", "", files{web: ""}, `in probes/Web.measures, write "[VALUE rest sessions]"`, ""},
		{"no number", "", files{web: strings.Replace(idleProbe, "< 10", "== few", 1)}, "X_RULE_QUANTITY", ""},
		{"misspelt value", "", files{r: scale("sessions", "session")}, "X_RULE_QUANTITY", "sessions"},
		{"misspelt component", "", files{r: scale("Web", "web")}, "X_RULE_UNKNOWN_COMPONENT", "Web"},
		{"no instance", "", files{r: scale("Web", "Db")}, "no instance of Db", ""},
		{"other software", "instance of Db {\nname: db;\n}", nil, "each copy of /app1 would also get its own Db", ""},
		{name: "whole machines", machine: "instance of Db {\nname: db;\n}", files: files{r: scale("Web", "VM")}},
		{"fixed port", "data.machine.ports: 443, 8080:80;", nil, "port 8080 of its host", ""},
		{
			"port of the target", "",
			files{"graph/VM/target.properties": "handler = docker\nmachine.ports = 81:80"},
			"port 81", "",
		},
		{name: "range of ports", machine: "data.machine.ports: 8080-8179:80;"},
		{name: "free port", machine: "data.machine.ports: 80;"},
		{"above the minimum", "", files{r: scale("2 and", "1 and")}, "2 Web, more than the minimum", "2 and 6"},
		{"above the maximum", "", files{r: scale("2 and 6", "1 and 1")}, "more than the maximum", ""},
		{"two rules", "", files{"rules.autonomic/s.drl": scale("Web", "Shop")}, "X_RULE_SCALE_TWICE", ""},
		{"at most", "", files{lines: "at most 4 Shop"}, "allows only 4 Web", "2 and 4"},
		{"one environment", "", files{".roboconf/environments/a.rollout": "at most 3 VM"}, "allows only 3 Web", ""},
		{"at least", "", files{lines: "at least 3 Web"}, "needs 3 Web", "3 and 6"},
		{
			name:  "invariants that fit",
			files: files{lines: "at least 2 Web\nat most 6 VM\nat least 50% Shop\nat most 1 Db"},
		},

		{name: "mean", files: files{r: when("mean sessions of Web > 1", "@repair")}},
		{"mean of no value", "", files{r: when("max sesions of Web > 1", "@repair")}, "X_RULE_QUANTITY", "sessions"},
		{"mean of no component", "", files{r: when("min sessions of Webb > 1", "@repair")}, "UNKNOWN_COMPONENT", "Web"},
		{"wrong mean", "", files{r: when("mean sessions > 1", "@repair")}, `expected "of", not ">"`, ""},
		{"all of no event", "", files{r: when("all idel", "@repair"), web: idleProbe}, "WITHOUT_PROBE", "idle"},
		{"mean of another", "", files{r: when("mean sessions of Shop > 1", "@repair")}, "not those of Shop", ""},
		{
			"all on change",
			"",
			files{r: when("all x", "@repair"), web: "[EVENT file x on change]\n/a"},
			"that repeats",
			"",
		},

		{name: "with in a name", files: files{
			r:                              when("@problem", "a with b=c"),
			"commands/a with b=c.commands": "stop all /app1",
		}},
		{name: "parameter", files: files{r: when("@problem", "grow with at=/app1"), grow: "stop all $(at)"}},
		{"no value", "", files{r: when("@problem", "grow with at /app1"), grow: "stop all /app1"}, "NAME=VALUE", ""},
		{
			"no with",
			"",
			files{r: when("@problem", "grow at=1"), grow: "stop all /app1"},
			"NAME=VALUE",
			"grow with at=1",
		},

		{"no limit", "", files{r: adding}, "X_RULE_UNBOUNDED", ""},
		{
			"negative limit",
			"",
			files{r: adding, preferences: "autonomic.maximum.vm.number = -1"},
			"X_RULE_UNBOUNDED",
			"",
		},
		{name: "limit of all", files: files{r: adding, preferences: "autonomic.maximum.vm.number = 5"}},
		{name: "own limit", files: files{r: strings.Replace(adding, "when", "at most 5 VM\nwhen", 1)}},
		{name: "no machine", files: files{r: adding, grow: "create Db as db under /app1"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			app := project(scaledGraph, strings.Replace(scaledMachines, "MORE", c.machine, 1))
			for _, more := range []files{{r: scaleRule, web: sessions, grow: "replicate /app1 as more"}, c.files} {
				for name, text := range more {
					app[name] = &fstest.MapFile{Data: []byte(text)}
				}
			}
			expectOneOfRules(t, app, c.want, c.fix)
		})
	}
}

// expectOneOfRules checks the only finding of rules and commands, and that its fix leaves none.
func expectOneOfRules(t *testing.T, app fstest.MapFS, want, fix string) {
	t.Helper()

	_, found := check.Dir(app, load.Options{})
	found = slices.DeleteFunc(inFolders(found, "rules", "commands"), func(p diag.Problem) bool {
		return p.Code == diag.XRuleExtension
	})
	if want == "" && len(found) == 0 {
		return
	}
	if want == "" || len(found) != 1 {
		t.Fatalf("got %v", found)
	}

	p := found[0]
	with := ""
	if len(p.Fixes) > 0 {
		with = p.Fixes[0].Edits[0].With
		expectOneOfRules(t, fixed(t, app, found, p.Code), "", "")
	}

	if got := string(p.Code) + " " + p.Message(diag.English); !strings.Contains(got, want) || with != fix {
		t.Errorf("got %s, with the fix %q", got, with)
	}
}
