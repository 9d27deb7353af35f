package explore

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

const (
	rolloutFile = "descriptor/application.rollout"
	nightJob    = "scheduler/night.properties"
	stopCommand = "commands/night.commands"
	newServer   = "define m = s$(SMART_INDEX)\n"
	restartEdge = "stop all /edge\nwait 5m\ndeploy and start all /edge\n"
)

func check(event, condition string) string {
	return "[EVENT rest " + event + "]\nCheck http://localhost/ THAT " + condition + "\n"
}

// Sound automation for site.
var (
	scaled = files{
		serverProbes: "[VALUE rest sessions]\nCheck http://localhost/ THAT users\n" + check("stuck", "users > 900"),
		moreRule:     "scale Server between 2 and 4 to keep sessions at 50",
		healRule:     ruleText("heal", "", "stuck", "@repair"),
		rolloutFile:  "at most 5 Server\nsurge Server by 1\n",
	}
	byProcessor = files{
		serverProbes: "[VALUE system cpu]\nCheck cpu\n", moreRule: "scale Server between 2 and 4 to keep cpu at 70",
	}
	watchdog = files{
		serverProbes: check("hangs", "status != 200"), healRule: ruleText("heal", "sleep period is 5m", "hangs", "own"),
		ownCommand: "stop all $(EVENT_INSTANCE)\nwait 1m\ndeploy and start all $(EVENT_INSTANCE)\n",
	}
	gated = files{
		serverProbes: check("bad", "errors > 0 for 1m"),
		rolloutFile:  "at least 1 Server\nwatch Server for 3m unless bad\n",
	}
	nightly = files{
		nightJob: jobText("night", "0 1 * * *"), stopCommand: "stop all /s2\n",
		ownJob: jobText("own", "0 2 * * *"), ownCommand: "deploy and start all /s2\n",
	}
	temporary = files{ownJob: jobText("own", "0 1 * * *"), ownCommand: "replicate /s1 as t\ndeploy and start all /t\n" +
		"wait until /t/server is deployed and started for at most 10m\nundeploy all /t\ndelete /t\n"}
	dump = files{
		"graph/main.graph": strings.Replace(site["graph/main.graph"], "Database;", "Database, Dump;", 1) +
			"Dump {\ninstaller: script;\n}\n",
		"graph/Dump/recipe.properties": "job = true\n",
		"graph/Dump/scripts/start.sh":  "#!/bin/sh\n",
		instancesFile:                  instances(2, volume) + machine("d", "Dump", ""),
		ownJob:                         jobText("own", "0 * * * *"),
		ownCommand:                     "stop all /d/dump\nwait 1m\ndeploy and start all /d/dump\n",
	}
	zoned = files{
		nightJob: jobText("night", "0 1 * * *"), stopCommand: "stop all /s2\n", rolloutFile: "at least 1 Server\n",
		ownJob: jobText("own", "40 1 * * *"), ownCommand: "deploy and start all /s2\n",
		"scheduler/turn.properties": jobText("turn", "10 3 * * *") + "time-zone = Africa/Lagos\n",
		"commands/turn.commands":    strings.ReplaceAll(restartEdge, "edge", "s1"),
	}
	replacing = files{
		healRule: ruleText("heal", "sleep period is 10m", "@machine-dead", "own"),
		ownCommand: newServer + "replicate $(EVENT_SCOPE) as $(m)\ndeploy and start all /$(m)\n" +
			"undeploy all $(EVENT_SCOPE)\ndelete $(EVENT_SCOPE)\n",
	}
	slowly = files{
		proxyProbes: check("busy every 10m", "users > 50"),
		moreRule:    elastic[moreRule],
		moreCommand: elastic[moreCommand],
	}
	mailing = files{ownJob: jobText("own", "0 9 5 * *"), ownCommand: "append alive into output/log\n"}
)

// slips replace a text in one file of sound automation. The finding must name that file.
var slips = []struct {
	name           string
	sound          files
	file, old, new string
	kind           Kind
	says           string
}{
	{
		"grows when idle", elastic, proxyProbes, thresholds(50, 10),
		check("idle", "users > 50") + check("busy", "users < 10"), Scaling, "little to do",
	},
	{"shrinks when busy", elastic, proxyProbes, "< 10", "> 50", Scaling, "exchange <"},
	{"other prefix", elastic, lessCommand, "= s$", "= server$", Scaling, "does not return to 2 Server"},
	{"copies are kept", elastic, lessCommand, "delete /$(m)\n", "", Scaling, "does not return"},
	{"never started", elastic, moreCommand, "all /$(m)", "all /s1", Effect, "nothing starts it"},
	{"empty machine", elastic, moreCommand, "replicate /s1", "create VM", Effect, "nothing runs on it"},
	{"not undeployed", elastic, lessCommand, "undeploy all /$(m)\n", "", Effect, "still deployed"},
	{"fixed name", elastic, moreCommand, newServer, "define m = s3\n", Command, "rule more fails at its run 2"},
	{"at its limit", elastic, moreRule, "most 8", "most 2", Trigger, `raise "at most"`},
	{"grows once", elastic, proxyProbes, "busy]", "busy on change]", Scaling, "on change"},
	{"short window", elastic, moreRule, "when", "occurrences is 9\ntime window is 1m\nwhen", Scaling, "window of 3m"},
	{
		"both ends",
		elastic,
		moreRule,
		"when\nbusy",
		"time window is 1m\nwhen\nbusy and idle",
		Trigger,
		"no value raises",
	},
	{"repair under load", scaled, serverProbes, "900", "40", Trigger, "the target of rule more"},
	{"below zero", elastic, proxyProbes, "< 10", "< 0", Scaling, "never < 0"},
	{"misspelt", watchdog, healRule, "hangs", "hang", Trigger, "write hangs"},
	{"other tier", scaled, moreRule, "Server", "Proxy", Scaling, "adds Proxy, but no Server"},
	{"misspelt death", healing, healRule, "dead", "ded", Trigger, "write @machine-dead"},
	{"capped", scaled, rolloutFile, "most 5", "most 3", Scaling, "does not reach 4"},
	{"no release", gated, rolloutFile, "least 1", "least 2", Release, "surge Server"},
	{"target too high", byProcessor, moreRule, "70", "95", Scaling, "at 100 %"},
	{"target as a part", byProcessor, moreRule, "70", "0.7", Scaling, "as a percentage"},
	{"repairs the healthy", watchdog, serverProbes, "!=", "==", Trigger, "seems healthy"},
	{"second night", temporary, ownCommand, "delete /t\n", "", Command, "schedule own fails at its run 2"},
	{"only starts", watchdog, ownCommand, "stop all $(EVENT_INSTANCE)\n", "", Recovery, "needs a restart"},
	{"gate always shut", gated, serverProbes, "> 0", ">= 0", Release, "stops a release"},
	{"gate always open", gated, serverProbes, "1m", "20m", Release, "lets a release pass"},
	{"summer", zoned, "scheduler/turn.properties", "Africa/Lagos", "Europe/Rome", Invariant, "summer time"},
	{"short wait", temporary, ownCommand, "10m", "1s", Command, "wait for longer"},
	{"no wait", temporary, ownCommand, "wait until", "# wait until", Effect, "before it has started"},
	{"starts another", nightly, ownCommand, "s2", "s1", Effect, "does not start it again"},
	{"done already", dump, ownCommand, "stop all /d/dump\n", "", Effect, "does not run /d/dump again"},
	{"overlaps itself", dump, ownCommand, "1m", "90m", Command, "loses a run"},
	{"all skipped", nightly, stopCommand, "stop all /s2", "if exists /s9 stop all /s9", Effect, "skips all"},
	{"each minute", nightly, nightJob, "0 1", "* 1", Trigger, "60 times"},
	{"past year", mailing, ownJob, "0 9 5 * *", "0 0 9 5 * ? 2020", Trigger, "never runs"},
	{"no morning", nightly, ownJob, "cron", "enabled = false\ncron", Effect, "is disabled"},
	{"cold replacement", replacing, ownCommand, "deploy and start all /$(m)\n", "", Effect, "nothing starts it"},
	{"rare check", slowly, proxyProbes, "10m", "7h", Scaling, "more than 6h"},
	{"forbidden file", mailing, ownCommand, "output/", "/var/", Command, "its run 1"},
}

// rare has few heartbeats, which stories without faults do not need.
var rare = simulator.Options{Heartbeat: 2 * time.Minute}

func TestSlips(t *testing.T) {
	for _, c := range seed.Sample(slips, 4) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			wrong := appOf(site, c.sound, files{c.file: strings.Replace(c.sound[c.file], c.old, c.new, 1)})
			r := Search(wrong, Options{Simulation: rare, Kinds: []Kind{c.kind}})
			f := r.Finding(c.kind)
			if f == nil || f.Fix == "" || !strings.Contains(f.Text.String()+f.Fix.String(), c.says) ||
				!slices.Contains(f.Sources, c.file) {
				t.Fatal(Result{Report: r}.Text(English))
			}

			story, err := scenario.Parse("", f.Story.String())
			if mended := simulator.New(appOf(site, c.sound), rare).Tell(story); err != nil || !mended.OK() {
				t.Errorf("without the mistake: %v %q\n%s", err, mended.Problems(), f.Story)
			}
		})
	}
}

// Some of these only resemble a mistake.
func TestWorkingAutomationPasses(t *testing.T) {
	for _, layers := range seed.Sample([][]files{
		{elastic, {proxyProbes: check("busy", "free_slots < 10") + check("idle", "free_slots > 50")}},
		{elastic, {moreCommand: "repeat 4 times execute own\n", ownCommand: elastic[moreCommand]}}, // up to its limit
		{{ownJob: jobText("own", "0 * * * *"), ownCommand: "deploy and start all /s1\n"}},
		{{nightJob: nightly[nightJob], stopCommand: nightly[stopCommand]}}, // users start it
		{{healRule: ruleText("heal", "", "by-hand", "own"), ownCommand: restartEdge}},
		{watchdog, {serverProbes: check("hangs", "status != 204")}},
		{scaled},
		{byProcessor},
		{gated},
		{nightly},
		{temporary},
		{dump},
		{mailing},
		{replacing},
	}, 4) {
		r := Search(appOf(append([]files{site}, layers...)...),
			Options{Simulation: rare, Kinds: []Kind{Command, Effect, Scaling, Trigger, Release}})
		if len(r.Findings) > 0 {
			t.Error(layers, Result{Report: r}.Text(English))
		}
	}
}
