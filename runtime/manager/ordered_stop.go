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
type orderedStop struct {
	corrID      string
	wanted      lifecycle.State // DeployedStopped or NotDeployed
	mode        stopMode
	currentWave []string   // paths of the current wave, which the next wave waits for
	waves       [][]string // paths of the waves that were not requested yet
	deadline    time.Time  // time at which the next wave is requested even if the current wave has not stopped
}

// stopMode says what happens before an instance is stopped or a machine is terminated.
type stopMode uint8

const (
	stopAbruptly   stopMode = iota // nothing; a machine is terminated immediately
	stopInOrder                    // the software of a machine is stopped first
	stopAfterDrain                 // the importers drop the exports before the software is stopped
)

// waveTimeout is how long the manager waits for the instances of a wave to stop.
const waveTimeout = time.Minute

// beginOrderedStop requests a state for the given instances, wave by wave. An error for one instance does not affect
// the others.
func (m *Manager) beginOrderedStop(a *app, tops []int32, wanted lifecycle.State, mode stopMode) []error {
	stop := orderedStop{corrID: m.corrID, wanted: wanted, mode: mode}
	for _, wave := range a.stopWaves(tops) {
		paths := make([]string, len(wave))
		for k, i := range wave {
			paths[k] = a.nodes[i].path
			a.dropFromOrderedStops(paths[k])
		}
		stop.waves = append(stop.waves, paths)
	}

	errs := m.requestNextWave(a, &stop)

	if len(stop.waves) > 0 {
		a.orderedStops = append(slices.Clip(a.orderedStops), stop)
		m.setOrderedStopTimer()
	}

	m.dirty = true
	return errs
}

// requestNextWave requests the wanted state for the next wave of instances.
func (m *Manager) requestNextWave(a *app, stop *orderedStop) (errs []error) {
	if len(stop.waves) == 0 {
		return nil
	}

	stop.currentWave = stop.waves[0]
	stop.waves = stop.waves[1:]
	stop.deadline = m.now.Add(waveTimeout)

	for _, path := range stop.currentWave {
		i, ok := a.byPath[path]
		switch {
		case !ok:
			// The instance was removed.
		case !a.nodes[i].isMachine:
			m.sendStateRequest(a, i, stop.wanted, stop.mode)
		case a.nodes[i].state != lifecycle.NotDeployed && a.nodes[i].state != lifecycle.Undeploying:
			if err := m.requestMachineState(a, i, stop.wanted, stop.mode); err != nil {
				errs = append(errs, err)
			}
		}
	}

	return errs
}

// continueOrderedStops requests the next wave of each ordered stop whose current wave is down or has timed out.
func (m *Manager) continueOrderedStops(a *app) {
	if len(a.orderedStops) == 0 {
		return
	}

	var remaining []orderedStop
	for _, stop := range a.orderedStops {
		isNextWaveDue := len(stop.waves) > 0 && (a.isWaveDown(&stop) || !m.now.Before(stop.deadline))
		if isNextWaveDue {
			savedCorrID := m.corrID
			m.corrID = stop.corrID
			for _, err := range m.requestNextWave(a, &stop) {
				m.emit(Finished{ID: stop.corrID, App: a.name, Outcome: message.Rejected, Reason: i18n.FromError(err)})
			}
			m.corrID = savedCorrID
			m.dirty = true
		}

		if len(stop.waves) > 0 {
			remaining = append(remaining, stop)
		}
	}

	a.orderedStops = remaining
	m.setOrderedStopTimer()
}

// setOrderedStopTimer sets the timer to the earliest deadline of all ordered stops.
func (m *Manager) setOrderedStopTimer() {
	var first time.Time
	for _, name := range m.appNames() {
		for _, stop := range m.apps[name].orderedStops {
			if first.IsZero() || stop.deadline.Before(first) {
				first = stop.deadline
			}
		}
	}

	if !first.IsZero() {
		m.emit(fsm.Wait{Timer: timerOrderedStop, After: max(0, first.Sub(m.now))})
	}
}

// isWaveDown reports whether all instances of the current wave are down. It does not wait for unreachable agents.
func (a *app) isWaveDown(stop *orderedStop) bool {
	return !slices.ContainsFunc(stop.currentWave, func(path string) bool {
		i, ok := a.byPath[path]
		return ok && a.isGoingDown(i, stop.wanted)
	})
}

// isGoingDown reports whether the manager should still wait for an instance that was asked to stop or undeploy.
func (a *app) isGoingDown(i int32, wanted lifecycle.State) bool {
	n := &a.nodes[i]
	switch {
	case n.state == lifecycle.NotDeployed:
		return false
	case n.isMachine:
		return n.state == lifecycle.Undeploying
	case a.nodes[a.hostOf(i).node].state != lifecycle.DeployedStarted:
		return false
	case wanted == lifecycle.NotDeployed && !isFailureOf(n.failure, lifecycle.Undeploy):
		return true
	}

	return n.state == lifecycle.DeployedStarted || n.state.Transitive()
}

// dropFromOrderedStops removes an instance from the waves of all ordered stops, because another state is now requested
// for it.
func (a *app) dropFromOrderedStops(path string) {
	for k, stop := range a.orderedStops {
		if !slices.ContainsFunc(stop.waves, func(wave []string) bool { return slices.Contains(wave, path) }) {
			continue
		}

		waves := make([][]string, len(stop.waves))
		for w, wave := range stop.waves {
			waves[w] = slices.DeleteFunc(slices.Clone(wave), func(p string) bool { return p == path })
		}

		a.orderedStops = slices.Clone(a.orderedStops)
		a.orderedStops[k].waves = waves
	}
}

// stopWaves groups instances into waves that go down together. An instance is in a later wave than the instances that
// may import from it or from its descendants. Instances that import from each other in a cycle are in the same wave.
// The declared imports are used, because the journal does not contain the actual imports.
func (a *app) stopWaves(tops []int32) [][]int32 {
	rank := make(map[int32]int, len(tops))
	for k, i := range tops {
		rank[i] = k
	}

	// The graph has a vertex for each of the tops, followed by a vertex for each prefix.
	s := sccFinder{uses: make([][]int, len(tops))}
	prefixes := map[string]int{}
	vertexOf := func(prefix string) int {
		k, known := prefixes[prefix]
		if !known {
			k = len(s.uses)
			prefixes[prefix] = k
			s.uses = append(s.uses, nil)
		}
		return k
	}

	for k, i := range tops {
		for _, d := range a.subtreeOf(i) {
			for _, imp := range a.graph.Imports(a.graph.Component(a.nodes[d].decl.Component)) {
				if p := vertexOf(imp.Prefix); !imp.External && !slices.Contains(s.uses[k], p) {
					s.uses[k] = append(s.uses[k], p)
				}
			}

			exported, _ := a.exportedPrefixes(d)
			for _, prefix := range exported {
				if p := vertexOf(prefix); len(s.uses[p]) == 0 || s.uses[p][len(s.uses[p])-1] != k {
					s.uses[p] = append(s.uses[p], k)
				}
			}
		}
	}

	level := s.computeLevels(len(tops))
	waves := make([][]int32, slices.Max(append(level, 0))+1)
	for k, i := range tops {
		waves[level[k]] = append(waves[level[k]], i)
	}

	return slices.DeleteFunc(waves, func(wave []int32) bool { return len(wave) == 0 })
}

// sccFinder finds the strongly connected components of a graph with Tarjan's algorithm.
type sccFinder struct {
	// uses lists the edges of each vertex.
	uses       [][]int
	index, low []int // numbered from 1, in the order of the visits
	group      []int // component of each vertex, numbered from 1; 0 while unknown
	stack      []int
	visits     int
	groups     int
}

// computeLevels returns a level for each of the first count vertices. The level is the length of the longest chain of
// such vertices that use the vertex.
func (s *sccFinder) computeLevels(count int) []int {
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
			if k < count {
				step = 1
			}

			for _, other := range s.uses[k] {
				if to := s.group[other]; to != g {
					level[to] = max(level[to], level[g]+step)
				}
			}
		}
	}

	list := make([]int, count)
	for k := range list {
		list[k] = level[s.group[k]]
	}

	return list
}

// visit searches the graph depth first from vertex k, and assigns a group to each component that it completes.
func (s *sccFinder) visit(k int) {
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
