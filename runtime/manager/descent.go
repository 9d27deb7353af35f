package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// orderedStop stops or undeploys several instances in waves. Importers go down before the instances that they import
// from. Its slices are never modified in place.
type descent struct {
	corr   string
	wanted lifecycle.State // DeployedStopped or NotDeployed
	pace   pace
	asked  []string   // paths of the current wave, which the next wave waits for
	waves  [][]string // paths of the waves that were not requested yet
	until  time.Time  // time at which the next wave is requested even if the current wave has not stopped
}

// stopMode says what happens before an instance is stopped or a machine is terminated.
type pace uint8

const (
	abrupt  pace = iota // nothing; a machine is terminated immediately
	ordered             // the software of a machine is stopped first
	drained             // the importers drop the exports before the software is stopped
)

// waveTimeout is how long the manager waits for the instances of a wave to stop.
const waveLimit = time.Minute

// beginOrderedStop requests a state for the given instances, wave by wave. An error for one instance does not affect
// the others.
func (m *Manager) descend(a *app, tops []int32, wanted lifecycle.State, how pace) []error {
	d := descent{corr: m.corr, wanted: wanted, pace: how}
	for _, wave := range a.waves(tops) {
		paths := make([]string, len(wave))
		for k, i := range wave {
			paths[k] = a.nodes[i].path
			a.dropFromDescents(paths[k])
		}
		d.waves = append(d.waves, paths)
	}

	errs := m.nextWave(a, &d)

	if len(d.waves) > 0 {
		a.descents = append(slices.Clip(a.descents), d)
		m.setDescentTimer()
	}

	m.dirty = true
	return errs
}

// requestNextWave requests the wanted state for the next wave of instances.
func (m *Manager) nextWave(a *app, d *descent) (errs []error) {
	if len(d.waves) == 0 {
		return nil
	}

	d.asked = d.waves[0]
	d.waves = d.waves[1:]
	d.until = m.now.Add(waveLimit)

	for _, path := range d.asked {
		i, ok := a.paths[path]
		switch {
		// the instance was removed
		case !ok:
		case !a.nodes[i].machine:
			m.sendWanted(a, i, d.wanted, d.pace)
		case a.nodes[i].state != lifecycle.NotDeployed && a.nodes[i].state != lifecycle.Undeploying:
			if err := m.requestMachine(a, i, d.wanted, d.pace); err != nil {
				errs = append(errs, err)
			}
		}
	}

	return errs
}

// continueOrderedStops requests the next wave of each ordered stop whose current wave is down or has timed out.
func (m *Manager) continueDescents(a *app) {
	if len(a.descents) == 0 {
		return
	}

	var left []descent
	for _, d := range a.descents {
		isNextWaveDue := len(d.waves) > 0 && (a.down(&d) || !m.now.Before(d.until))
		if isNextWaveDue {
			before := m.corr
			m.corr = d.corr
			for _, err := range m.nextWave(a, &d) {
				m.do(Finished{ID: d.corr, App: a.name, Outcome: message.Rejected, Reason: i18n.FromError(err)})
			}
			m.corr = before
			m.dirty = true
		}

		if len(d.waves) > 0 {
			left = append(left, d)
		}
	}

	a.descents = left
	m.setDescentTimer()
}

// setOrderedStopTimer sets the timer to the earliest deadline of all ordered stops.
func (m *Manager) setDescentTimer() {
	var first time.Time
	for _, name := range m.names() {
		for _, d := range m.apps[name].descents {
			if first.IsZero() || d.until.Before(first) {
				first = d.until
			}
		}
	}

	if !first.IsZero() {
		m.do(fsm.Wait{Timer: timerDescent, After: max(0, first.Sub(m.now))})
	}
}

// isWaveDown reports whether all instances of the current wave are down. It does not wait for unreachable agents.
func (a *app) down(d *descent) bool {
	return !slices.ContainsFunc(d.asked, func(path string) bool {
		i, ok := a.paths[path]
		return ok && a.goingDown(i, d.wanted)
	})
}

// isGoingDown reports whether the manager should still wait for an instance that was asked to stop or undeploy.
func (a *app) goingDown(i int32, wanted lifecycle.State) bool {
	n := &a.nodes[i]
	switch {
	case n.state == lifecycle.NotDeployed:
		return false
	case n.machine:
		return n.state == lifecycle.Undeploying
	case a.nodes[a.hostOf(i).node].state != lifecycle.DeployedStarted:
		return false
	case wanted == lifecycle.NotDeployed && !failedAt(n.failure, lifecycle.Undeploy):
		return true
	}

	return n.state == lifecycle.DeployedStarted || n.state.Transitive()
}

// dropFromOrderedStops removes an instance from the waves of all ordered stops, because another state is now requested
// for it.
func (a *app) dropFromDescents(path string) {
	for k, d := range a.descents {
		if !slices.ContainsFunc(d.waves, func(wave []string) bool { return slices.Contains(wave, path) }) {
			continue
		}

		waves := make([][]string, len(d.waves))
		for w, wave := range d.waves {
			waves[w] = slices.DeleteFunc(slices.Clone(wave), func(p string) bool { return p == path })
		}

		a.descents = slices.Clone(a.descents)
		a.descents[k].waves = waves
	}
}

// stopWaves groups instances into waves that go down together. An instance is in a later wave than the instances that
// may import from it or from its descendants. Instances that import from each other in a cycle are in the same wave.
// The declared imports are used, because the journal does not contain the actual imports.
func (a *app) waves(tops []int32) [][]int32 {
	rank := make(map[int32]int, len(tops))
	for k, i := range tops {
		rank[i] = k
	}

	// The graph has a vertex for each of the tops, followed by a vertex for each prefix.
	s := sorter{uses: make([][]int, len(tops))}
	prefixes := map[string]int{}
	node := func(prefix string) int {
		k, known := prefixes[prefix]
		if !known {
			k = len(s.uses)
			prefixes[prefix] = k
			s.uses = append(s.uses, nil)
		}
		return k
	}

	for k, i := range tops {
		for _, d := range a.below(i) {
			for _, imp := range a.graph.Imports(a.graph.Component(a.nodes[d].decl.Component)) {
				if p := node(imp.Prefix); !imp.External && !slices.Contains(s.uses[k], p) {
					s.uses[k] = append(s.uses[k], p)
				}
			}

			exported, _ := a.prefixes(d)
			for _, prefix := range exported {
				if p := node(prefix); len(s.uses[p]) == 0 || s.uses[p][len(s.uses[p])-1] != k {
					s.uses[p] = append(s.uses[p], k)
				}
			}
		}
	}

	level := s.levels(len(tops))
	waves := make([][]int32, slices.Max(append(level, 0))+1)
	for k, i := range tops {
		waves[level[k]] = append(waves[level[k]], i)
	}

	return slices.DeleteFunc(waves, func(wave []int32) bool { return len(wave) == 0 })
}

// sccFinder finds the strongly connected components of a graph with Tarjan's algorithm.
type sorter struct {
	// edges by vertex
	uses       [][]int
	index, low []int // numbered from 1, in the order of the visits
	group      []int // component of each vertex, numbered from 1; 0 while unknown
	stack      []int
	visits     int
	groups     int
}

// computeLevels returns a level for each of the first count vertices. The level is the length of the longest chain of
// such vertices that use the vertex.
func (s *sorter) levels(first int) []int {
	n := len(s.uses)
	s.index = make([]int, n)
	s.low = make([]int, n)
	s.group = make([]int, n)

	for k := range n {
		if s.index[k] == 0 {
			s.visit(k)
		}
	}

	members := make([][]int, s.groups+1)
	for k, g := range s.group {
		members[g] = append(members[g], k)
	}

	level := make([]int, s.groups+1)
	for g := s.groups; g > 0; g-- { // the groups that use no other group have the lowest numbers
		for _, k := range members[g] {
			step := 0
			if k < first {
				step = 1
			}

			for _, other := range s.uses[k] {
				if to := s.group[other]; to != g {
					level[to] = max(level[to], level[g]+step)
				}
			}
		}
	}

	list := make([]int, first)
	for k := range list {
		list[k] = level[s.group[k]]
	}

	return list
}

// visit searches the graph depth first from vertex k, and assigns a group to each component that it completes.
func (s *sorter) visit(k int) {
	s.visits++
	s.index[k] = s.visits
	s.low[k] = s.visits
	s.stack = append(s.stack, k)
	for _, other := range s.uses[k] {
		if s.index[other] == 0 {
			s.visit(other)
			s.low[k] = min(s.low[k], s.low[other])
		} else if s.group[other] == 0 {
			s.low[k] = min(s.low[k], s.index[other])
		}
	}

	if s.low[k] != s.index[k] {
		return
	}

	s.groups++
	for {
		last := s.stack[len(s.stack)-1]
		s.stack = s.stack[:len(s.stack)-1]
		s.group[last] = s.groups
		if last == k {
			return
		}
	}
}
