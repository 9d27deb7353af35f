package deployment

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/roboconf/workbench/runtime/api"
	"github.com/roboconf/workbench/runtime/target"
	"github.com/roboconf/workbench/runtime/target/local"
)

// unmanaged returns a deployment whose machines run without a manager.
func unmanaged(t *testing.T, o Options) Handle {
	t.Helper()

	t.Cleanup(func() { clean(t, o) })

	s, _ := up(t, o)
	if err := s.Leave(soon(t)); err != nil {
		t.Fatal(err)
	}

	return s.Current()
}

// onlyMachine returns the folder of the machine of a deployment, and how its handler finds it.
func onlyMachine(t *testing.T, f Handle) (dir string, spec target.Spec) {
	t.Helper()

	provider := f.openProvider(nil)
	all, err := f.listOwnMachines(soon(t), provider)
	if err != nil || len(all) != 1 {
		t.Fatalf("machines: %v, %v", all, err)
	}

	spec = target.Spec{Key: all[0].Key, Properties: all[0].Properties}
	return provider.Handler().(*local.Handler).Dir(spec), spec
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

	if machine := s.Status().Instances[0]; !strings.Contains(machine.Problem.String(), "the journal is damaged") {
		t.Errorf("the machine: %+v", machine)
	}
}
