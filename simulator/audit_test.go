package simulator

import (
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/samples/samplestest"
	"github.com/roboconf/workbench/simulator/scenario"
)

// playLamp plays a scenario after the start of the lamp with more scripts: pairs of a name and a text.
func playLamp(t *testing.T, text string, scripts ...string) *Report {
	t.Helper()

	app := load.Dir(samplestest.TwoRuleLamp(t), load.Options{}, nil).App
	for k := 0; k < len(scripts); k += 2 {
		app.Scripts = append(app.Scripts, model.Script{Name: scripts[k], Text: scripts[k+1]})
	}

	story, err := scenario.Parse("", "accept rules\ndeploy all\nsettle 1h\n"+text)
	if err != nil {
		t.Fatal(err)
	}

	return Run(app, Options{Scenario: story})
}

// R24: jobs that change no instance do not keep a world from settling.
func TestFrequentJobSettles(t *testing.T) {
	for _, command := range []string{
		"append a into output/a", "wait 1m", "deploy and start all /back", "append a into /a",
	} {
		r := playLamp(t, "load @HAProxy sessions 100\nsettle 1h", "commands/often.commands", command,
			"scheduler/often.properties", "job-name = often\ncommand-file-name = often\ncron = 0/20 * * * * ?")
		if !r.OK() {
			t.Errorf("%s: %q", command, r.Problems())
		}
	}
}

func TestStepsAboutAutomation(t *testing.T) {
	const busy = "load /front/haproxy sessions 300"
	for text, want := range map[string]string{
		"load @HAProxy sessions 300\nload /front/haproxy sessions 100\nrun 10m\nexpect /app3 gone": "",
		busy + "\nload @HAProxy sessions 100\nrun 2m\nexpect at least 3 Tomcat":                    "",
		busy + "\nload /front/haproxy sessions fails\nrun 10m\nexpect /app3 gone":                  "",
		busy + " until restarted\nrestart /front/haproxy\nrun 10m\nexpect /app3 gone":              "",
		"push Tomcat\nsettle\nexpect start /app2/tomcat 1\nexpect start /back/mysql 0":             "",

		"load @HAProxy sessions 1 until restarted": "write its path",
		"push VM":                                 "has no recipe",
		"push Tomcta":                             "did you mean Tomcat",
		"expect data of MySLQ":                    "did you mean MySQL",
		"crash /app1\nexpect at least 2 Tomcat":   "1 are started",
		"crash /app1\nexpect recovered 20m":       "its machine is dead",
		"stop all /front\nexpect recovered 20m":   "",
		"destroy /back\nexpect data of MySQL":     "",
		"crash /app1\nrun 10m\nexpect invariants": "",
	} {
		r := playLamp(t, text, "descriptor/application.rollout", "at most 9 Tomcat\nat least 1 Tomcat")
		if got := strings.Join(r.Problems(), "; "); !strings.Contains(got, want) || (want == "" && got != "") {
			t.Errorf("%s\ngives %q, want %q", text, got, want)
		}
	}
}

func TestRestartsOfAJobAreNoAdditions(t *testing.T) {
	w := webFarm(t, "", "commands/again.commands", "stop all /front\nwait 1m\ndeploy and start all /front\n",
		"scheduler/again.properties", "job-name = again\ncommand-file-name = again\ncron = 30 * * * *")
	play(t, w, "load /front/gate sessions 450 shared by Web")
	if added, removed := w.Steady(3 * time.Hour); added != 1 || removed != 0 {
		t.Errorf("%d added and %d removed, want only the copy of the rule", added, removed)
	}

	wantTold(t, w, "command again", 3)
}
