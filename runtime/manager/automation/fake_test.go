package automation

import (
	"iter"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/command"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager/codec"
	"github.com/roboconf/workbench/runtime/manager/reaction"
	"github.com/roboconf/workbench/runtime/operation"
)

// fleet is a Tree of machines without software.
type fleet []Instance

func (f fleet) Find(path string) (int32, bool) {
	i := slices.IndexFunc(f, func(n Instance) bool { return n.Path == path })
	return int32(i), i >= 0
}

func (f fleet) Is(i int32, fact Fact) bool {
	return (fact == Serving || fact == Reachable) && f[i].State == lifecycle.DeployedStarted
}

func (f fleet) Roots() (all []int32) {
	for i := range f {
		all = append(all, int32(i))
	}
	return all
}

func (f fleet) Started(string) iter.Seq2[int32, Started] {
	return func(yield func(int32, Started) bool) {
		for i, n := range f {
			if n.State == lifecycle.DeployedStarted && !yield(int32(i), n.asStarted()) {
				return
			}
		}
	}
}

func (f fleet) Machines() iter.Seq2[int32, lifecycle.State] {
	return func(yield func(int32, lifecycle.State) bool) {
		for i, n := range f {
			if !yield(int32(i), n.State) {
				return
			}
		}
	}
}

func (f fleet) UnhealthyMachines() []int32 {
	return slices.DeleteFunc(f.Roots(), func(i int32) bool {
		return f[i].State == lifecycle.DeployedStarted && f[i].Failure == nil
	})
}

func (f fleet) Unhealthy() iter.Seq[int32] { return slices.Values(f.UnhealthyMachines()) }

func (f fleet) At(i int32) Instance             { return f[i] }
func (f fleet) All(string) iter.Seq[int32]      { return slices.Values(f.Roots()) }
func (fleet) Below(i int32) []int32             { return []int32{i} }
func (fleet) Software(int32) []int32            { return nil }
func (fleet) Count(_ string, tops ...int32) int { return len(tops) }
func (fleet) Troubled() bool                    { return false }
func (fleet) Requested() map[string]bool        { return nil }

// fake is a Host and a Rollout that records what its engine asks for.
type fake struct {
	*Engine
	t       *testing.T
	fleet   fleet
	effects []fsm.Effect
	ops     []operation.Op
	ids     int
	refusal error // of Permits
}

func (f *fake) Emit(e fsm.Effect)   { f.effects = append(f.effects, e) }
func (*fake) Mark(Mark)             {}
func (*fake) Label(_, _ string)     {}
func (*fake) MachinesOfRules() int  { return 0 }
func (*fake) Settled([]string) bool { return true }

func (*fake) Occurred(reaction.Occurrence)                         {}
func (*fake) Keeps(string) i18n.Text                               { return "" }
func (*fake) Room(_ string, n int) (int, i18n.Text)                { return n, "" }
func (*fake) RolloutHolds(reaction.Effect, string) i18n.Text       { return "" }
func (f *fake) Permits(operation.Op, *reaction.Rule, string) error { return f.refusal }

func (f *fake) NextID() string {
	f.ids++
	return strconv.Itoa(f.ids)
}

func (f *fake) Operate(_ string, op operation.Op) []error {
	f.ops = append(f.ops, op)
	return nil
}

func (f *fake) Context(given map[string]string) command.Context {
	return command.Context{Graph: f.Graph, Instances: command.Of(nil), Given: given, Now: f.Now}
}

// newFake returns three started machines with scripts, given as name and text.
func newFake(t *testing.T, files ...string) *fake {
	f := &fake{t: t}
	now := time.Date(2026, 3, 2, 10, 0, 1, 0, time.UTC)
	for i, path := range []string{"/a", "/b", "/c"} {
		f.fleet = append(f.fleet, Instance{
			Path: path, Component: "VM", Parent: -1, Host: int32(i), Machine: true, Readings: &Readings{},
			State: lifecycle.DeployedStarted, Goal: lifecycle.DeployedStarted, Since: now.Add(-time.Hour),
		})
	}

	f.Engine = &Engine{
		State: new(New(scriptsOf(files...))), Tree: f.fleet, Host: f, Rollout: f, App: "app", Now: now, Online: true,
		Graph: model.NewGraph(nil, nil), Has: Features{Guards: true, Brakes: true, Barriers: true},
	}

	return f
}

func scriptsOf(files ...string) (list []model.Script) {
	for file := range slices.Chunk(files, 2) {
		list = append(list, model.Script{Name: file[0], Text: file[1]})
	}
	return list
}

func (f *fake) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fake) equal(got, want any) {
	f.t.Helper()
	if !reflect.DeepEqual(got, want) {
		f.t.Fatalf("got %+v, want %+v", got, want)
	}
}

// wake goes to the time that the engine waits for.
func (f *fake) wake() {
	f.Now = f.NextWake()
	f.Wake()
}

// restart continues from the state as a format stores it.
func (f *fake) restart(format int) {
	out := &codec.Coder{Format: format}
	f.Code(out)

	in := &codec.Coder{Format: format, Reading: true, Data: out.Data}
	f.State = &State{}
	f.Code(in)
	f.must(in.Err)
	f.Resume()
}

// endStep passes effects back as the manager does, and returns those of one type.
func endStep[T any](f *fake) (list []T) {
	for i := 0; i < len(f.effects); i++ {
		switch e := f.effects[i].(type) {
		case Alarm:
			f.HandleAlarm(e)
		case CommandEnded:
			f.CommandEnded(e)
		}

		if e, ok := f.effects[i].(T); ok {
			list = append(list, e)
		}
	}

	f.effects = nil
	return list
}
