package reaction

import (
	"cmp"
	"slices"
	"time"

	"github.com/roboconf/workbench/model/rule"
)

// Pool is the machines with the component that a rule scales.
type Pool struct {
	Members []Member // the oldest first
	// Original is the machine to copy, and Size its number of instances of the component.
	Original string
	Size     int

	Mean              float64   // of the values
	Measured, Missing int       // serving instances with and without a value
	At                time.Time // of the oldest value
}

// Member is a root machine of a Pool.
type Member struct {
	Progress
	Path  string
	Size  int
	Added bool    // the files do not declare it
	Value float64 // 0 if it measures none
	Sick  int     // its instances that a rule would repair
}

// count returns the number of instances on the members that match.
func (p *Pool) count(match func(Member) bool) (sum int) {
	for _, m := range p.Members {
		if match(m) {
			sum += m.Size
		}
	}
	return sum
}

func (p *Pool) with(healths ...Health) int {
	return p.count(func(m Member) bool { return slices.Contains(healths, m.Health) })
}

// Serving returns the number of instances that serve.
func (p *Pool) Serving() int { return p.with(Serving) }

// joined returns when the last member began to serve.
func (p *Pool) joined() (last time.Time) {
	for _, m := range p.Members {
		if m.Health == Serving && m.Since.After(last) {
			last = m.Since
		}
	}
	return last
}

// removable returns the added members in the order in which they go: those that do not serve, the sick, the least
// busy, then the newest.
func (p *Pool) removable() []Member {
	list := slices.DeleteFunc(slices.Clone(p.Members), func(m Member) bool { return !m.Added || m.Health == Leaving })
	slices.Reverse(list)
	slices.SortStableFunc(list, func(a, b Member) int {
		return cmp.Or(cmp.Compare(b.Health, a.Health), cmp.Compare(b.Sick, a.Sick), cmp.Compare(a.Value, b.Value))
	})

	return list
}

// givenUp returns when a broken member is no longer expected back; zero for one that is not broken.
func (m Member) givenUp() time.Time {
	switch m.Health {
	case Starting, Retrying:
		return m.Since.Add(startLimit)
	case Failed:
		return m.Since.Add(firstPause) // a rule that repairs comes first
	case Silent:
		return m.Since.Add(rule.DeadAfter)
	case Crashing, Lost:
		return m.Since
	}

	return time.Time{}
}

func (m Member) broken(now time.Time) bool {
	at := m.givenUp()
	return !at.IsZero() && !now.Before(at)
}
