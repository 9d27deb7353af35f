// Package whatif simulates the effects of a change before it is made.
package whatif

import (
	"slices"
	"strings"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/runtime/api/visit"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/runtime/status"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/visitor"
)

// World is a simulation in which changes are tried.
type World interface {
	Now() time.Duration
	Do(op manager.Op) string
	Break(f fault.Fault) error
	Load(l scenario.Load) error
	Settle(limit time.Duration) bool
	Trace() *trace.Trace
	Statuses() []manager.Status
	Automation() manager.Automation
	Restarts(path string) int
	Visit() *visitor.Visitor
}

// Longest is the time limit of one simulation, in virtual time. If the world has not settled by then, its state at that
// time is used.
const Longest = time.Hour

// Kind is the kind of effect on an instance.
type Kind uint8

// These are the kinds of effects, in order of their importance for users.
const (
	Stops    Kind = iota // it stops and stays stopped
	Lost                 // its machine does not answer any more, so its state is not known
	Waits                // it would be started, but waits for an import
	Misled               // it keeps running with imports from an instance that is lost, because no agent informs it
	Goes                 // it is removed
	Recovers             // it stops and starts again
	Starts               // it starts, but would not without the change
	Comes                // it is new
	Hears                // it stays started, and its update recipe runs because of the change
	Moves                // its state changes in another way
	Promoted             // it was a standby, and becomes the primary
)

// Effect is the effect of a change on an instance. Times are relative to the change.
type Effect struct {
	Path string
	Kind Kind
	To   lifecycle.State // at the end
	// Away is when the instance left the state that it would have without the change. Back is when it reached that
	// state again, for Recovers, or when it was started, for Starts and Comes.
	Away, Back time.Duration
	Reason     i18n.Text // why it left that state
	Restarts   bool      // for Hears, whether an update replaces its process
}

// Text describes the effect. span formats a duration.
func (e Effect) Text(span func(time.Duration) string) i18n.Text {
	switch e.Kind {
	case Lost:
		return i18n.Textf("is lost: %s", e.Reason)
	case Waits:
		return i18n.Textf("stops after %s: %s", span(e.Away), e.Reason)
	case Misled:
		return i18n.Textf("uses outdated imports: %s", e.Reason)
	case Goes:
		return i18n.Textf("is undeployed after %s, then removed", span(e.Away))
	case Recovers:
		return i18n.Textf("is away for %s, back after %s", span(e.Back-e.Away), span(e.Back))
	case Starts:
		return i18n.Textf("is started after %s", span(e.Back))
	case Comes:
		if e.To != lifecycle.DeployedStarted {
			return i18n.Textf("is new, and %s", e.To)
		}
		return i18n.Textf("is new, started after %s", span(e.Back))
	case Promoted:
		return i18n.Textf("%s, after %s", e.Reason, span(e.Back))
	case Hears:
		if e.Restarts {
			return i18n.Textf("restarts with changed imports after %s", span(e.Away))
		}
		return i18n.Textf("keeps running, and is updated after %s", span(e.Away))
	}

	if e.To == lifecycle.Problem {
		return i18n.Textf("is lost after %s: %s", span(e.Away), e.Reason)
	}
	if e.Reason == "" {
		return i18n.Textf("is %s after %s", e.To, span(e.Away))
	}

	return i18n.Textf("is %s after %s: %s", e.To, span(e.Away), e.Reason)
}

// Outcome is the result of a change.
type Outcome struct {
	OfBefore int      // number of instances before the change
	Effects  []Effect // the most serious first, then in the order of the instances
	Lasts    time.Duration
	Settled  bool
	Refused  i18n.Text            // why the change was refused; there are no effects then
	Started  int                  // instances that are started at the end
	Of       int                  // instances at the end
	Visitor  *visit.Result        // nil if the application has no port
	Alarms   []i18n.Text          // the lasting alerts that the change causes
	Scales   []status.ScaleStatus // the final state of the scale rules that have a value
}

// Do executes steps in a world: operations, faults and loads. The error names the step that failed.
func Do(w World, steps []scenario.Step) error {
	for _, s := range steps {
		switch s := s.(type) {
		case scenario.Do:
			w.Do(s.Op)
		case scenario.Break:
			if err := w.Break(s.Fault); err != nil {
				return err
			}
		case scenario.Load:
			if err := w.Load(s); err != nil {
				return err
			}
		case scenario.Push:
			return i18n.Errorf("%s: this step is for scenarios; roboconf plan simulates a deployment", s)
		}
	}

	return nil
}

// Try makes a change in one of two equal worlds, lets both settle, and returns the differences, so that events which
// happen anyway are not reported as effects. Both worlds are modified. Each guide configures the simulated HTTP client
// with facts that only the files contain.
func Try(without, with World, change []scenario.Step, guides ...func(*visitor.Visitor)) Outcome {
	at := with.Now()
	from := with.Trace().Len()
	before := len(with.Statuses())

	guest := with.Visit()
	for _, guide := range guides {
		guide(guest)
	}

	err := Do(with, change)
	o := Outcome{OfBefore: before, Settled: with.Settle(at + Longest)}
	without.Settle(at + Longest)

	o.Refused = refusalSince(with.Trace(), from)
	if err != nil {
		o.Refused = i18n.FromError(err)
	}

	if o.Refused != "" {
		return o
	}

	o.Visitor = guest.Result()
	o.addAutomation(without.Automation(), with.Automation())

	had := historiesSince(without, from)
	has := historiesSince(with, from)
	astray := cutOffEffects(without.Statuses(), with.Statuses())
	for _, path := range allPaths(without, with) {
		e, some := compareHistories(had[path], has[path])
		if other, led := astray[path]; led && (!some || e.Kind == Hears) {
			e = other
			some = true
		}

		if promotion := has[path].lastPromotion(); promotion != nil && (!some || e.Kind == Hears || e.Kind == Misled) {
			e = Effect{Kind: Promoted, To: has[path].state, Back: promotion.At, Reason: promotion.Words}
			some = true
		}

		if !some {
			continue
		}

		e.Path = path
		e.Away = max(0, e.Away-at)
		e.Back = max(0, e.Back-at)

		if e.Kind == Recovers && stopsImmediately(change, path) {
			e.Away = 0
		}

		e.Restarts = with.Restarts(path) > without.Restarts(path)
		o.Effects = append(o.Effects, e)

		if l := has[path]; l != nil {
			o.Lasts = max(o.Lasts, l.last-at)
		}
	}

	slices.SortStableFunc(o.Effects, func(a, b Effect) int { return int(a.Kind) - int(b.Kind) })

	for _, s := range with.Statuses() {
		o.Of++
		if s.State == lifecycle.DeployedStarted && s.Unreachable == nil { // otherwise the state is not known
			o.Started++
		}
	}

	return o
}

// addAutomation adds to o the alerts that the change causes, and the final state of the scale rules.
func (o *Outcome) addAutomation(without, with manager.Automation) {
	for _, alarm := range with.AlarmWords() {
		if !slices.Contains(without.AlarmWords(), alarm) {
			o.Alarms = append(o.Alarms, alarm)
		}
	}

	for _, r := range with.Rules {
		if r.Scale != nil && r.Scale.Value != nil {
			o.Scales = append(o.Scales, *r.Scale)
		}
	}
}

// stopsImmediately reports whether a fault in change stops the work of an instance before its state shows that.
func stopsImmediately(change []scenario.Step, path string) bool {
	return slices.ContainsFunc(change, func(s scenario.Step) bool {
		b, _ := s.(scenario.Break)
		switch f := b.Fault.(type) {
		case fault.Crash:
			return model.Within(path, f.Machine)
		case fault.Destroy:
			return model.Within(path, f.Machine)
		case fault.Wipe:
			return model.Within(path, f.Machine)
		case fault.Split:
			return model.Within(path, f.Machine)
		case fault.Pause:
			return model.Within(path, f.Machine)
		}

		return false
	})
}

// cutOffEffects returns the effects on the instances whose agents get no message about the change: the instances on
// machines that the change cuts off, and the instances that still use their exports.
func cutOffEffects(without, with []manager.Status) map[string]Effect {
	known := map[string]bool{}
	for _, s := range without {
		known[s.Path] = s.Machine && s.State == lifecycle.Problem
	}

	list := map[string]Effect{}
	machine := ""
	for _, s := range with {
		if machine != "" && !strings.HasPrefix(s.Path, machine+"/") {
			machine = ""
		}

		switch {
		case s.Machine && s.State == lifecycle.Problem && !known[s.Path]:
			machine = s.Path
		case machine != "" && s.State == lifecycle.DeployedStarted:
			list[s.Path] = Effect{
				Kind:   Lost,
				To:     s.State,
				Reason: i18n.Textf("its machine %s does not answer", machine),
			}
		}
	}

	for _, s := range with {
		for _, i := range s.Imports {
			_, told := list[s.Path]
			usesIt := s.State == lifecycle.DeployedStarted && !slices.ContainsFunc(i.Vars, isPrimaryCheck)
			if from, some := list[i.Path]; some && from.Kind == Lost && !told && usesIt {
				list[s.Path] = Effect{Kind: Misled, To: s.State, Reason: i18n.Textf("it still uses %s", i.Path)}
			}
		}
	}

	return list
}

// isPrimaryCheck reports whether an imported variable lets the importer find out by itself which exporter serves.
func isPrimaryCheck(v model.Variable) bool {
	_, local := model.SplitName(v.Name)
	return local == model.PrimaryCheck && v.Value.Text != ""
}

// refusalSince returns why an operation was refused at or after the trace entry from, or "" if none was. A failed
// command of a rule or a job is a consequence of the change, and not its refusal.
func refusalSince(t *trace.Trace, from int) i18n.Text {
	for e := range t.Since(from) {
		if e.Kind == trace.Operation && e.Problem && (e.Run.Origin == "" || e.Run.Origin == manager.FromUser.String()) {
			return e.Words
		}
	}
	return ""
}

// instanceHistory is what has happened to an instance since a given trace entry.
type instanceHistory struct {
	exists    bool            // whether it exists at the end
	state     lifecycle.State // its state at the end
	moves     []trace.Entry
	updates   int
	promotion *trace.Entry  // the last time that it became the primary, or nil
	last      time.Duration // when something last happened to it
}

// historiesSince returns the history of each instance from the trace entry from onwards, keyed by path.
func historiesSince(w World, from int) map[string]*instanceHistory {
	all := map[string]*instanceHistory{}
	of := func(path string) *instanceHistory {
		if all[path] == nil {
			all[path] = &instanceHistory{}
		}
		return all[path]
	}

	for e := range w.Trace().Since(from) {
		switch {
		case e.Path == "":
		case e.Kind == trace.State:
			l := of(e.Path)
			l.moves = append(l.moves, e)
			l.last = e.At
		case e.Kind == trace.Recipe && e.From == lifecycle.Update.String() && e.To == trace.Began:
			l := of(e.Path)
			l.updates++
			l.last = e.At
		case e.Kind == trace.Note && e.To == trace.Promoted:
			l := of(e.Path)
			l.promotion = &e
			l.last = e.At
		}
	}

	for _, s := range w.Statuses() {
		l := of(s.Path)
		l.exists = true
		l.state = s.State
	}

	return all
}

// allPaths returns the instance paths of both worlds, in the order of the instances.
func allPaths(without, with World) []string {
	var list []string
	known := map[string]bool{}
	for _, w := range []World{with, without} {
		for _, s := range w.Statuses() {
			if !known[s.Path] {
				known[s.Path] = true
				list = append(list, s.Path)
			}
		}
	}

	return list
}

// compareHistories compares the history of an instance without and with the change, from the first difference on. It
// returns false if the change has no effect on the instance.
func compareHistories(without, with *instanceHistory) (Effect, bool) {
	if without == nil || !without.exists {
		return Effect{Kind: Comes, To: with.state, Back: with.lastReached(lifecycle.DeployedStarted)}, true
	}

	if with == nil || !with.exists {
		e := Effect{Kind: Goes}
		if with != nil && len(with.moves) > 0 {
			e.Away = with.moves[0].At
		}
		return e, true
	}

	n := 0
	for n < len(without.moves) && n < len(with.moves) && without.moves[n].To == with.moves[n].To {
		n++
	}

	e := Effect{To: with.state, Back: with.last}
	if n < len(with.moves) {
		e.Away = with.moves[n].At
		e.Reason = with.moves[n].Words
	}

	started := lifecycle.DeployedStarted
	switch {
	case n == len(without.moves) && n == len(with.moves):
		e.Kind = Hears
		e.Away = with.last
		return e, with.updates > without.updates && with.state == started
	case with.state == started && without.state == started:
		e.Kind = Recovers
	case with.state == started:
		e.Kind = Starts
	case with.state == lifecycle.Unresolved, with.state == lifecycle.WaitingForAncestor:
		e.Kind = Waits
		if len(with.moves) > 0 { // otherwise it was waiting before, and the change only keeps it from starting
			e.Reason = with.moves[len(with.moves)-1].Words
		}
	case without.state == started:
		e.Kind = Stops
	default:
		e.Kind = Moves
	}

	return e, true
}

// lastPromotion returns the entry with which the instance last became the primary, or nil. l may be nil.
func (l *instanceHistory) lastPromotion() *trace.Entry {
	if l == nil {
		return nil
	}

	return l.promotion
}

// lastReached returns when the instance last reached a state, or 0 if it never did.
func (l *instanceHistory) lastReached(s lifecycle.State) time.Duration {
	for i := len(l.moves) - 1; i >= 0; i-- {
		if l.moves[i].To == s.String() {
			return l.moves[i].At
		}
	}
	return 0
}
