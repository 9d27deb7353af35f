package explore

import (
	"encoding/xml"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/internal/testing/seed"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/samples"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/weak"
)

// files are texts by their paths in an application.
type files map[string]string

func appOf(layers ...files) *model.Application {
	fsys := fstest.MapFS{}
	for _, layer := range layers {
		for name, text := range layer {
			fsys[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	return load.Dir(fsys, load.Options{}, nil).App
}

func machine(name, component, more string) string {
	return fmt.Sprintf("instance of VM {\nname: %s;\n%s\ninstance of %s {\nname: %s;\n}\n}\n", name, more, component,
		strings.ToLower(component))
}

func instances(servers int, volume string) string {
	return machine("edge", "Proxy", "") + machine("back", "Database", volume) +
		machine("s", "Server", fmt.Sprintf("count: %d;", servers))
}

func ruleText(name, attributes, when, then string) string {
	return fmt.Sprintf("rule %q\n%s\nwhen\n%s\nthen\n%s\nend\n", name, attributes, when, then)
}

func thresholds(high, low int) string {
	const check = "[EVENT rest %s]\nCheck http://localhost/ THAT users %s %d\n"
	return fmt.Sprintf(check+check, "busy", ">", high, "idle", "<", low)
}

func jobText(command, times string) string {
	return fmt.Sprintf("job-name = %s\ncommand-file-name = %[1]s\ncron = %s\n", command, times)
}

const (
	volume        = "data.machine.volumes: data:/srv;"
	instancesFile = "instances/main.instances"
	proxyProbes   = "probes/Proxy.measures"
	serverProbes  = "probes/Server.measures"
	moreRule      = "rules.autonomic/more.drl"
	lessRule      = "rules.autonomic/less.drl"
	healRule      = "rules.autonomic/heal.drl"
	moreCommand   = "commands/more.commands"
	lessCommand   = "commands/less.commands"
	ownCommand    = "commands/own.commands"
	ownJob        = "scheduler/own.properties"
	hanging       = "[EVENT rest hangs%s]\nCheck http://localhost/ THAT status != 200\n"
)

// site has no automation, and elastic adds sound rules to it.
var (
	site = files{
		"descriptor/application.properties": "name = site\nversion = 1\ndsl-id = roboconf-1.0\n" +
			"graph-entry-point = main.graph\ninstance-entry-point = main.instances\n",
		"graph/main.graph": "VM {\ninstaller: target;\nchildren: Proxy, Server, Database;\n}\n" +
			"Proxy {\ninstaller: logger;\nimports: Server.ip (optional);\n}\n" +
			"Server {\ninstaller: logger;\nexports: ip;\nimports: Database.ip;\n}\n" +
			"Database {\ninstaller: logger;\nexports: ip;\n}\n",
		instancesFile: instances(2, volume),
	}
	elastic = files{
		proxyProbes: thresholds(50, 10),
		moreRule:    ruleText("more", "sleep period is 2m\nat most 8 Server", "busy", "more"),
		lessRule:    ruleText("less", "sleep period is 2m", "idle", "less"),
		moreCommand: "define m = s$(SMART_INDEX)\nreplicate /s1 as $(m)\ndeploy and start all /$(m)\n",
		lessCommand: "define m = s$(EXISTING_INDEX MAX > 2)\nundeploy all /$(m)\ndelete /$(m)\n",
	}
	healing = files{healRule: ruleText("heal", "", "@machine-dead", "@repair")}
)

// mistakes change a sound application.
var mistakes = []struct {
	name         string
	kind         Kind
	says         string
	sound, wrong files
}{
	{"R7 narrow band", Flapping, "less and more undo", elastic, files{proxyProbes: thresholds(50, 34)}},
	{"R7 many at the start", Flapping, "undo", elastic, files{
		proxyProbes: thresholds(50, 44), instancesFile: instances(7, volume),
		lessRule: ruleText("less", "sleep period is 2m\nat least 7 Server", "idle", "less"),
	}},
	{"R7 standby", Flapping, "undo", elastic, files{
		proxyProbes: thresholds(50, 30), moreCommand: "deploy and start all /s2", lessCommand: "undeploy all /s2",
	}},
	{"R7 long sleep", Flapping, "undo", elastic, files{
		proxyProbes: thresholds(50, 40), lessRule: ruleText("less", "sleep period is 3h", "idle", "less"),
	}},
	{"no limit", Growth, "rule more has no limit", elastic, files{moreRule: ruleText("more", "", "busy", "more")}},
	{
		"job that only adds",
		Growth,
		"schedule own",
		nil,
		files{ownJob: jobText("own", "0 8 * * *"), ownCommand: elastic[moreCommand]},
	},
	{"original removed", Recovery, "does not grow again", elastic, files{
		lessRule:    ruleText("less", "sleep period is 2m\nat least 1 Server", "idle", "less"),
		lessCommand: strings.Replace(elastic[lessCommand], "MAX > 2", "MIN", 1),
	}},
	{"job stops an import", Invariant, `schedule own breaks "at least 1 Server"`, files{
		"descriptor/application.rollout": "at least 1 Server\n", ownJob: jobText("own", "0 3 * * *"),
		ownCommand: "stop all /edge\nwait 1m\ndeploy and start all /edge\n",
	}, files{ownCommand: "stop all /back\nwait 1m\ndeploy and start all /back\n"}},
	{"job forgets the copies", Recovery, "schedule night stopped it", files{
		proxyProbes:                  thresholds(50, 10),
		moreRule:                     "scale Server between 2 and 4 to keep users at 50",
		"scheduler/night.properties": jobText("night", "0 22 * * *"),
		ownJob:                       jobText("own", "0 6 * * *"),
		"commands/night.commands":    "stop all instances of Server",
		ownCommand:                   "deploy and start all instances of Server",
	}, files{ownCommand: "deploy and start all /s1\ndeploy and start all /s2\n"}},
	{"no volume", Data, "rule heal undeploys /back/database", healing, files{instancesFile: instances(2, "")}},
	{"deleted volume", Data, "deleted with its machine", healing, files{instancesFile: instances(2,
		"data.ec2.use-block-storage: d;\ndata.ec2.ebs-delete-on-termination.d: true;")}},
	{"event that comes once", Recovery, "needs a restart", files{
		serverProbes: fmt.Sprintf(hanging, ""), healRule: ruleText("heal", "", "hangs", "@repair"),
	}, files{serverProbes: fmt.Sprintf(hanging, " on change")}},
	{"half a repair", Recovery, "nothing starts it", healing, files{
		healRule: ruleText("heal", "", "@machine-dead", "own"), ownCommand: "undeploy all $(EVENT_SCOPE)\n",
	}},
}

// replay plays the story of a finding from its text.
func replay(t *testing.T, f *Finding, app *model.Application) *simulator.Report {
	t.Helper()

	story, err := scenario.Parse("", f.Story.String())
	if err != nil || len(story.Acts) > 10 {
		t.Fatalf("%v in\n%s", err, f.Story)
	}

	o := simulator.Options{Scenario: story}
	if f.Trace.At(f.Trace.Len()-1).At > day { // the search has played it with all heartbeats
		o.Heartbeat = time.Minute
	}

	return simulator.Run(app, o)
}

func TestMistakes(t *testing.T) {
	for _, c := range seed.Sample(mistakes, 3) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			f := expectFinding(t, Options{Kinds: []Kind{c.kind}}, appOf(site, c.sound, c.wrong), appOf(site, c.sound))
			if !strings.Contains(f.Text.String(), c.says) {
				t.Error(f.Text)
			}
		})
	}
}

// expectFinding returns a finding whose story fails in one application, and passes in another.
func expectFinding(t *testing.T, o Options, wrong, sound *model.Application) *Finding {
	t.Helper()

	r := Search(wrong, o)
	if len(r.Findings) == 0 {
		t.Fatal(Result{Report: r}.Text(English))
	}

	f := r.Findings[0]
	if replay(t, f, wrong).OK() {
		t.Errorf("it passes:\n%s", f.Story)
	}

	if mended := replay(t, f, sound); !mended.OK() {
		t.Errorf("without the mistake: %q\n%s", mended.Problems(), f.Story)
	}

	return f
}

func expectNothing(t *testing.T, app *model.Application, stories int) Report {
	t.Helper()
	r := Search(app, Options{Stories: stories})
	if len(r.Findings) > 0 || r.Directed == 0 {
		t.Error(Result{Report: r}.Text(English))
	}
	return r
}

func TestSamplesAreSound(t *testing.T) {
	for _, s := range samples.All() {
		t.Run(s.Name, func(t *testing.T) {
			loaded := load.Dir(s.FS, load.Options{}, nil)
			r := Search(loaded.App, Options{Simulation: simulator.Options{Persistent: weak.Persistent(loaded)}})
			if len(r.Findings) > 0 || r.Directed == 0 {
				t.Error(Result{Report: r}.Text(English))
			}
		})
	}
}

func TestWhatWasNotTried(t *testing.T) {
	yearly := files{ownJob: jobText("less", "0 0 1 7 *")}
	text := Result{Report: expectNothing(t, appOf(site, elastic, yearly), 10)}.Text(English)
	for _, want := range []string{
		"directed stories: the search ended", "random stories", "loss of /edge, /back, /s1, /s2", "the schedule less",
		"more than 8 Server", "skip  invariant: no line", "skip  recovery: incomplete", "which values are healthy",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func TestSameResultOnAnyNumberOfCores(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))

	app := appOf(site, elastic, healing)
	one := Result{Report: expectNothing(t, app, 75)}
	runtime.GOMAXPROCS(4)

	four := Result{Report: Search(app, Options{Stories: 75})}
	if one.Text(English) != four.Text(English) || one.Random == 0 {
		t.Errorf("%s\n%s", one.Text(English), four.Text(English))
	}
}

func TestRandomStoryShrinks(t *testing.T) {
	s := newSubject(appOf(site, elastic, healing, files{instancesFile: instances(2, "")}), Options{})
	for n := range 200 {
		st := s.randomStory(n)
		if _, harms := s.play(st, nil).verdicts[Data]; harms && len(st.steps()) > 6 {
			if f := s.confirm(Data, s.shrink(Data, st)); f == nil || len(f.Steps) != 1 {
				t.Errorf("%v became %v", st.steps(), f)
			}
			return
		}
	}

	t.Error("no random story loses data")
}

func TestNextRunOfJobEndsOutage(t *testing.T) {
	s := newSubject(appOf(site, files{
		ownJob:     jobText("own", "0 1 * * *"),
		ownCommand: "stop all /s1\nwait until /s1/server is deployed and stopped for at most 2m\ndeploy and start all /s1",
	}), Options{})

	out := s.play(storyOf(s.pauseUntilJob(s.jobs[0], 0, time.Second), outage(fault.StopBroker{}, 6*time.Minute)), nil)
	if len(out.verdicts) > 0 || len(out.failures) == 0 {
		t.Error(out.verdicts, out.failures)
	}
}

// A search without time claims nothing.
func TestNoTime(t *testing.T) {
	r := Result{Report: Search(appOf(site, elastic), Options{Enough: func() bool { return true }})}
	if len(r.JSON().Skipped) != len(Kinds) {
		t.Error(r.Text(English))
	}
}

func TestIncompleteSearchPassesNothing(t *testing.T) {
	r := Result{Report: expectNothing(t, appOf(site, elastic), 2)}
	if strings.Contains(r.Text(English), "ok  ") || strings.Count(r.JUnit(), "<skipped>") != len(Kinds) {
		t.Error(r.Text(English), r.JUnit())
	}
}

func TestScenarioWithHeldRepair(t *testing.T) {
	app := appOf(site, files{
		serverProbes: fmt.Sprintf(hanging, ""),
		healRule:     ruleText("heal", "", "hangs", "@repair"),
	})

	story, err := scenario.Parse("", "accept rules\ndeploy all\nsettle\nload /s1/server status 500 until restarted\n"+
		"load /s2/server status 500 until restarted\nexpect recovered 30m\n")
	if err != nil {
		t.Fatal(err)
	}

	played := ScenarioOf("own.story", simulator.Run(app, simulator.Options{Scenario: story}))
	text := Result{Report: Report{Directed: 1}, Scenarios: []Scenario{played}}.Text(English)
	for _, want := range []string{
		"most instances of Server are sick", "skip  recovery: own.story fails", "ok    growth",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func TestJUnitKeepsText(t *testing.T) {
	const name = `<a b="c">&]]>`
	r := Result{Application: name, Scenarios: []Scenario{
		{File: name, Failures: []i18n.Text{i18n.Raw(name + "\x1b")}}, {File: "fine"},
	}}
	var read junitReport
	if err := xml.Unmarshal([]byte(r.JUnit()), &read); err != nil {
		t.Fatal(err)
	}

	if s := read.Suite; s.Tests != len(s.Cases) || s.Failures != 1 || s.Cases[0].Failure.Text != name+"\uFFFD" {
		t.Error(r.JUnit())
	}
}

// Stories of months do not use up the time of the short ones.
func TestSlowStoriesComeLast(t *testing.T) {
	monthly := files{ownJob: jobText("own", "0 3 15 * *"), ownCommand: "stop all /edge\ndeploy and start all /edge\n"}
	slow := 0
	for _, st := range newSubject(appOf(site, elastic, healing, monthly), Options{}).directedStories() {
		if (st.long && len(st.episodes) > 0) || st.duration() > week {
			slow++
		} else if slow > 0 {
			t.Fatalf("%v comes after %d slow stories", st.steps(), slow)
		}
	}

	if slow == 0 {
		t.Error("no story waits for the job")
	}
}

func TestOvertimeCompletesTheDirectedStories(t *testing.T) {
	yes := func() bool { return true }
	o := Options{Enough: yes, Overtime: yes}
	if r := Search(appOf(site, healing), o); r.Directed == 0 || r.Unplayed > 0 || r.Random > 0 {
		t.Errorf("without a mistake: %+v", r)
	}

	if r := Search(appOf(site, healing, files{instancesFile: instances(2, "")}), o); len(r.Findings) != 1 ||
		r.Unplayed == 0 {
		t.Errorf("it must end at the first finding: %+v", r)
	}
}

// BenchmarkStories searches an application of four machines, with rules that add, remove and repair.
func BenchmarkStories(b *testing.B) {
	app := appOf(site, elastic, healing)
	played := 0
	for b.Loop() {
		r := Search(app, Options{Stories: 300})
		played += r.Directed + r.Random
	}

	b.ReportMetric(float64(played)/b.Elapsed().Seconds(), "stories/s")
}
