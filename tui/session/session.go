// Package session runs a simulation at a speed that users can follow.
package session

import (
	"maps"
	"strconv"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/model"
	"github.com/roboconf/workbench/model/check"
	"github.com/roboconf/workbench/model/diag"
	"github.com/roboconf/workbench/runtime/barrier"
	"github.com/roboconf/workbench/runtime/fault"
	"github.com/roboconf/workbench/runtime/manager"
	"github.com/roboconf/workbench/simulator"
	"github.com/roboconf/workbench/simulator/scenario"
	"github.com/roboconf/workbench/simulator/trace"
	"github.com/roboconf/workbench/simulator/visitor"
	"github.com/roboconf/workbench/tui/live"
)

// Speed is the number of virtual seconds per real second; 0 is as fast as possible.
type Speed float64

// Speeds are the available speeds, slowest first.
var Speeds = []Speed{1, 2, 5, 10, 60, 0}

// String returns the speed as the title bar shows it.
func (s Speed) String() string {
	if s == 0 {
		return "max"
	}
	return strconv.FormatFloat(float64(s), 'f', -1, 64) + "x"
}

// World is the part of *simulator.World that a session uses.
type World interface {
	Now() time.Duration
	Do(op manager.Op) string
	Refused(id string) []error
	Break(f fault.Fault) error
	Load(l scenario.Load) error
	Step() bool
	Next() (at time.Duration, some bool)
	Run(until time.Duration)
	Settle(limit time.Duration) bool
	AtRest() bool
	Trace() *trace.Trace
	Statuses() []manager.Status
	Graph() *model.Graph
	Automation() manager.Automation
	Rollout() manager.RolloutStatus
	Barrier() barrier.Result
	Faults() []fault.Fault
	Instances() []*model.Instance
	Visit() *visitor.Visitor
	Restarts(path string) int
	Clusters() []simulator.ClusterStatus
	Deeds() []simulator.Deed
	Replay(deeds []simulator.Deed, entry int) int
}

// Leap is the virtual time that one Advance covers at maximum speed. Vigil is how long a run stays active after a fault
// without other events, because a failed machine is only detected after missed heartbeats.
const (
	MaxSpeedStep     = 30 * time.Second
	ActiveAfterFault = 60 * time.Second
)

// Session is one simulation. It belongs to the event loop of the terminal and is not safe for concurrent use.
type Session struct {
	world World
	app   *model.Application
	// all instances that were ever in the files of this run; commands added the others
	declaredInstances []*model.Instance
	speed             Speed
	paused            bool
	atRest            bool
	targetTime        time.Duration // the virtual time according to the speed
	activeUntil       time.Duration // the run stays active until this time
	descriptor        model.Descriptor
	accepted          acceptedPlan
	behind            bool
	lastComparison    comparisonKey
	rollbackTargets   map[int]*model.Application // for each rollout ID, the application that an abort rolls back to
	lastRolledBack    int                        // ID of the last rollout whose abort was handled

	readEntries int // number of entries of the trace already read
	reasons     map[string]i18n.Text
	view        *live.View
}

// Refusal returns an error that explains why a model cannot be run. It names the first severe problem and the number of
// such problems.
func Refusal(problems []diag.Problem) error {
	severe := 0
	first := diag.Problem{}
	for _, p := range problems {
		if !check.Blocks(p) {
			continue
		}

		if severe == 0 {
			first = p
		}

		severe++
	}

	switch severe {
	case 0:
		return nil
	case 1:
		return i18n.Errorf("fix this first: %s", summarizeProblem(first))
	}

	return i18n.Errorf("fix %d problems first: %s", severe, summarizeProblem(first))
}

func summarizeProblem(p diag.Problem) i18n.Text {
	if p.Place.IsZero() {
		return diag.Translatable(p.Message)
	}
	return i18n.Textf("%s:%d %s", p.Place.File, p.Range.Start.Line, diag.Translatable(p.Message))
}

// New returns a session for a world in which the application exists and nothing is deployed.
func New(world World, app *model.Application, speed Speed) *Session {
	return &Session{
		world:             world,
		app:               app,
		declaredInstances: app.Instances,
		speed:             speed,
		descriptor:        app.Descriptor,
		reasons:           map[string]i18n.Text{},
		rollbackTargets:   map[int]*model.Application{},
	}
}

// Do requests an operation. Its result, or its rejection, appears in the trace.
func (s *Session) Do(op manager.Op) {
	s.world.Do(op)
	s.wake()
	s.rollBackIfAborted()
}

// Break injects a fault.
func (s *Session) Break(f fault.Fault) error {
	if err := s.world.Break(f); err != nil {
		return err
	}

	s.activeUntil = s.world.Now() + ActiveAfterFault
	s.wake()
	return nil
}

// Load sets the simulated values that probes measure.
func (s *Session) Load(l scenario.Load) error {
	if err := s.world.Load(l); err != nil {
		return err
	}
	s.wake()
	return nil
}

// wake discards the cached view and makes virtual time advance again, starting from the current moment.
func (s *Session) wake() {
	s.view = nil
	s.atRest = false
	s.targetTime = s.world.Now()
}

// Awake reports whether Advance must be called, which is the case unless the run is paused or stable.
func (s *Session) Awake() bool { return !s.paused && !s.atRest }

// Advance runs the simulation for the virtual time that corresponds to the elapsed real time. While the run is stable,
// virtual time stands still until the next operation.
func (s *Session) Advance(elapsed time.Duration) {
	if !s.Awake() {
		return
	}

	s.view = nil
	defer s.rollBackIfAborted()

	if s.speed == 0 {
		s.targetTime = s.world.Now() + MaxSpeedStep
	} else {
		s.targetTime = max(s.targetTime, s.world.Now()) + time.Duration(float64(elapsed)*float64(s.speed))
	}

	s.world.Run(s.targetTime)
	s.atRest = s.world.Now() >= s.activeUntil && s.world.AtRest() && !s.isAtTimedGate()
}

// Step processes the next event, regardless of the speed. It returns false if there is none.
func (s *Session) Step() bool {
	s.view = nil
	defer s.rollBackIfAborted()
	return s.world.Step()
}

// Pause pauses or resumes virtual time.
func (s *Session) Pause(paused bool) {
	s.paused = paused
	s.view = nil
	s.targetTime = s.world.Now()
}

// Paused reports whether virtual time is paused.
func (s *Session) Paused() bool { return s.paused }

// Speed returns the current speed.
func (s *Session) Speed() Speed { return s.speed }

// SetSpeed changes the speed.
func (s *Session) SetSpeed(v Speed) {
	s.speed = v
	s.view = nil
	s.targetTime = s.world.Now()
}

// Next returns the speed n positions faster (slower if negative) in Speeds.
func (s *Session) Next(n int) Speed {
	for i, v := range Speeds {
		if v == s.speed {
			return Speeds[max(0, min(i+n, len(Speeds)-1))]
		}
	}
	return Speeds[0]
}

// View returns the current state. It returns the same pointer until something changes.
func (s *Session) View() *live.View {
	if s.view == nil {
		s.updateReasons()

		s.view = &live.View{
			Place:      "SIM",
			Now:        s.world.Now(),
			Epoch:      simulator.Epoch,
			Pace:       s.speedText(),
			App:        s.app,
			Behind:     s.behind,
			Statuses:   s.world.Statuses(),
			Automation: s.world.Automation(),
			Reasons:    s.reasons,
			Trace:      s.world.Trace(),
			Len:        s.readEntries,
			Time:       simulator.Epoch.Add(s.world.Now()),
			Faults:     s.activeFaults(),
			Rollout:    s.world.Rollout(),
			Barrier:    s.world.Barrier(),
			Instances:  s.world.Instances(),
		}
	}

	return s.view
}

// updateReasons reads the reasons for state changes from the new entries of the trace. It copies the map first, because
// earlier views share it.
func (s *Session) updateReasons() {
	t := s.world.Trace()
	fresh := false
	for ; s.readEntries < t.Len(); s.readEntries++ {
		e := t.At(s.readEntries)
		if e.Path == "" || e.Kind != "state" {
			continue
		}

		if !fresh {
			s.reasons = maps.Clone(s.reasons)
			fresh = true
		}

		s.reasons[e.Path] = e.Words
	}
}
