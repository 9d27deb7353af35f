package faults

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/target"
)

// app is the application of the tests.
const app = "a"

// box is a target whose machines do what they are told.
type box struct {
	target.Handler
	phase target.Phase
	ups   int
}

func (b *box) Describe() target.Description                              { return target.Description{} }
func (b *box) Harm(context.Context, target.Spec, target.FaultKind) error { return nil }
func (b *box) Destroy(context.Context, target.Spec) error {
	b.phase = target.Absent
	return nil
}

func (b *box) Create(ctx context.Context, s target.Spec) (target.Machine, error) {
	b.ups++
	return b.Observe(ctx, s)
}

func (b *box) Observe(_ context.Context, s target.Spec) (target.Machine, error) {
	return target.Machine{Key: s.Key, ID: s.ID, Phase: b.phase}, nil
}

// A fault needs what it harms, as in the simulation: no agent ends twice, nothing is done to a machine that was
// destroyed, although the manager does not know yet. What is undeployed is not healed.
func TestFaultsOfWhatIsNotThere(t *testing.T) {
	b := &box{phase: target.Stopped}
	vm := Machine{Handler: b, Spec: target.Spec{ID: "1", Key: target.Key{App: app, Scope: "/vm", Gen: 1}}}
	s, err := Open(Options{
		File:     filepath.Join(t.TempDir(), "links.json"),
		OnEvent:  func(feed.Event) {},
		Ours:     func(string) bool { return true },
		Machines: func() ([]Machine, error) { return []Machine{vm}, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	refused := func(f fault.Fault, reason string) {
		t.Helper()
		if err := s.Do(t.Context(), app, f); err == nil || !strings.Contains(err.Error(), reason) {
			t.Errorf("%s: %v", f.Fault(), err)
		}
	}

	done := func(f fault.Fault) {
		t.Helper()
		if err := s.Do(t.Context(), app, f); err != nil {
			t.Error(err)
		}
	}

	refused(fault.Wipe{Machine: "/vm"}, "only a simulation")
	refused(fault.Evict{Machine: "/vm"}, "no engine brings")

	engine := &evicter{box: b}
	vm.Handler = engine
	done(fault.Evict{Machine: "/vm"})
	if engine.evicted != vm.Key {
		t.Errorf("it evicts %v", engine.evicted)
	}

	done(fault.Crash{Machine: "/vm"})
	refused(fault.Kill{Machine: "/vm"}, "no agent runs at /vm now")
	refused(fault.Stop{Machine: "/vm"}, "no agent runs at /vm now")
	if silent, _ := s.Silenced(); !silent {
		t.Error("a crashed machine is not silent")
	}

	vm.Ending = true
	done(fault.Heal{})
	if b.ups > 0 || len(s.List(app)) > 0 {
		t.Errorf("what is undeployed is started again %d times; there holds %v", b.ups, s.List(app))
	}

	vm.Ending = false
	done(fault.Destroy{Machine: "/vm"})

	for _, f := range []fault.Fault{
		fault.Heal{Machine: "/vm"},
		fault.Destroy{Machine: "/vm"},
		fault.Slow{Path: "/vm", Factor: 2},
		fault.Pause{Machine: "/vm"},
		fault.Crash{Machine: "/vm"},
	} {
		refused(f, "there is no machine at /vm now")
	}

	if silent, _ := s.Silenced(); !silent {
		t.Error("a machine that is gone is not silent")
	}

	b.phase = target.Running // as long as it ends

	if seen, err := s.Guard(b).Observe(t.Context(), vm.Spec); err != nil || seen.Phase != target.Absent {
		t.Errorf("its manager sees %+v, %v", seen, err)
	}

	done(fault.Heal{})
	vm.Key.Gen = 2 // another one in its place

	if silent, _ := s.Silenced(); silent {
		t.Error("a new machine is silent")
	}

	done(fault.Pause{Machine: "/vm"})
}

type evicter struct {
	*box
	evicted target.Key
}

func (e *evicter) Evict(_ context.Context, s target.Spec) error {
	e.evicted = s.Key
	return nil
}
