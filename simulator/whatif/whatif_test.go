package whatif

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/samples/samplestest"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
)

func lamp(t testing.TB) *model.Application {
	r := load.Dir(os.DirFS("../../samples/lamp"), load.Options{}, nil)
	if r.App.Graph.Component("VM") == nil {
		t.Fatal("the sample cannot be read")
	}
	return r.App
}

// steps parses a scenario.
func steps(t testing.TB, text string) []scenario.Step {
	t.Helper()

	story, err := scenario.Parse("test", text)
	if err != nil {
		t.Fatal(err)
	}

	var list []scenario.Step
	for _, a := range story.Acts {
		list = append(list, a.Step)
	}

	return list
}

// after returns a settled world after a scenario.
func after(t testing.TB, app *model.Application, story string) *simulator.World {
	w := simulator.New(app, simulator.Options{Seed: 1})
	for _, s := range steps(t, story) {
		if err := Do(w, []scenario.Step{s}); err != nil {
			t.Fatal(err)
		}
		w.Settle(24 * time.Hour)
	}

	return w
}

var kinds = [...]string{"stops", "lost", "waits", "misled", "goes", "recovers", "starts", "comes", "hears", "moves"}

func told(o Outcome) string {
	var b strings.Builder
	for _, e := range o.Effects {
		fmt.Fprintf(&b, "%s %s %s\n", kinds[e.Kind], e.Path, e.To.Word())
	}
	return b.String() + o.Refused.String()
}

func TestTry(t *testing.T) {
	app := lamp(t)
	for _, tt := range []struct{ name, before, change, want string }{
		{"a machine is killed", "deploy all", "crash /back", `
stops /back problem
lost /back/mysql started
waits /front/haproxy unresolved
waits /app1/tomcat/guestbook unresolved
waits /app2/tomcat/guestbook unresolved
`},
		{"a database is stopped", "deploy all", "stop /back/mysql", `
stops /back/mysql stopped
waits /front/haproxy unresolved
waits /app1/tomcat/guestbook unresolved
waits /app2/tomcat/guestbook unresolved
`},
		{"a server more", "deploy all", "replicate /app1 as app3\ndeploy all /app3", `
comes /app3 started
comes /app3/tomcat started
comes /app3/tomcat/guestbook started
hears /front/haproxy started
`},
		{"a server less", "deploy all", "undeploy all /app2\nremove /app2 later", `
goes /app2 not deployed
goes /app2/tomcat not deployed
goes /app2/tomcat/guestbook not deployed
hears /front/haproxy started
`},
		{"the database comes back", "deploy all\nstop /back/mysql", "start /back/mysql", `
starts /front/haproxy started
starts /app1/tomcat/guestbook started
starts /app2/tomcat/guestbook started
starts /back/mysql started
`},
		{"it is started again", "deploy all", "slow /back/mysql x10\nstop /back/mysql\nstart /back/mysql", `
recovers /front/haproxy started
recovers /app1/tomcat/guestbook started
recovers /app2/tomcat/guestbook started
recovers /back/mysql started
`},
		{"it makes no difference", "deploy all", "stop /front/haproxy\nstart /front/haproxy", `
recovers /front/haproxy started
`},
		{"it is refused", "deploy all", "stop /back", `
refused: stop /back: it is a machine, which is never stopped; stop what is on it, or undeploy it`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			o := Try(after(t, app, tt.before), after(t, app, tt.before), steps(t, tt.change))
			if got := "\n" + told(o); got != tt.want {
				t.Errorf("%s\nwant%s", got, tt.want)
			}

			for _, e := range o.Effects {
				if e.Away > o.Lasts || e.Back > o.Lasts || (e.Kind == Recovers && e.Back <= e.Away) {
					t.Errorf("%s is away from %v to %v, all lasts %v", e.Path, e.Away, e.Back, o.Lasts)
				}
			}
		})
	}
}

// With on-lost = keep, instances keep the imports from a machine that crashed.
func TestTryWhereLostExportsAreKept(t *testing.T) {
	app := *lamp(t)
	keep := model.DefaultPolicy
	keep.KeepLost = true
	app.Graph = app.Graph.WithPolicies(map[string]model.Policy{"MySQL": keep})
	o := Try(after(t, &app, "deploy all"), after(t, &app, "deploy all"), steps(t, "crash /back"))

	want := `stops /back problem
lost /back/mysql started
misled /app1/tomcat/guestbook started
misled /app2/tomcat/guestbook started
`

	if got := told(o); got != want {
		t.Errorf("%s\nwant\n%s", got, want)
	}
}

// Events that would happen without the change are not reported as effects, for example during a deployment.
func TestWhatHappensAnyway(t *testing.T) {
	app := lamp(t)
	halfway := func() *simulator.World {
		w := simulator.New(app, simulator.Options{Seed: 1})
		w.Do(manager.DeployAndStart{})
		w.Run(8 * time.Second)
		return w
	}

	o := Try(halfway(), halfway(), steps(t, "undeploy /front"))
	for _, e := range o.Effects {
		if !strings.HasPrefix(e.Path, "/front") {
			t.Errorf("%s is told: %s", e.Path, told(o))
		}
	}

	if len(o.Effects) == 0 {
		t.Error("nothing is told")
	}
}

// Bring gives a world the same states as another one.
func TestBring(t *testing.T) {
	app := lamp(t)
	for _, story := range []string{
		"deploy all", "deploy all\nstop /back/mysql", "deploy all /app1",
		"deploy all /back\nstop /app1/tomcat", "deploy all\ncrash /app2",
	} {
		there := after(t, app, story)
		here := simulator.New(app, simulator.Options{Seed: 9})
		Reproduce(here, there.Statuses(), nil)

		states := func(w World) (list []string) {
			for _, s := range w.Statuses() {
				list = append(list, s.Path+" "+s.State.String())
			}
			return list
		}

		a := fmt.Sprint(states(here))
		b := fmt.Sprint(states(there))
		if a != b {
			t.Errorf("%s:\n%s\nthere\n%s", story, a, b)
		}
	}

	cut := simulator.New(app, simulator.Options{Seed: 9})
	Reproduce(cut, after(t, app, "deploy all").Statuses(), []string{"partition /back", "melt /back"})
	if s := cut.Statuses()[8]; s.Path != "/back" || s.State != lifecycle.Problem {
		t.Errorf("%s is %s although nobody hears it", s.Path, s.State)
	}
}

// A change is tried with the instances that the rules of a deployment added, and with its rules as they are steered
// there.
func TestRulesOfAnotherRun(t *testing.T) {
	const grown = "deploy all\naccept rules\nload /front/haproxy sessions 550 shared by Tomcat\n" // /app3 is added
	app := load.Dir(samplestest.TwoRuleLamp(t), load.Options{}, nil).App
	for steered, want := range map[string]int{
		"":                          19,
		"allow 2 machines of rules": 16,
		"freeze rules":              13,
		"observe rules add-app":     13,
	} {
		there := after(t, app, grown+steered)
		world := func() World {
			w := simulator.New(app, simulator.Options{Seed: 9})
			AddMissingInstances(w, there.Instances())
			Reproduce(w, there.Statuses(), nil)
			CopyAutomation(w, there.Automation())
			return w
		}

		o := Try(world(), world(), steps(t, "load /front/haproxy sessions 950 shared by Tomcat"))
		if o.Started != want || o.Refused != "" || strings.Contains(told(o), "comes /app3") {
			t.Errorf("%q: %d are started, want %d\n%s", steered, o.Started, want, told(o))
		}
	}
}

func TestChangeThatKeepsAnInstanceWaiting(t *testing.T) {
	app := lamp(t)
	const guestbook = "/app1/tomcat/guestbook"
	databaseIsStarting := func() *simulator.World {
		w := after(t, app, "deploy all\nstop /back/mysql")
		w.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStarted})
		return w
	}

	o := Try(databaseIsStarting(), databaseIsStarting(), steps(t, "crash /back"))

	if got, want := told(o), "waits "+guestbook+" unresolved\n"; !strings.Contains(got, want) {
		t.Errorf("got\n%s\nwant the line %s", got, want)
	}
}
