package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/cmd/roboconf/internal/names"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/explain"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/operation"
	"github.com/roboconf/workbench/runtime/status"
)

// shop is a deployment with the real manager and agents, whose messages are delivered one by one while a client
// watches. It has a balancer, three web replicas, a migration, and a database with an account.
type shop struct {
	*fsmtest.Harness
	t     *testing.T
	model *model.Application
	// observe is called after each message.
	observe func()
}

// newShop returns a running shop. web is the policy of the web replicas.
func newShop(t *testing.T, web model.Policy) *shop {
	graph := fsmtest.Graph("VM target", "Balancer < VM imports Web.ip?", "Db < VM", "Account < Db exports url=db",
		"Web < VM exports ip imports Account.url Migrate.ip", "Migrate < VM exports ip imports Account.url",
		"Restore < Db")
	app := &model.Application{
		Graph: graph.WithPolicies(map[string]model.Policy{"Web": web, "Migrate": {Job: true}, "Restore": {Job: true}}),
		Instances: fsmtest.Tree("/lb VM", "/lb/balancer Balancer", "/a VM", "/a/web Web", "/b VM", "/b/web Web",
			"/c VM", "/c/web Web", "/m VM", "/m/migrate Migrate", "/d VM", "/d/db Db", "/d/db/account Account"),
	}

	s := &shop{Harness: fsmtest.New(app), t: t, model: app, observe: func() {}}
	s.Do(operation.DeployAndStart{})
	s.Settle()
	s.Runs = nil

	return s
}

func (s *shop) app() api.App {
	return api.App{
		Graph:     s.model.Graph,
		Instances: s.Manager.Instances(fsmtest.App),
		Statuses:  s.Manager.Statuses(fsmtest.App),
		Barrier:   s.Manager.Barrier(fsmtest.App),
	}
}

func (s *shop) Status(context.Context) (api.Status, error) {
	app := s.app()
	st := names.FromModel(&model.Application{Graph: app.Graph, Instances: app.Instances})
	for k, i := range st.Instances {
		now, _ := app.Status(i.Path)
		i.State, i.Job = now.State, now.Job
		if now.Failure != nil && explain.IsFailing(now) {
			i.Problem = now.Failure.Words()
			i.Failure = &api.Failure{Reason: now.Failure.Reason()}
		}
		st.Instances[k] = i
	}

	return st, nil
}

func (s *shop) Operate(_ context.Context, op operation.Op) error { return errors.Join(s.Do(op)...) }

// Watch delivers messages until take is satisfied. A manager in a simulation does not ask the agents whether they have
// applied their imports, so the barrier is replaced by whether a message is under way.
func (s *shop) Watch(ctx context.Context, take func(api.View) error) error {
	deadline := s.Now.Add(10 * time.Minute)
	for moved := true; ; {
		app := s.app()
		if moved && !app.Barrier.Progresses() {
			app.Barrier = barrier.ResultFor(barrier.Updating, "")
		}

		if err := cmp.Or(ctx.Err(), take(api.View{App: app})); err != nil {
			return err
		}

		if !moved {
			s.Tick(time.Second)
		}

		if s.Now.After(deadline) {
			s.t.Fatalf("the command waits forever, with the barrier %v:\n%s", app.Barrier, s.States())
		}

		moved = s.Move()
		s.observe()
	}
}

// plan returns the plan for a command line such as "restart web".
func (s *shop) plan(line string) (plan, error) {
	words := strings.Fields(line)
	st, _ := s.Status(s.t.Context())

	var named []api.Service
	if len(words) > 1 {
		var err error
		if named, err = names.Services(st, words[1:]); err != nil {
			s.t.Fatal(err)
		}
	}

	return newPlanner(st, s.app()).plan(action(words[0]), named)
}

// run carries out a command line, and returns the outcome of each service.
func (s *shop) run(ctx context.Context, line string) (string, error) {
	p, err := s.plan(line)
	if err != nil {
		return "", err
	}

	var outcomes []string
	r := runner{manager: s, before: s.app(), timeout: time.Hour, report: func(res result) {
		outcomes = append(outcomes, fmt.Sprintf("%s %s", res.task.label, res.Outcome))
	}}

	err = r.run(ctx, p)
	return strings.Join(outcomes, ", "), err
}

func (s *shop) expect(line, want string) {
	s.t.Helper()
	if got, err := s.run(s.t.Context(), line); err != nil || got != want {
		s.t.Fatalf("%s: got %q, %v; want %q\n%s", line, got, err, want, s.States())
	}
}

// expectStarts checks which programs have been started since the last call.
func (s *shop) expectStarts(want string) {
	s.t.Helper()
	s.Settle()

	var started []string
	for _, run := range s.Runs {
		if path, isStart := strings.CutPrefix(run, "start "); isStart {
			started = append(started, path)
		}
	}

	if got := strings.Join(started, " "); got != want {
		s.t.Errorf("started %q, want %q", got, want)
	}

	s.Runs = nil
}

// backends returns the number of running replicas that the balancer knows.
func (s *shop) backends() (count int) {
	balancer, _ := s.app().Status("/lb/balancer")
	for _, i := range balancer.Imports {
		if s.State(i.Path) == lifecycle.DeployedStarted {
			count++
		}
	}

	return count
}

func (s *shop) failStartOf(path string) {
	s.Recipe = func(r agent.Run) agent.Ended {
		if r.Op == lifecycle.Start && r.View.Path == path {
			return agent.Ended{ExitCode: 1}
		}
		return agent.Ended{}
	}
}

var keepsRunning = model.Policy{KeepRunning: true}

func TestRestartTakesOneReplicaAtATime(t *testing.T) {
	for seed := range uint64(20) {
		s := newShop(t, keepsRunning)
		s.Next = rand.New(rand.NewPCG(seed, 0)).IntN

		fewest := 3
		s.observe = func() { fewest = min(fewest, s.backends()) }
		s.expect("restart web", "web done")

		if fewest != 2 || s.backends() != 3 {
			t.Fatalf("seed %d: the balancer had only %d replicas, and has %d at the end", seed, fewest, s.backends())
		}
		s.expectStarts("/a/web /b/web /c/web")
	}
}

func TestRestartEndsAtTheFirstFailure(t *testing.T) {
	s := newShop(t, keepsRunning)
	s.failStartOf("/b/web")
	s.expect("restart web balancer", "web failed, balancer skipped")
	s.expectStarts("/a/web /b/web")

	// The next attempt begins with the replica that is down.
	s.Recipe = nil
	s.expect("restart web", "web done")
	s.expectStarts("/b/web /a/web /c/web")
}

func TestFinishedJobOnlyRunsAgainIfNamed(t *testing.T) {
	s := newShop(t, keepsRunning)
	s.expect("restart", "db done, web done, balancer done")
	s.expectStarts("/d/db /d/db/account /a/web /b/web /c/web /lb/balancer")

	s.expect("stop", "balancer done, web done, db done")
	s.expect("start", "db done, web done, balancer done")
	if slices.Contains(s.Runs, "start /m/migrate") {
		t.Errorf("the migration has run again: %s", s.Runs)
	}

	s.Runs = nil
	s.expect("start migrate", "migrate unchanged")
	s.expect("stop migrate", "migrate unchanged")
	s.expect("restart migrate", "migrate done")
	s.expectStarts("/m/migrate")
}

func TestStopNamesTheServicesThatDependOnIt(t *testing.T) {
	for _, stops := range []bool{false, true} {
		s := newShop(t, model.Policy{KeepRunning: !stops})
		p, _ := s.plan("stop db")
		if want := []effect{{"web", "db", stops}}; !slices.Equal(p.effects, want) {
			t.Errorf("effects %v, want %v", p.effects, want)
		}

		s.expect("stop db", "db done")
		if waits := s.State("/a/web").Waits(); waits != stops {
			t.Errorf("web is %s, but the plan says that it stops: %v", s.State("/a/web"), stops)
		}
	}
}

func TestDependentsComeBack(t *testing.T) {
	s := newShop(t, model.Policy{})
	s.expect("restart db", "db done, web done")
	s.expect("stop db", "db done")
	s.expect("start db", "db done, web done")

	if !s.app().All(lifecycle.DeployedStarted) {
		t.Errorf("not everything is started:\n%s", s.States())
	}
}

func TestStartBringsTheDependencies(t *testing.T) {
	s := newShop(t, keepsRunning)
	s.expect("stop", "balancer done, web done, db done")
	s.expect("start web-2", "db done, web-2 done")
	s.expectStarts("/d/db /d/db/account /b/web")

	s.expect("stop", "balancer unchanged, web done, db done")
	s.failStartOf("/d/db")
	s.expect("start web", "db failed, web failed")
}

func TestRestartIsRefusedIfTheServiceWouldStayDown(t *testing.T) {
	s := newShop(t, keepsRunning)
	s.expect("stop db", "db done")

	if _, err := s.plan("restart web"); err == nil || !strings.Contains(err.Error(), "Start db first") {
		t.Errorf("got %v", err)
	}

	s.expect("restart web db", "db done, web done")
}

func TestFailedRestoreNeverRunsAgain(t *testing.T) {
	s := newShop(t, keepsRunning)
	s.failStartOf("/d/db/restore")
	s.Do(operation.Add{Parent: "/d/db", Instance: &model.Instance{Name: "restore", Component: "Restore"}})
	s.Do(operation.DeployAndStart{Path: "/d/db/restore"})
	s.expectStarts("/d/db/restore")

	if _, err := s.plan("restart db"); err == nil || !strings.Contains(err.Error(), "/d/db/restore") {
		t.Errorf("got %v", err)
	}

	s.expect("stop db", "db done")
	s.expect("start db", "db done")
	s.expectStarts("/d/db /d/db/account")
}

func TestOnlyTheLossOfTheLastReplicaIsDowntime(t *testing.T) {
	s := newShop(t, keepsRunning)
	check := func(want map[string]bool) {
		for line, interrupts := range want {
			if p, _ := s.plan(line); p.interrupts() != interrupts {
				t.Errorf("%s interrupts a service: %v", line, p.interrupts())
			}
		}
	}

	check(map[string]bool{
		"restart web": false, "stop web-1": false, "restart migrate": false, "start": false,
		"restart db": true, "stop web": true, "restart": true,
	})

	s.expect("stop web-1 web-2", "web-1, web-2 done")
	check(map[string]bool{"restart web": false, "restart web-3": true, "stop web-3": true})
}

// Wherever Ctrl-C comes, a restart leaves everything running, and a stop is completed.
func TestInterruptionLeavesNothingHalfDone(t *testing.T) {
	wanted := map[string]lifecycle.State{"restart": lifecycle.DeployedStarted, "stop": lifecycle.DeployedStopped}
	for line, state := range wanted {
		for after := 1; ; after += 3 {
			s := newShop(t, keepsRunning)
			ctx, interrupt := context.WithCancel(t.Context())
			moves := 0
			s.observe = func() {
				if moves++; moves == after {
					interrupt()
				}
			}

			_, err := s.run(ctx, line)
			interrupt()
			s.Settle()

			isOff := func(st status.Status) bool { return !st.Machine && !st.Job && st.State != state }
			if slices.ContainsFunc(s.app().Statuses, isOff) {
				t.Fatalf("%s, interrupted after %d messages:\n%s", line, after, s.States())
			}

			if err == nil {
				break
			}
		}
	}
}
