package managerd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/bus"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/fake"
)

// bench runs the machine workers without a manager, and records the events that they post.
type bench struct {
	*machineWorkers
	mu     sync.Mutex
	events []string
	users  map[string]bus.Account
	gone   []string
	busy   int         // how many calls fail before the broker creates an account
	missed atomic.Bool // the agents do not answer
}

func (b *bench) Ensure(_ context.Context, a bus.Account) error {
	b.mu.Lock()
	defer b.mu.Unlock()

	if b.busy > 0 {
		b.busy--
		return errors.New("the broker is short of breath")
	}

	b.users[a.Name] = a
	return nil
}

func (b *bench) Remove(_ context.Context, name string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.users, name)
	return nil
}

func (b *bench) told() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]string(nil), b.events...)
}

func newBench(t testing.TB, infra *fake.Infra) *bench {
	t.Helper()

	targets, err := target.NewRegistry(infra.Handler())
	if err != nil {
		t.Fatal(err)
	}

	b := &bench{users: map[string]bus.Account{}}
	b.machineWorkers = &machineWorkers{
		domain:          "d",
		targets:         targets,
		broker:          brokerAccess{accounts: b},
		seed:            []byte("seed"),
		log:             slog.New(slog.DiscardHandler),
		scriptsOf:       func(manager.Machine) string { return "" },
		isBrokerFailing: func() bool { return false },

		propertiesOf: func(target.Key) map[string]string { return nil },

		isAgentSilent:  func(manager.Machine) bool { return b.missed.Load() },
		createSlots:    make(chan struct{}, 4),
		terminateSlots: make(chan struct{}, 4),
		jobs:           map[target.Key]*machineJob{},
		deleteQueue: func(_ context.Context, app, scope string) error {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.gone = append(b.gone, app+scope)
			return nil
		},
		post: func(ev fsm.Event) {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.events = append(b.events, strings.TrimPrefix(fmt.Sprintf("%T%+v", ev, ev), "manager."))
		},
	}

	return b
}

func vm(path string, gen int) manager.Machine {
	return manager.Machine{
		App:        "shop",
		Path:       path,
		Component:  "VM",
		Gen:        gen,
		Target:     "t",
		Handler:    fake.Name,
		Properties: map[string]string{"handler": fake.Name, "fake.image": "debian"},
	}
}

// within runs a test in virtual time.
func within(t *testing.T, script fake.Script, do func(ctx context.Context, b *bench, infra *fake.Infra)) {
	synctest.Test(t, func(t *testing.T) {
		script.Now = time.Now
		infra := fake.New(script)
		b := newBench(t, infra)
		ctx, cancel := context.WithCancel(t.Context())
		do(ctx, b, infra)
		cancel()
		b.wait()
	})
}

func settle() {
	time.Sleep(10 * time.Minute)
	synctest.Wait()
}

func TestAMachineIsMadeOnce(t *testing.T) { // LC-81, LC-135, MG-47
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		for range 50 {
			b.create(ctx, vm("/a", 1))
		}

		settle()
		if got := infra.Left(); len(got) != 1 {
			t.Errorf("there are %v", got)
		}

		if got := b.told(); len(got) != 100 ||
			!strings.HasPrefix(got[0], "MachineCreated{App:shop Path:/a Gen:1 MachineID:") ||
			!strings.HasPrefix(got[1], "MachineConfigured") {
			t.Errorf("%d events: %v", len(got), got[:min(3, len(got))])
		}

		if len(b.users) != 1 {
			t.Errorf("accounts: %v", b.users)
		}

		b.terminate(ctx, manager.TerminateMachine{Machine: vm("/a", 1)})
		b.terminate(ctx, manager.TerminateMachine{Machine: vm("/a", 1), Stray: true})
		settle()
		if len(infra.Left()) != 0 || len(b.users) != 0 || len(b.gone) != 1 {
			t.Errorf("left: %v, accounts %v, queues deleted %v", infra.Left(), b.users, b.gone)
		}
	})
}

// If the broker does not create an account at once, the manager tries again. If it never does, the error says why.
func TestAnAccountIsAskedForAgain(t *testing.T) {
	for busy, want := range map[int]string{
		3:    "MachineConfigured{App:shop Path:/a Gen:1 Error:}",
		1000: "short of breath",
	} {
		within(t, fake.Script{}, func(ctx context.Context, b *bench, _ *fake.Infra) {
			b.busy = busy
			b.create(ctx, vm("/a", 1))
			settle()
			if got := b.told(); len(got) == 0 || !strings.Contains(got[len(got)-1], want) {
				t.Errorf("busy %d times: %v", busy, got)
			}
		})
	}
}

func TestEndingCancelsConfiguration(t *testing.T) { // TG-34
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		defer infra.Fail(fake.Failure{Op: "advance", Class: target.Unavailable, Retry: true})()

		b.create(ctx, vm("/a", 1))
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if len(infra.Left()) == 0 {
			t.Fatal("no machine was made")
		}

		b.terminate(ctx, manager.TerminateMachine{Machine: vm("/a", 1)})
		settle()

		got := b.told()
		if last := got[len(got)-1]; len(infra.Left()) != 0 ||
			!strings.HasPrefix(last, "MachineTerminated") || !strings.HasSuffix(last, "Error:}") {
			t.Errorf("left %v, told %v", infra.Left(), got)
		}
	})
}

// no later operation concerns this machine, so its end must be reported here
func TestCreationThatIsGivenUpIsTold(t *testing.T) {
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		infra.Fail(fake.Failure{Op: "create", Class: target.Unavailable, Retry: true})
		for n := range 2 * cap(b.createSlots) { // some of them wait for a free worker
			b.create(ctx, vm(fmt.Sprint("/", n), 1))
		}

		time.Sleep(time.Second)
		b.cancelCreations("shop")
		synctest.Wait()

		ended := 0
		for _, e := range b.told() {
			if strings.HasPrefix(e, "MachineCreated") {
				ended++
			}
		}

		if ended != 2*cap(b.createSlots) {
			t.Errorf("%d ends are told: %v", ended, b.told())
		}
	})
}

func TestWhatCannotBeMadeIsTold(t *testing.T) { // LC-81 step 6, LC-141
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		infra.Fail(fake.Failure{Op: "create", Class: target.Quota})
		b.create(ctx, vm("/a", 1))

		unknown := vm("/b", 1)
		unknown.Handler = "docker"
		b.create(ctx, unknown)

		secret := vm("/c", 1)
		secret.Properties = map[string]string{"key": "${secret:aws}"}
		b.create(ctx, secret)
		b.query(ctx, unknown)
		settle()

		all := strings.Join(b.told(), "\n")
		for _, want := range []string{
			"Path:/a Gen:1 MachineID: Error:",
			`no handler is called "docker"; known ones: fake`,
			"secrets such as \"aws\" are not available here",
			"MachineSeen{App:shop Path:/b Gen:1 Running:0}",
		} {
			if !strings.Contains(all, want) {
				t.Errorf("nobody says %q in\n%s", want, all)
			}
		}
	})
}

// If a registry, a mirror or an engine does not answer, the pauses between the attempts grow. The reason is reported
// at once, and the attempts end.
func TestCreationIsTriedLessAndLessOften(t *testing.T) {
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		infra.Fail(fake.Failure{Op: "create", Class: target.Unavailable, Retry: true})
		b.create(ctx, vm("/a", 1))
		time.Sleep(300 * time.Millisecond) // the first pause is 375 ms at least
		synctest.Wait()
		if got := b.told(); len(got) != 1 ||
			!strings.HasPrefix(got[0], "MachineDelayed{App:shop Path:/a Gen:1 Error:") {
			t.Errorf("after the first failure: %v", got)
		}

		settle()
		tries := 0
		for _, c := range infra.Calls() {
			if c.Op == "create" {
				tries++
			}
		}

		got := b.told()
		if last := got[len(got)-1]; tries < 5 || tries > 40 ||
			!strings.HasPrefix(last, "MachineCreated") || !strings.Contains(last, "gave up after") {
			t.Errorf("%d tries, then %s", tries, last)
		}
	})
}

// An agent reports its shutdown before its machine stops, so the machine still runs at the first check.
func TestMachineThatEndsAfterItsAgentIsStartedAgain(t *testing.T) {
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		made := vm("/a", 1)
		b.create(ctx, made)
		settle()
		b.missed.Store(true)
		b.query(ctx, made)
		time.Sleep(queryDelay / 2)
		synctest.Wait()
		infra.Kill(b.keyOf(made), target.Stopped, "docker stop")
		settle()
		if all := infra.Machines(); len(all) != 1 || all[0].Phase != target.Running {
			t.Errorf("it stays so: %+v", all)
		}

		b.missed.Store(false)
		settle()

		before := len(infra.Calls())
		settle()
		if more := len(infra.Calls()) - before; more != 0 {
			t.Errorf("a machine whose agent speaks is looked at %d times", more)
		}
	})
}

func TestRefusedRestartOfAMachineIsReported(t *testing.T) {
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		made := vm("/a", 1)
		b.create(ctx, made)
		settle()

		infra.Kill(b.keyOf(made), target.Stopped, "docker kill")
		infra.Fail(fake.Failure{Op: "advance", Class: target.Conflict})

		before := len(b.told())
		b.missed.Store(true)
		b.query(ctx, made)
		settle()

		told := strings.Join(b.told()[before:], "\n")
		if !strings.Contains(told, "MachineDelayed") || strings.Contains(told, "docker kill") {
			t.Errorf("the manager is told:\n%s", told)
		}
	})
}

// The manager does not wait for the whole boot time of a machine that stopped before its first heartbeat.
func TestMachineThatEndsBeforeItsFirstHeartbeatIsStartedAgain(t *testing.T) {
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		made := vm("/a", 1)
		b.missed.Store(true)
		b.create(ctx, made)
		settle()
		infra.Kill(b.keyOf(made), target.Stopped, "out of memory")
		settle()
		if all := infra.Machines(); len(all) != 1 || all[0].Phase != target.Running {
			t.Errorf("it stays so: %+v", all)
		}
	})
}

// Only a new machine may be missing from the lists of its target for minutes.
func TestMachineThatIsDeletedDuringItsRestartIsReported(t *testing.T) {
	within(t, fake.Script{Boot: time.Second}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		made := vm("/a", 1)
		b.create(ctx, made)
		settle()
		infra.Kill(b.keyOf(made), target.Stopped, "docker stop")
		b.missed.Store(true)
		b.query(ctx, made)
		synctest.Wait()
		infra.Kill(b.keyOf(made), target.Absent, "")
		time.Sleep(maxQueryDelay)
		if told := strings.Join(b.told(), "\n"); !strings.Contains(told,
			fmt.Sprintf("Running:%v", manager.NotRunning)) {
			t.Errorf("the manager is told:\n%s", told)
		}
	})
}

func TestNobodyRepeatsASecret(t *testing.T) { // TG-161
	within(t, fake.Script{}, func(ctx context.Context, b *bench, _ *fake.Infra) {
		b.secret = func(_, _ string) (string, error) { return `hunter2 "x"`, nil }
		m := vm("/a", 1)
		m.Properties["wait.creating"] = "${secret:wrong}"
		b.create(ctx, m)
		settle()
		if all := strings.Join(b.told(), "\n"); strings.Contains(all, "hunter2") ||
			!strings.Contains(all, target.Masked) {
			t.Errorf("what is wrong is told as\n%s", all)
		}
	})
}

func TestOnlyWhatIsGoneIsDead(t *testing.T) { // LC-96, LC-112, TG-112
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		made := vm("/a", 1)
		b.create(ctx, made)
		settle()

		answer := func() string {
			b.query(ctx, made)
			settle()
			got := b.told()
			last := got[len(got)-1]
			return last[strings.LastIndex(last, ":")+1 : len(last)-1]
		}

		if got := answer(); got != fmt.Sprint(manager.IsRunning) {
			t.Errorf("a machine that runs: %s", got)
		}

		infra.Blind(true)
		if got := answer(); got != fmt.Sprint(manager.CannotTell) {
			t.Errorf("without network: %s", got)
		}

		infra.Blind(false)
		infra.Kill(b.keyOf(made), target.Absent, "shot")
		if got := answer(); got != fmt.Sprint(manager.NotRunning) {
			t.Errorf("one that vanished: %s", got)
		}
	})
}

func TestAStopCutsNothingShort(t *testing.T) { // LC-110
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		inner, stop := context.WithCancel(ctx)
		b.create(inner, vm("/a", 1))
		stop()
		b.wait()
		for _, e := range b.told() {
			if !strings.HasSuffix(e, "Error:}") {
				t.Errorf("the stop is told as a failure: %v", e)
			}
		}

		b.create(ctx, vm("/a", 1))
		settle()
		if len(infra.Left()) != 1 {
			t.Errorf("after the restart: %v", infra.Left())
		}
	})
}

func TestAccountsOfAgents(t *testing.T) {
	key := target.Key{Domain: "d", App: "shop", Scope: "/vm", Gen: 1}
	a := agentAccount([]byte("x"), key)
	again := agentAccount([]byte("x"), key)
	if a != again {
		t.Error("the password of a machine changes")
	}

	key.Gen = 2

	if next := agentAccount([]byte("x"), key); next.Password == a.Password || next.Read != a.Read || next.Read == "" {
		t.Errorf("the next machine has the account %v", next.Name)
	}

	dir := t.TempDir()
	one, err := readOrCreateSeed(dir)
	two, err2 := readOrCreateSeed(dir)
	if err = errors.Join(err, err2); err != nil || string(one) != string(two) || len(one) != 32 {
		t.Error(err, one, two)
	}

	if info, _ := os.Stat(filepath.Join(dir, "seed")); info.Mode().Perm() != 0o600 {
		t.Errorf("the seed is %s", info.Mode())
	}
}

func TestScriptsOfTargets(t *testing.T) {
	for _, c := range []struct{ name, text, want, print string }{
		{
			"fine",
			"#!/bin/sh\necho $IP_ADDRESS $APPLICATION_NAME $SCOPED_INSTANCE_PATH $DOMAIN $USER_DATA $PWD $SECRET\n",
			"",
			"10.0.0.1 shop /a d user data",
		},
		{"fails", "#!/bin/sh\necho no disk >&2\nexit 3\n", "exit status 3: no disk", ""},
		{"binary", "#!/nowhere/sh\n", "no such file", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "a.DM.configure.script.sh"), []byte(c.text), 0o644); err != nil {
				t.Fatal(err)
			}

			t.Setenv("SECRET", "of the manager")
			var log strings.Builder
			w := &machineWorkers{
				domain:    "d",
				log:       slog.New(slog.NewTextHandler(&log, nil)),
				scriptsOf: func(manager.Machine) string { return dir },
			}

			err := w.runConfigureScript(t.Context(), vm("/a", 1),
				target.Spec{UserData: "user data"}, target.Machine{Address: "10.0.0.1"})
			if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
				t.Errorf("%v, want %q", err, c.want)
			}

			if !strings.Contains(log.String(), c.print) || strings.Contains(log.String(), "of the manager") {
				t.Errorf("logged: %s", log.String())
			}
		})
	}
}

func TestAScriptThatHangsIsEnded(t *testing.T) { // PL-71
	dir := t.TempDir()
	file := filepath.Join(dir, "x")
	if err := os.WriteFile(file, []byte(
		"#!/bin/sh\ntrap '' TERM\nsleep 1000 &\necho $! > pid\nwhile :; do sleep 0.05; done\n"), 0o755); err != nil {
		t.Fatal(err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()

	ended := make(chan error, 1)
	go func() {
		_, err := runScript(ctx, file, []string{"PATH=" + os.Getenv("PATH")})
		ended <- err
	}()

	var text []byte
	wait.True(t, "the start of its child", func() bool {
		text, _ = os.ReadFile(filepath.Join(dir, "pid"))
		return len(text) > 0
	})

	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("ended with %v", err)
	}

	proc := "/proc/" + strings.TrimSpace(string(text)) + "/stat"
	wait.True(t, "the end of its child", func() bool {
		stat, err := os.ReadFile(proc)
		return err != nil || strings.Contains(string(stat), ") Z ")
	})
}

// A machine that is silent for two minutes shows the end of its console as plain text, until its agent answers.
func TestConsoleOfASilentMachine(t *testing.T) {
	within(t, fake.Script{}, func(ctx context.Context, b *bench, _ *fake.Infra) {
		var reads atomic.Int32
		b.console = func(context.Context, target.Spec) (string, error) {
			reads.Add(1)
			return "1\n2\n3\r\n\n4\n5\n\x1b]0;title\a\x1b[1;31mFAILED\x1b[0m\tapt\xff\x07\n" + "key hunter2\n \n", nil
		}

		b.secret = func(_, _ string) (string, error) { return "hunter2", nil }
		b.missed.Store(true)

		m := vm("/a", 1)
		m.Properties["fake.image"] = "${secret:image}"
		b.create(ctx, m)
		time.Sleep(SilentAfter - time.Second)
		if seen := b.sightings.get(b.keyOf(m)); seen.Activity.String() != AwaitingAgent ||
			seen.Address == "" || reads.Load() != 0 {
			t.Errorf("before two minutes: %+v, %d reads", seen, reads.Load())
		}

		settle()
		want := "2|3|4|5|FAILED apt|key " + target.Masked
		if got := strings.Join(b.sightings.get(b.keyOf(m)).Console, "|"); got != want || reads.Load() > 6 {
			t.Errorf("the console is %q after %d reads", got, reads.Load())
		}

		b.missed.Store(false)
		settle()
		if seen := b.sightings.get(b.keyOf(m)); seen.Console != nil {
			t.Errorf("its agent answers: %+v", seen)
		}
	})
}

// A new manager learns the address of a machine from its first query.
func TestAddressAfterARestart(t *testing.T) {
	within(t, fake.Script{}, func(ctx context.Context, b *bench, infra *fake.Infra) {
		m := vm("/a", 1)
		b.create(ctx, m)
		settle()
		next := newBench(t, infra)
		next.query(ctx, m)
		settle()

		was := b.sightings.get(b.keyOf(m))
		is := next.sightings.get(b.keyOf(m))
		if is.Address == "" || is.Address != was.Address {
			t.Errorf("it was %+v, and is %+v", was, is)
		}
	})
}

// unplaced is a handler whose engine has no node for its machines. Any call but Observe and Describe panics.
type unplaced struct{ target.Handler }

func (unplaced) Describe() target.Description { return target.Description{Handler: fake.Name} }

func (unplaced) Observe(context.Context, target.Spec) (target.Machine, error) {
	return target.Machine{Phase: target.Creating, Activity: "waiting for a node", Reason: "n1 is not ready"}, nil
}

func TestAMachineOfAnEngineIsOnlyObserved(t *testing.T) {
	within(t, fake.Script{}, func(ctx context.Context, b *bench, _ *fake.Infra) {
		var err error
		b.targets, err = target.NewRegistry(unplaced{})
		if err != nil {
			t.Fatal(err)
		}

		b.restarts = true
		b.query(ctx, vm("/a", 1))
		settle()
		if told := b.told(); len(told) != 2 || !strings.Contains(told[1], "Error:waiting for a node: n1 is not ready") {
			t.Errorf("the manager hears %q", told)
		}
	})
}
