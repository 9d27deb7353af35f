package reaction

import (
	"cmp"
	"slices"
	"time"

	"github.com/roboconf/workbench/model/rule"
)

// Pool describes the machines that have the component that a rule scales.
type Pool struct {
	Members []Member // oldest first
	// Original is the machine to replicate, and Size is the number of instances of the component on that machine.
	Original string
	Size     int

	Mean              float64   // mean of the measured values
	Measured, Missing int       // numbers of serving instances with and without a value
	At                time.Time // time of the oldest value
}

// Member is a root machine of a Pool.
type Member struct {
	Progress
	Path  string
	Size  int     // number of instances of the component
	Added bool    // the files do not declare the machine
	Value float64 // 0 if it measures no value
	Sick  int     // number of its instances that a rule would repair
}

// countInstances returns the number of instances on the members that match.
func (p *Pool) countInstances(match func(Member) bool) (sum int) {
	for _, m := range p.Members {
		if match(m) {
			sum += m.Size
		}
	}
	return sum
}

// countWithHealth returns the number of instances on the members whose health is one of the given values.
func (p *Pool) countWithHealth(healths ...Health) int {
	return p.countInstances(func(m Member) bool { return slices.Contains(healths, m.Health) })
}

// Serving returns the number of instances that serve.
func (p *Pool) Serving() int { return p.countWithHealth(Serving) }

// lastJoined returns when the last member began to serve.
func (p *Pool) lastJoined() (last time.Time) {
	for _, m := range p.Members {
		if m.Health == Serving && m.Since.After(last) {
			last = m.Since
		}
	}
	return last
}

// removalCandidates returns the added members in the order in which they are removed: first the members that do not
// serve, then the sick members, then the least busy, then the newest.
func (p *Pool) removalCandidates() []Member {
	list := slices.DeleteFunc(slices.Clone(p.Members), func(m Member) bool { return !m.Added || m.Health == Leaving })
	slices.Reverse(list)
	slices.SortStableFunc(list, func(a, b Member) int {
		return cmp.Or(cmp.Compare(b.Health, a.Health), cmp.Compare(b.Sick, a.Sick), cmp.Compare(a.Value, b.Value))
	})

	return list
}

// giveUpTime returns the time at which a broken member is no longer expected to recover. It is zero for a member that
// is not broken.
func (m Member) giveUpTime() time.Time {
	switch m.Health {
	case Starting, Retrying:
		return m.Since.Add(startTimeout)
	case Failed:
		return m.Since.Add(firstRepairPause) // a rule that repairs comes first
	case Silent:
		return m.Since.Add(rule.DeadAfter)
	case Crashing, Lost:
		return m.Since
	}

	return time.Time{}
}

// isGivenUp reports whether a member is broken and no longer expected to recover.
func (m Member) isGivenUp(now time.Time) bool {
	at := m.giveUpTime()
	return !at.IsZero() && !now.Before(at)
}
