package deployment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/local"
)

// unmanaged returns a deployment whose machines run without a manager.
func unmanaged(t *testing.T, o Options) Record {
	t.Helper()
	t.Cleanup(func() { clean(t, o) })
	s, _ := up(t, o)
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}
	return s.Current()
}

// onlyMachine returns the folder of the machine of a deployment, and how its handler finds it.
func onlyMachine(t *testing.T, f Record) (dir string, spec target.Spec) {
	t.Helper()
	here := f.openProvider(nil)
	all, err := f.existing(soon(t), here)
	if err != nil || len(all) != 1 {
		t.Fatalf("machines: %v, %v", all, err)
	}
	spec = target.Spec{Key: all[0].Key, Properties: all[0].Properties}
	return here.Handler().(*local.Handler).Dir(spec), spec
}

func TestStoredStatesAreNotKnown(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	f := unmanaged(t, o)
	st, err := ReadStatus(soon(t), f)
	if err != nil || st.Unknown() != 2 || st.Instances[1].State != lifecycle.DeployedStarted || st.Socket != "" {
		t.Errorf("the status: %+v, %v", st, err)
	}
	e, err := Why(soon(t), f, "/vm/server")
	if word, _ := e.Now(); err != nil || e.Started() || word != api.NotKnown || len(e.Advice) != 1 {
		t.Errorf("why: %+v, %v", e, err)
	}
	if p, err := ReadPlan(soon(t), o); err != nil || !p.Empty || !slices.Equal(p.Unknown, []string{"/vm"}) {
		t.Errorf("the plan: %+v, %v", p, err)
	}

	s := o.opened(t)
	defer func() { _ = s.Leave(soon(t)) }()
	if err := s.Current().Manager().AwaitAgents(soon(t), func(string) {}); err != nil {
		t.Fatal(err)
	}
	if started, all := s.Status().Started(); started != all {
		t.Errorf("after its agent was heard: %+v", s.Status())
	}
}

func TestAgentThatEndsAtItsStartIsReported(t *testing.T) {
	t.Parallel()
	o := ground(t, "hello")
	f := unmanaged(t, o)
	dir, spec := onlyMachine(t, f)
	err := os.WriteFile(filepath.Join(dir, damagedJournal), nil, 0o600)
	if err = errors.Join(err, f.openProvider(nil).Handler().(*local.Handler).KillAgent(soon(t), spec)); err != nil {
		t.Fatal(err)
	}
	s := o.opened(t)
	defer func() { _ = s.Leave(soon(t)) }()
	if started, _ := s.Status().Started(); started != 0 {
		t.Errorf("before any agent was heard: %+v", s.Status())
	}
	if err := s.Started(soon(t)); !errors.Is(err, api.ErrStuck) {
		t.Errorf("waiting ends with %v", err)
	}
	if machine := s.Status().Instances[0]; !strings.Contains(machine.Problem, "the journal is damaged") {
		t.Errorf("the machine: %+v", machine)
	}
}
