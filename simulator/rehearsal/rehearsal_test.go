package rehearsal

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/load"
	"github.com/roboconf/workbench/present"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/api/planline"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/whatif"
)

// lamp returns the sample with some of its text replaced.
func lamp(t testing.TB, change ...string) *model.Application {
	t.Helper()

	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../samples/lamp")); err != nil {
		t.Fatal(err)
	}

	file := dir + "/instances/main.instances"
	if len(change) > 0 && strings.Contains(change[0], "=") {
		file = dir + "/graph/main.graph"
	}

	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	changed := strings.NewReplacer(change...).Replace(string(text))
	if len(change) > 0 && changed == string(text) {
		t.Fatalf("%q changes nothing", change)
	}

	if err := os.WriteFile(file, []byte(changed), 0o600); err != nil {
		t.Fatal(err)
	}

	r := load.Dir(os.DirFS(dir), load.Options{}, nil)
	if !r.HasGraph {
		t.Fatal(r.Problems)
	}

	return r.App
}

// scripted makes an application of the lamp without services and without a rollout file.
func scripted(app *model.Application) *model.Application {
	app.Graph = app.Graph.WithPolicies(nil)
	app.Rollout = false
	return app
}

// from returns the scene in which an application that runs gets new files; old is nil for none.
func from(old, now *model.Application) Scene {
	s := Scene{Old: old, New: now}

	if old == nil {
		s.Fresh = func() World { return simulator.New(now, simulator.Options{Seed: 1}) }
		s.Plan = plan.Make(plan.Want{App: now, Start: true, Resume: true}, plan.Have{})
		return s
	}

	s.Fresh = func() World {
		w := simulator.New(old, simulator.Options{Seed: 1})
		w.Do(manager.DeployAndStart{})
		w.Settle(whatif.Longest)
		return w
	}

	w := s.Fresh()
	s.Plan = plan.Make(plan.Want{App: now, Start: true, Resume: true}, plan.Have{
		Descriptor: old.Descriptor,
		Graph:      w.Graph(),
		Instances:  w.Instances(),
		Statuses:   w.Statuses(),
		Files:      old.Instances,
		Scripts:    old.Scripts,
	})

	return s
}

func TestRehearse(t *testing.T) {
	for name, c := range map[string]struct {
		scene Scene
		want  string
	}{
		"a first deployment": {from(nil, lamp(t)), `if an agent is killed, check /app1/tomcat, /app1/tomcat/guestbook`},
		"one Tomcat more": {from(lamp(t), lamp(t, "count: 2", "count: 3")), `nothing that runs is stopped
takes about 15s, a rollback 4s; times are estimates, see roboconf calibrate
if an agent is killed at step 2, check /app3/tomcat, /app3/tomcat/guestbook`},
		"one Tomcat less": {
			from(lamp(t), lamp(t, "count: 2", "count: 1")), `! step 1 may permanently delete the data of /app2
takes about 6s, a rollback 15s; times are estimates, see roboconf calibrate
if network, agents or manager fail for a minute, the result is the same`,
		},
		"another database": {
			from(lamp(t), lamp(t, "name: mysql", "name: mariadb")), `stops for about 16s: /front/haproxy
stops for about 13s: /app1/tomcat/guestbook
stops for about 11s: /app2/tomcat/guestbook
! step 4 may permanently delete the data of /back/mysql
takes about 16s, a rollback 12s; times are estimates, see roboconf calibrate
if network, agents or manager fail for a minute, the result is the same`,
		},
		"another default of the Tomcats": {
			from(lamp(t), lamp(t, "port = 8080", "port = 8081")),
			`restarts in about 7s, without downtime: /app1/tomcat
restarts in about 5s, without downtime: /app2/tomcat
takes about 14s, a rollback 12s; times are estimates, see roboconf calibrate
if network, agents or manager fail for a minute, the result is the same`,
		},
		"another port of both Tomcats, which are replaced": {
			replacedTomcats(t), `restarts in about 12s, without downtime: /app1/tomcat
restarts in about 11s, without downtime: /app2/tomcat
! step 1 may permanently delete the data of /app1/tomcat
! step 5 may permanently delete the data of /app2/tomcat
takes about 25s, a rollback 12s; times are estimates, see roboconf calibrate
if an agent is killed at step 4, check /app1/tomcat/guestbook
if an agent is killed at step 8, check /app2/tomcat/guestbook`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := Rehearse(c.scene)
			if got := strings.Join(append(planline.Strings(present.Rehearsal(r)),
				planline.Strings(present.Faults(r))...), "\n"); got != c.want {
				t.Errorf("got\n%s\nwant\n%s\nplan\n%s", got, c.want, c.scene.Plan)
			}

			if r.Started != r.Of || r.Cuts == 0 {
				t.Errorf("%d of %d are started, %d steps were tried", r.Started, r.Of, r.Cuts)
			}
		})
	}
}

func replacedTomcats(t *testing.T) Scene {
	return from(scripted(lamp(t)), scripted(lamp(t, "name: tomcat;", "name: tomcat;\n\t\tTomcat.port: 8081;")))
}

// Only an instance that ran can lose an import. One that is starting has not got it yet.
func TestWaitingForImports(t *testing.T) {
	for _, s := range Rehearse(replacedTomcats(t)).Steps {
		if s.Waiting != nil {
			t.Errorf("step %d: %q", s.Number, s.Waiting)
		}
	}

	r := Rehearse(from(scripted(lamp(t)), scripted(lamp(t, "name: mysql", "name: mariadb"))))
	if !slices.Contains(r.Steps[0].Waiting, "/front/haproxy") {
		t.Errorf("without a database: %+v", r.Steps[0])
	}
}

// What differs after a cut is named. Here a machine is lost in that trial only.
func TestUnsafeSteps(t *testing.T) {
	app := lamp(t)
	s := from(app, app)
	fresh := s.Fresh
	worlds := 0
	s.Fresh = func() World {
		w := fresh()
		w.Do(manager.Request{Path: "/back/mysql", State: lifecycle.DeployedStopped})
		w.Settle(w.Now() + whatif.Longest)

		worlds++
		if worlds == 4 { // the trial with a cut network
			if err := w.Break(fault.Destroy{Machine: "/app1"}); err != nil {
				t.Fatal(err)
			}
		}

		return w
	}

	w := s.Fresh()
	s.Plan = plan.Make(plan.Want{App: app, Start: true, Resume: true}, plan.Have{
		Descriptor: app.Descriptor,
		Graph:      w.Graph(),
		Instances:  w.Instances(),
		Statuses:   w.Statuses(),
		Files:      app.Instances,
		Scripts:    app.Scripts,
	})

	r := Rehearse(s)
	text := strings.Join(planline.Strings(present.Faults(r)), "\n")
	if r.Safe != 0 || r.Cuts != 1 || !strings.HasPrefix(text, "if the network is cut at step 1, check /app1, ") {
		t.Error(text)
	}
}

// spy notes the faults that a world accepted.
type spy struct {
	World
	faults *[]string
}

func (s spy) Break(f fault.Fault) error {
	err := s.World.Break(f)
	if err == nil {
		*s.faults = append(*s.faults, f.Fault())
	}
	return err
}

// The agent of a new machine is killed once it runs. Those of other machines are not.
func TestFaultsOfTrials(t *testing.T) {
	s := from(lamp(t), lamp(t, "count: 2", "count: 3"))
	var faults []string
	fresh := s.Fresh
	s.Fresh = func() World { return spy{fresh(), &faults} }
	Rehearse(s)

	for f, want := range map[fault.Fault]bool{
		fault.Partition{}:            true,
		fault.StopBroker{}:           true,
		fault.Kill{Machine: "/app3"}: true,
		fault.Kill{Machine: "/back"}: false,
	} {
		if slices.Contains(faults, f.Fault()) != want {
			t.Errorf("%s: want %v in %q", f.Fault(), want, faults)
		}
	}
}

func TestJSON(t *testing.T) {
	got, err := json.Marshal(api.Rehearsal{
		Lasts:   1500e6,
		Started: 2,
		Of:      3,
		Steps:   []api.RehearsedStep{{Number: 1, Lasts: 1500e6, Healthy: 1, Kept: 2, Waiting: []string{"/a/b"}}},
		Cuts:    2,
		Safe:    1,
		Unsafe:  []api.UnsafeStep{{Number: 1, Fault: api.AgentFault, Other: []string{"/a"}}},
		Untried: 1,
		Back:    2e9,
		Lost:    1,
	})

	const want = `{"lasts":"1.500s","started":2,"of":3,"steps":[{"number":1,"begins":"0.000s","lasts":"1.500s",` +
		`"healthy":1,"kept":2,"waiting":["/a/b"]}],` +
		`"cuts":2,"safe":1,"unsafe":[{"number":1,"fault":"agent","other":["/a"]}],"untried":1,"back":"2.000s","lost":1}`
	if string(got) != want || err != nil {
		t.Errorf("%s, %v", got, err)
	}
}

// Users wait for it before they confirm a plan.
func BenchmarkRehearse(b *testing.B) {
	s := from(lamp(b), lamp(b, "name: mysql", "name: mariadb"))
	for b.Loop() {
		if r := Rehearse(s); r.Cuts != 4 {
			b.Fatal(r)
		}
	}
}
