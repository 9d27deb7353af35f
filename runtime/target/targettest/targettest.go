// Package targettest tests whether a target.Handler fulfils the contract.
package targettest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/testing/wait"
	"github.com/roboconf/workbench/runtime/target"
)

// Fixture gives the tests access to one infrastructure, which has none of their machines yet.
type Fixture struct {
	// New returns a handler without state, as after a restart. The infrastructure stays the same.
	New func(t *testing.T) target.Handler
	// Properties create a machine that starts successfully.
	Properties map[string]string
	// Options set the clock and the limits of convergences. The zero value uses real time.
	Options target.Options
	// UserData returns the user data that the agent of a running machine reads.
	UserData func(t *testing.T, m target.Machine) string
	// Left names everything in the infrastructure, with or without labels.
	Left func(t *testing.T) []string
	// Sources is the folder of the handler's Go files.
	Sources string
	// Shares is set if machines share something, such as a network, also without connect = ssh.
	Shares bool
	// AtOnce is how many parts of the contract run concurrently, for infrastructures where each change takes seconds.
	// Zero means one. Each fixture then has its own Domain, and Left only names the resources whose domain has that
	// prefix.
	AtOnce int
	// Domain is the domain of the machines. If it is "", a domain that is unique to this process is used.
	Domain string

	// Blind disconnects the infrastructure until see is called. It may return other properties that have this effect.
	// It is nil if that is not possible.
	Blind func(t *testing.T) (properties map[string]string, see func())
	// Failures cause errors of a class at creation, until undo is called.
	Failures map[target.Class]func(t *testing.T) (properties map[string]string, undo func())
	// Dying executes an operation in a process that dies before its n-th external step. It returns false if the
	// operation was complete before that step. If it is nil, only interruptions between calls are tested.
	Dying func(t *testing.T, n int, op Op, s target.Spec) (died bool)
	// FewCuts lets the process die at each of the first steps of a machine, but only at some of the later steps.
	FewCuts bool
	// Stop stops a running machine without using the handler. It is nil if that is not possible.
	Stop func(t *testing.T, s target.Spec)
	// KeptVolume are properties that create a machine with one volume that outlives it. It is nil if there are none.
	KeptVolume map[string]string
	// DropFilters makes the lists of the infrastructure ignore their filters. It is nil if they have none.
	DropFilters func(t *testing.T)
	// Open returns what the firewall of a machine lets in from outside its deployment, in any order, such as
	// "22 from 192.0.2.0/24" and "53/udp from 0.0.0.0/0". It is nil if the handler creates no firewall.
	Open func(t *testing.T, m target.Machine) []string
}

// Op is an operation that Dying interrupts.
type Op string

// The operations.
const (
	OpCreate  Op = "create"
	OpAdvance Op = "advance"
	OpDestroy Op = "destroy"
	OpRelabel Op = "relabel"
	OpClean   Op = "clean" // removes the leftovers of the deployment that are not kept
)

// Do executes an operation. The process of Dying calls it.
func Do(ctx context.Context, h target.Handler, op Op, s target.Spec) error {
	var err error
	switch op {
	case OpCreate:
		_, err = h.Create(ctx, s)
	case OpAdvance:
		var seen target.Machine
		if seen, err = h.Observe(ctx, s); err == nil {
			_, _, err = h.Advance(ctx, s, seen)
		}
	case OpDestroy:
		err = h.Destroy(ctx, s)
	case OpRelabel:
		err = h.(target.Relabeler).Relabel(ctx, s)
	case OpClean:
		err = removeLeftovers(ctx, h.(target.Cleaner), s)
	default:
		err = fmt.Errorf("unknown operation %q", op)
	}

	return err
}

// removeLeftovers tries to remove each leftover once. A leftover that is still in use stays.
func removeLeftovers(ctx context.Context, cleaner target.Cleaner, s target.Spec) error {
	all, err := cleaner.Leftovers(ctx, s.Properties, s.Key.Domain)
	for _, l := range all {
		if err != nil || l.Kept {
			continue
		}

		if err = cleaner.Remove(ctx, s.Properties, l); target.ClassOf(err) == target.Conflict && target.MayRetry(err) {
			err = nil
		}
	}

	return err
}

// Run tests a handler. It calls fresh for a new infrastructure for each part, and once to see which parts apply.
func Run(t *testing.T, fresh func(t *testing.T) Fixture) {
	f := fresh(t)
	_, canRelabel := f.New(t).(target.Relabeler)

	only := func(possible bool, test func(*bench)) func(*bench) {
		if !possible {
			return nil
		}
		return test
	}

	var parts sync.WaitGroup
	defer parts.Wait()

	slots := make(chan struct{}, f.AtOnce)
	for _, part := range []struct {
		name string
		test func(*bench)
	}{
		{"TG-110 describes what it reads", testDescription},
		{"TG-110 reads nothing else", testReadsOnlyDescribed},
		{"TG-110 refuses what is wrong", testInvalidProperties},
		{"TG-110 probe creates nothing", testProbe},
		{"TG-110 comes up", testComesUp},
		{"TG-110 created twice is one machine", testCreatedTwice},
		{"LC-135 concurrent creations are one machine", testConcurrentCreation},
		{"TG-110 destroyed twice is a success", testDestroyedTwice},
		{"TG-110 destroyed while it is created", testDestroyedWhileCreated},
		{"MG-48 a new generation is another machine", testGenerations},
		{"TG-35 nested machines", testNestedMachines},
		{"TG-140 labels are complete, lists are by domain", testList},
		{"TG-140 labels can be written again", only(canRelabel, testRelabel)},
		{"TG-40 the agent reads its user data byte for byte", only(f.UserData != nil, testUserData)},
		{"TG-111 any handler goes on", testRestarts},
		{"TG-120 cut between any two steps", only(f.Dying != nil, testCrashes)},
		{"TG-112 unknown is not absent", only(f.Blind != nil, testUnreachable)},
		{"TG-112 a call that was cancelled tells nothing", testCancelledCalls},
		{"TG-114 errors have their class", testErrorClasses},
		{"TG-111 a machine that stopped runs again", only(f.Stop != nil, testStoppedMachine)},
		{"TG-143 list, clean, nothing is left", testCleanUp},
		{"TG-143 machines of others stay", testSparesOtherMachines},
		{"TG-143 volumes of others stay", only(f.KeptVolume != nil, testSparesOtherVolumes)},
		{"TG-22 a kept volume has one owner", only(f.KeptVolume != nil, testVolumeOwnership)},
		{"only SSH and published ports are open", only(f.Open != nil, testFirewall)},
		{"TG-120 cut while a firewall changes", only(f.Open != nil && f.Dying != nil, testFirewallCrashes)},
	} {
		if part.test == nil {
			t.Logf("does not apply: %s", part.name)
			continue
		}

		run := func() { t.Run(part.name, func(t *testing.T) { part.test(&bench{T: t, Fixture: fresh(t)}) }) }
		if f.AtOnce == 0 {
			run()
		} else {
			slots <- struct{}{}
			parts.Go(func() {
				run()
				<-slots
			})
		}
	}
}

// bench is a running test with its fixture.
type bench struct {
	*testing.T
	Fixture
}

// domain returns the domain of the test's machines. The default differs between processes, because several test runs
// may share an engine.
func (b *bench) domain() string { return cmp.Or(b.Domain, fmt.Sprintf("contract-%d", os.Getpid())) }

const (
	secret           = "s3cret-of-the-user-data"
	operationTimeout = 2 * time.Minute // time limit for operations; a test that exceeds it hangs
)

func (b *bench) ctx() context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), operationTimeout)
	b.Cleanup(cancel)
	return ctx
}

func (b *bench) spec(scope string, gen int) target.Spec {
	return target.Spec{
		Key:        target.Key{Domain: b.domain(), App: "lamp", Scope: scope, Gen: gen},
		Component:  "VM",
		Properties: b.Properties,
		UserData:   "application.name = lamp\nscoped.instance.path = " + scope + "\npassword = " + secret + "\n",
	}
}

// bringUp creates and starts a machine with a new handler.
func (b *bench) bringUp(s target.Spec) target.Machine {
	b.Helper()

	m, err := target.Converge(b.ctx(), b.New(b.T), s, target.Up, b.Options)
	if err != nil {
		b.Fatalf("create the machine %s: %v", s, err)
	}
	if m.Phase != target.Running || m.ID == "" || m.Key != s.Key {
		b.Fatalf("the machine %s came up as %+v", s, m)
	}

	return m
}

// tearDown destroys a machine with a new handler.
func (b *bench) tearDown(s target.Spec) {
	b.Helper()

	m, err := target.Converge(b.ctx(), b.New(b.T), s, target.Gone, b.Options)
	if err != nil {
		b.Fatalf("destroy the machine %s: %v", s, err)
	}
	if m.Phase != target.Absent {
		b.Fatalf("the destroyed machine %s is %s", s, m.Phase)
	}
}

// awaitMachines returns the listed machines. It waits until there are as many as expected, because lists may lag.
func (b *bench) awaitMachines(want int) []target.Machine {
	b.Helper()

	h := b.New(b.T)
	ctx := b.ctx()
	var all []target.Machine
	b.eventually(fmt.Sprintf("a list of %d machines", want), func() (err error) {
		if all, err = h.List(ctx, b.Properties, b.domain()); err != nil {
			b.Fatalf("list: %v", err)
		}

		if len(all) != want {
			return fmt.Errorf("there are %+v", all)
		}

		return nil
	})

	return all
}

// eventually waits until check returns nil. If the fixture has its own clock, each check takes one second of that
// clock.
func (b *bench) eventually(what string, check func() error) {
	b.Helper()

	if b.Options.Pause == nil {
		wait.Until(b, what, check)
		return
	}

	const seconds = 200
	err := check()
	for n := 0; err != nil; n, err = n+1, check() {
		if n == seconds {
			b.Fatalf("waiting for %s: %v", what, err)
		}

		if err := b.Options.Pause(b.Context(), time.Second); err != nil {
			b.Fatal(err)
		}
	}
}

func (b *bench) assertNothingLeft() {
	b.Helper()

	b.awaitMachines(0)

	b.eventually("deleted resources to disappear", func() error {
		b.removeShared()
		if left := b.Left(b.T); len(left) > 0 {
			return fmt.Errorf("left behind: %s", strings.Join(left, ", "))
		}
		return nil
	})
}

// assertClass checks an error against the requirements of TG-114.
func (b *bench) assertClass(err error, want target.Class, scope string) {
	b.Helper()

	var e *target.Error
	if !errors.As(err, &e) {
		b.Errorf("want an error of class %s, got %T: %v", want, err, err)
		return
	}

	if e.Class != want || e.Op == "" || e.Err == nil || e.Scope != scope {
		b.Errorf("want class %s, an operation, %s, a reason; got %+v", want, scope, e)
	}
	if strings.Contains(err.Error(), secret) {
		b.Errorf("the error contains the user data: %v", err)
	}
}
