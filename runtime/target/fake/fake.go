// Package fake implements an infrastructure in memory, for tests.
//
// Its own clock, scripted failures and a list of received calls make tests repeatable. The state of a machine depends
// on the seed, its key and the clock, not on the order in which goroutines call.
package fake

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/roboconf/workbench/runtime/target"
)

// Name is the value of the property "handler", unless the script has another one.
const Name = "fake"

// Script configures the infrastructure. The zero value creates machines immediately and never fails.
type Script struct {
	Handler string // Name when empty
	Seed    uint64
	Nested  bool // machines may contain machines

	Boot     time.Duration // from creation, or a start, to running
	Shutdown time.Duration // from destruction to absent
	Lag      time.Duration // delay until a created machine is visible (eventual consistency)
	Jitter   float64       // the delays above last up to this fraction longer; 0.5 means up to 50 %
	Parts    int           // how many resources Advance creates for a machine, one at a time; Destroy removes them
	Quota    int           // maximum number of machines; 0 for no limit
	Rate     int           // maximum number of calls in one second, further ones are throttled; 0 for no limit

	User, Password string   // credentials that the properties must contain; "" accepts any
	Images         []string // existing images; nil accepts any

	Failures []Failure
	Deaths   []Death

	// Now is the clock. If it is nil, the infrastructure has an internal clock, which only Pass and Tick advance.
	Now func() time.Time
	// Tick is how far each call advances the internal clock, so that time also passes for a caller that only polls.
	// Zero means 100 ms.
	Tick time.Duration
}

// Failure makes calls fail.
type Failure struct {
	Op    string // create, observe, advance, destroy, list or probe; "" for all
	Scope string // the scope of the machine; "" for all
	Class target.Class
	Retry bool
	Wait  time.Duration // wait time that the error contains
	Skip  int           // this many calls succeed first
	Times int           // this many calls fail then; 0 for all
	Late  bool          // the call is executed, but its answer is lost
}

// Death makes a machine stop, fail or disappear once, without a request.
type Death struct {
	Scope  string        // the scope of the machine; "" for all
	After  time.Duration // since it first ran
	Phase  target.Phase  // Stopped, Failing, or Absent
	Reason string
}

// Call is a recorded call to the infrastructure.
type Call struct {
	At     time.Time
	Op     string
	Key    target.Key
	Answer string // the phase, or the class of the error
}

// String returns a line of a trace.
func (c Call) String() string {
	return fmt.Sprintf("%s %s %s: %s", c.At.Format("15:04:05.000"), c.Op, c.Key, c.Answer)
}

// Infra is one infrastructure. Its methods may be called from any goroutine.
type Infra struct {
	script Script

	mu            sync.Mutex
	clock         time.Time
	machines      map[target.Key]*machine
	createdCount  map[target.Key]int // number of machines created for a key
	failureCounts []int              // matching calls of each failure
	second        time.Time          // the second whose calls callsInSecond counts
	callsInSecond int
	networkDown   bool
	calls         []Call
}

// machine is the real state of one machine.
type machine struct {
	key        target.Key
	origin     target.Origin
	id         string
	userData   string
	phase      target.Phase
	reason     string
	visibleAt  time.Time
	runsAt     time.Time // when it starts to run
	firstRanAt time.Time // when it first ran
	goneAt     time.Time // when a deleted machine disappears
	parts      int
	died       bool
	random     *rand.Rand
}

// New returns an infrastructure without machines.
func New(s Script) *Infra {
	if s.Handler == "" {
		s.Handler = Name
	}
	if s.Tick == 0 {
		s.Tick = 100 * time.Millisecond
	}

	return &Infra{
		script:        s,
		clock:         time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC),
		machines:      map[target.Key]*machine{},
		createdCount:  map[target.Key]int{},
		failureCounts: make([]int, len(s.Failures)),
	}
}

// Handler returns a handler for the infrastructure. All handlers see the same machines.
func (i *Infra) Handler() target.Handler { return &handler{Infra: i, stepsLeft: -1} }

// Died is the value with which a handler from Mortal panics.
type Died struct{}

// Mortal returns a handler that panics with Died before its n-th external step, like a process that is killed there.
func (i *Infra) Mortal(n int) target.Handler { return &handler{Infra: i, stepsLeft: n} }

// Now returns the time of the infrastructure.
func (i *Infra) Now() time.Time {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.now()
}

// Pass advances the internal clock. It can be used as target.Options.Pause.
func (i *Infra) Pass(ctx context.Context, d time.Duration) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.clock = i.clock.Add(d)
	return ctx.Err()
}

// Options returns options for a convergence with the clock of the infrastructure and with jitter from its seed.
func (i *Infra) Options() target.Options {
	var mu sync.Mutex
	chance := rand.New(rand.NewPCG(i.script.Seed, 0))
	return target.Options{Now: i.Now, Pause: i.Pass, Chance: func() float64 {
		mu.Lock()
		defer mu.Unlock()
		return chance.Float64()
	}}
}

// Blind makes every call fail as if the network were down, or restores the network if its argument is false.
func (i *Infra) Blind(down bool) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.networkDown = down
}

// Fail adds a failure to the script. undo removes it.
func (i *Infra) Fail(f Failure) (undo func()) {
	i.mu.Lock()
	defer i.mu.Unlock()

	at := len(i.script.Failures)
	i.script.Failures = append(slices.Clip(i.script.Failures), f)
	i.failureCounts = append(i.failureCounts, 0)
	return func() {
		i.mu.Lock()
		defer i.mu.Unlock()
		i.script.Failures[at].Op = "never"
	}
}

// Kill stops, breaks or removes (Absent) a machine without a request. It returns true if the machine existed.
func (i *Infra) Kill(k target.Key, into target.Phase, reason string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()

	i.applyDueChanges()
	m := i.machines[k]
	if m != nil {
		i.applyDeath(m, into, reason)
	}

	return m != nil
}

// Machines returns all existing machines sorted by key, including those that are not visible yet.
func (i *Infra) Machines() []target.Machine {
	i.mu.Lock()
	defer i.mu.Unlock()

	i.applyDueChanges()
	var all []target.Machine
	for _, m := range i.sortedMachines() {
		all = append(all, m.toMachine())
	}

	return all
}

// UserData returns the user data of a machine, or "" if the machine does not exist.
func (i *Infra) UserData(k target.Key) string {
	i.mu.Lock()
	defer i.mu.Unlock()

	if m := i.machines[k]; m != nil {
		return m.userData
	}

	return ""
}

// Left returns the names of all machines and resources that still exist.
func (i *Infra) Left() []string {
	i.mu.Lock()
	defer i.mu.Unlock()

	i.applyDueChanges()
	var all []string
	for _, m := range i.sortedMachines() {
		if m.phase != target.Absent {
			all = append(all, "machine "+m.id)
		}

		for n := range m.parts {
			all = append(all, fmt.Sprintf("part %d of %s", n, m.id))
		}
	}

	return all
}

// Calls returns the calls so far, in order.
func (i *Infra) Calls() []Call {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.Clone(i.calls)
}

func (i *Infra) now() time.Time {
	if i.script.Now != nil {
		return i.script.Now()
	}
	return i.clock
}

func (i *Infra) sortedMachines() []*machine {
	return slices.SortedFunc(maps.Values(i.machines), func(a, b *machine) int {
		return strings.Compare(a.key.String(), b.key.String())
	})
}

// applyDueChanges lets machines boot, die or disappear when their time has come.
func (i *Infra) applyDueChanges() {
	now := i.now()
	for _, m := range i.sortedMachines() {
		if m.phase == target.Creating && !now.Before(m.runsAt) {
			m.phase = target.Running
			if m.firstRanAt.IsZero() {
				m.firstRanAt = m.runsAt
			}
		}

		for _, d := range i.script.Deaths {
			if m.phase == target.Running && !m.died &&
				(d.Scope == "" || d.Scope == m.key.Scope) && !now.Before(m.firstRanAt.Add(d.After)) {
				m.died = true
				i.applyDeath(m, d.Phase, d.Reason)
			}
		}

		if m.phase == target.Deleting && !now.Before(m.goneAt) {
			m.phase = target.Absent
		}
		if m.phase == target.Absent && m.parts == 0 {
			delete(i.machines, m.key)
		}
	}
}

// applyDeath changes the phase of a machine. A machine that disappears loses its resources too.
func (i *Infra) applyDeath(m *machine, into target.Phase, reason string) {
	m.phase = into
	m.reason = reason
	if into == target.Absent {
		delete(i.machines, m.key)
	}
}

func (m *machine) toMachine() target.Machine {
	seen := target.Machine{Key: m.key, ID: m.id, Phase: m.phase, Reason: m.reason}
	if m.phase == target.Running {
		seen.Address = "10." + fmt.Sprintf("%d.%d.%d", m.id[len(m.id)-1], m.id[len(m.id)-2], m.id[len(m.id)-3])
	}
	return seen
}

// withJitter returns d, lengthened by the random jitter of a machine.
func (i *Infra) withJitter(m *machine, d time.Duration) time.Duration {
	return d + time.Duration(m.random.Float64()*i.script.Jitter*float64(d))
}
