package faults

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"github.com/roboconf/workbench/runtime/api/feed"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/target"
)

// old is an engine that has no slower processor to give.
type old struct {
	target.Handler
	harmed chan target.FaultKind
}

func (old) Slow(context.Context, target.Spec, float64) error { return errors.ErrUnsupported }
func (o old) Harm(_ context.Context, _ target.Spec, kind target.FaultKind) error {
	o.harmed <- kind
	return nil
}

// What has no slower processor stands still in between.
func TestAMachineIsSlowedDownWithoutItsEngine(t *testing.T) {
	vm := Machine{
		Handler: old{harmed: make(chan target.FaultKind, 100)},
		Spec:    target.Spec{Key: target.Key{App: app, Scope: "/vm"}},
	}

	s, err := Open(Options{
		File: filepath.Join(t.TempDir(), "links.json"), OnEvent: func(feed.Event) {},
		Machines: func() ([]Machine, error) { return []Machine{vm}, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	if err := s.Do(t.Context(), app, fault.Slow{Path: "/vm", Factor: 2}); err != nil {
		t.Fatal(err)
	}

	for _, want := range []target.FaultKind{target.Suspend, target.Resume, target.Suspend} {
		if got := <-vm.Handler.(old).harmed; got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}

	if err := s.Do(t.Context(), app, fault.Slow{Path: "/vm", Factor: 1}); err != nil || len(s.List(app)) > 0 {
		t.Errorf("at full speed: %v, %v", err, s.List(app))
	}
}

// plainHost is a machine that its target can neither slow down nor suspend.
type plainHost struct{ target.Handler }

func (plainHost) Describe() target.Description { return target.Description{Handler: "hosts"} }

func TestSlowdownOfAHostIsRefused(t *testing.T) {
	vm := Machine{Handler: plainHost{}, Spec: target.Spec{Key: target.Key{App: app, Scope: "/vm"}}}
	s, err := Open(Options{
		File: filepath.Join(t.TempDir(), "links.json"), OnEvent: func(feed.Event) {},
		Machines: func() ([]Machine, error) { return []Machine{vm}, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()

	if err := s.Do(t.Context(), app, fault.Slow{Path: "/vm", Factor: 2}); !errors.Is(err, errors.ErrUnsupported) ||
		len(s.List(app)) > 0 {
		t.Errorf("%v, %v", err, s.List(app))
	}
}
