package plan_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/agent"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/fsmtest"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/plan"
)

// marketKind describes two replicas of an image behind a balancer, which call a store.
type marketKind struct {
	store    string // the component; only "Db" is a known server
	declared bool   // The app imports from the store.
	restarts bool   // The agent restarts the app after an exit.
	// The app loses its store either by an exit or by failing its check, and does the same when it starts without it.
	exitsOnLoss, exitsAtStart bool
}

func marketKinds() (kinds []marketKind) {
	for _, store := range []string{"Db", "Stock"} {
		for bits := range 16 {
			kinds = append(kinds, marketKind{store, bits&1 != 0, bits&2 != 0, bits&4 != 0, bits&8 != 0})
		}
	}

	return kinds
}

// files returns the files of the market, in which the given machines have to be replaced.
func (k marketKind) files(replaced ...string) plan.Want {
	app := "App < VM exports ip"
	if k.declared {
		app += " imports " + k.store + ".ip"
	}

	image := model.Policy{Run: model.RunImage, Image: true, Delay: 250 * time.Millisecond}
	program := image
	if k.restarts {
		program.Retries = model.Unlimited
	}

	g := fsmtest.Graph("VM target", "Balancer < VM imports App.*", app, k.store+" < VM exports ip")
	return replacing(plan.Want{
		App: &model.Application{
			Graph: g.WithPolicies(map[string]model.Policy{"App": program, k.store: image}),
			Instances: fsmtest.Tree("/app VM", "/app/app App", "/app2 VM", "/app2/app App",
				"/front VM", "/front/lb Balancer", "/store VM", "/store/store "+k.store),
			Rollout: true,
		},
		Start:  true,
		Resume: true,
	}, false, replaced...)
}

const (
	storePath = "/store/store"
	// The store starts slowly, and the app notices its absence sooner. A failed check is repeated after checkInterval.
	storeStartTime = 12 * time.Second
	appStartTime   = 3 * time.Second
	checkInterval  = 20 * time.Second
)

// market plays the processes of a marketKind.
type market struct {
	*fsmtest.Harness
	marketKind
	t         *testing.T
	processes map[string]*process
	// broken reports whether the program at a path exits whenever it starts.
	broken func(path string) bool
	// crashing is the path of a program that exits although it is ready.
	crashing string
}

type process struct {
	nextCheck time.Time
	state     agent.ServiceState // 0 before the first check
}

func newMarket(t *testing.T, kind marketKind) *market {
	s := &market{Harness: fsmtest.New(kind.files().App), marketKind: kind, t: t, processes: map[string]*process{}}
	s.broken = func(string) bool { return false }
	s.Ready = func(string) bool { return false }
	s.Recipe = s.run
	s.Terminate = func(machine string) string {
		maps.DeleteFunc(s.processes, func(path string, _ *process) bool { return model.Within(path, machine) })
		return ""
	}

	for _, path := range []string{"/store", ""} {
		s.Do(manager.DeployAndStart{Path: path})
		s.pass(20 * time.Second)
	}

	s.expectRunning()
	return s
}

func (s *market) run(r agent.Run) agent.Ended {
	switch path := r.View.Path; {
	case !r.View.Policy.Image:
	case r.Op == lifecycle.Stop:
		delete(s.processes, path)
	case r.Op == lifecycle.Start && path == storePath:
		s.processes[path] = &process{nextCheck: s.Now.Add(storeStartTime)}
	case r.Op == lifecycle.Start:
		s.processes[path] = &process{nextCheck: s.Now.Add(appStartTime)}
	}

	return agent.Ended{}
}

// pass lets time pass, and tells the agents what their processes do.
func (s *market) pass(d time.Duration) {
	for end := s.Now.Add(d); s.Now.Before(end); {
		s.Advance(time.Second)
		for _, path := range slices.Sorted(maps.Keys(s.processes)) {
			if p := s.processes[path]; p != nil && !s.Now.Before(p.nextCheck) {
				s.check(path, p)
			}
		}
	}

	s.Settle()
}

func (s *market) check(path string, p *process) {
	store := s.processes[storePath]
	hasStore := path == storePath || (store != nil && store.state == agent.ServiceReady)
	exits := (p.state == 0 && s.exitsAtStart) || (p.state == agent.ServiceReady && s.exitsOnLoss)

	next := agent.ServiceReady
	switch {
	case p.state == 0 && s.broken(path), path == s.crashing, !hasStore && exits:
		next = agent.ServiceExited
		delete(s.processes, path)
	case !hasStore:
		next = agent.ServiceUnready
		p.nextCheck = s.Now.Add(checkInterval)
	}

	if next != p.state {
		p.state = next
		s.Inject(model.Parent(path), agent.ServiceChanged{Path: path, State: next, ExitCode: 1})
	}
}

// push executes the plan for some files, and returns the result of its rollout.
func (s *market) push(w plan.Want) (manager.RolloutStatus, plan.Plan) {
	s.t.Helper()

	p := plan.Make(w, have(s.Harness, nil))
	op := p.Rollout()
	op.OrBack = !w.Back
	if errs := s.Do(op); errs != nil {
		s.t.Fatalf("%v\n%s", errs, p)
	}

	for end := s.Now.Add(5 * time.Minute); s.Now.Before(end); s.pass(time.Second) {
		if s.Manager.Rollout(fsmtest.App).State != manager.RolloutRunning {
			break
		}
	}

	return s.Manager.Rollout(fsmtest.App), p
}

// expectDone executes a plan, after which everything must run immediately.
func (s *market) expectDone(w plan.Want) {
	s.t.Helper()

	if r, p := s.push(w); r.State != manager.RolloutDone {
		s.t.Fatalf("%s\n%s\n%s", r.Headline(), p, s.States())
	}

	s.expectRunning()
}

func (s *market) expectRunning() {
	s.t.Helper()

	for _, st := range s.Manager.Statuses(fsmtest.App) {
		if st.State != lifecycle.DeployedStarted {
			s.t.Fatalf("%s does not run:\n%s", st.Path, s.States())
		}
	}
}

func forEachMarket(t *testing.T, name string, test func(s *market)) {
	for _, kind := range marketKinds() {
		t.Run(fmt.Sprintf("%s %+v", name, kind), func(t *testing.T) { test(newMarket(t, kind)) })
	}
}

// The image of the app often changes with its store, because the Compose file is in its build context.
var marketChanges = [][]string{{"/store"}, {"/app", "/app2", "/store"}}

func TestCallersRecoverAfterTheirStoreIsReplaced(t *testing.T) {
	for _, machines := range marketChanges {
		for _, atOnce := range []bool{false, true} {
			forEachMarket(t, fmt.Sprint(len(machines), atOnce), func(s *market) {
				next := s.files(machines...)
				next.AtOnce = atOnce
				s.expectDone(next)
			})
		}
	}
}

// The replica that still serves may only be replaced once the other one runs again.
func TestCallersRecoverIfOnlyOneReplicaHasExited(t *testing.T) {
	for _, idle := range []string{"/app/app", "/app2/app"} {
		s := newMarket(t, marketKind{store: "Db", declared: true, exitsOnLoss: true})
		s.processes[idle].nextCheck = s.Now.Add(time.Hour) // It has no connection to lose.
		s.expectDone(s.files("/app", "/app2", "/store"))
	}
}

func TestBrokenStoreIsRolledBackBeforeItsCallers(t *testing.T) {
	for _, machines := range marketChanges {
		forEachMarket(t, fmt.Sprint(len(machines)), func(s *market) {
			s.broken = func(path string) bool { return path == storePath }
			r, p := s.push(s.files(machines...))
			if !r.Failed || !r.Back || r.Cause.Path != storePath {
				s.t.Fatalf("%s\n%s", r.Headline(), p)
			}

			s.broken = func(string) bool { return false }
			back := s.files(machines...)
			back.Back = true
			s.expectDone(back)
		})
	}
}

func TestBrokenCallerFailsAndLeavesItsStoreRunning(t *testing.T) {
	for _, atOnce := range []bool{false, true} {
		forEachMarket(t, fmt.Sprint(atOnce), func(s *market) {
			s.broken = func(path string) bool { return path == "/app/app" }
			next := s.files("/app", "/app2", "/store")
			next.AtOnce = atOnce

			r, p := s.push(next)
			if !r.Failed || !r.Back || r.Cause.Path != "/app/app" || s.State(storePath) != lifecycle.DeployedStarted {
				s.t.Fatalf("%s\n%s\n%s", r.Headline(), p, s.States())
			}
		})
	}
}

func TestCrashOfANewVersionStopsTheRolloutBeforeTheNextRemoval(t *testing.T) {
	s := newMarket(t, marketKind{store: "Db"})
	s.Took = func(_ fsm.Event, effects []fsm.Effect) []fsm.Effect {
		if slices.Contains(s.Effects, "terminate /app2") {
			s.crashing = "/app/app"
		}
		return effects
	}

	r, p := s.push(s.files("/app", "/app2", "/store"))
	if !r.Failed || r.Cause.Path != "/app/app" || slices.Contains(s.Effects, "terminate /store") {
		t.Fatalf("%s\n%s\n%s", r.Headline(), p, strings.Join(s.Effects, "\n"))
	}
}

func TestNextPlanBringsARemovedStoreBack(t *testing.T) {
	for _, machines := range [][]string{nil, {"/app", "/app2"}} {
		forEachMarket(t, fmt.Sprint(len(machines)), func(s *market) {
			s.Do(manager.Request{Path: "/store", State: lifecycle.NotDeployed})
			s.pass(2 * time.Minute)
			s.expectDone(s.files(machines...))
		})
	}
}
