package manager

import (
	"slices"
	"time"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/fsm"
	"github.com/roboconf/workbench/runtime/lifecycle"
	"github.com/roboconf/workbench/runtime/message"
)

// descent is an ordered stop or undeployment of several instances. Instances that import come before those that they
// import from. Its slices are never changed in place.
type descent struct {
	corr   string
	wanted lifecycle.State // DeployedStopped or NotDeployed
	pace   pace
	asked  []string   // paths that were requested; the next wave waits for them
	waves  [][]string // paths that are still to be requested
	until  time.Time  // when the next wave is requested even if these did not stop
}

// pace is what precedes the end of an instance.
type pace uint8

const (
	abrupt  pace = iota // nothing: a machine is terminated at once
	ordered             // the software of a machine is stopped
	drained             // before that, the importers drop the exports
)

// waveLimit is how long to wait for the instances of a wave to stop.
const waveLimit = time.Minute

// descend requests a state of instances in order. Errors do not stop the rest.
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

// nextWave requests the state of the next group of instances.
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

// continueDescents requests the next wave of each descent whose last wave is down or exceeded its time.
func (m *Manager) continueDescents(a *app) {
	if len(a.descents) == 0 {
		return
	}

	var left []descent
	for _, d := range a.descents {
		if len(d.waves) > 0 && (a.down(&d) || !m.now.Before(d.until)) {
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

// setDescentTimer sets the timer for the descent that reaches its time limit first.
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

// down reports whether all instances of the last wave are down. It does not wait for unreachable agents.
func (a *app) down(d *descent) bool {
	return !slices.ContainsFunc(d.asked, func(path string) bool {
		i, ok := a.paths[path]
		return ok && a.goingDown(i, d.wanted)
	})
}

// goingDown reports whether to wait for an instance that was asked to go down.
func (a *app) goingDown(i int32, wanted lifecycle.State) bool {
	n := &a.nodes[i]
	switch {
	case n.state == lifecycle.NotDeployed:
		return false
	case n.machine:
		return n.state == lifecycle.Undeploying
	case a.nodes[a.hostOf(i).node].state != lifecycle.DeployedStarted:
		return false
	case wanted == lifecycle.NotDeployed && (n.failure == nil || n.failure.Operation != lifecycle.Undeploy.String()):
		return true
	}

	return n.state == lifecycle.DeployedStarted || n.state.Transitive()
}

// dropFromDescents removes an instance from the waves of all descents, because another state is requested now.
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

// waves groups instances that go down together. An instance comes in a later group than those that may import from it
// or from its descendants. Instances that import from each other in a cycle are in one group. It uses the declared
// imports, not the actual ones, because the journal does not contain these.
func (a *app) waves(tops []int32) [][]int32 {
	rank := make(map[int32]int, len(tops))
	for k, i := range tops {
		rank[i] = k
	}

	s := sorter{uses: make([][]int, len(tops))} // the tops, then a node for each prefix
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

// sorter finds the strongly connected components of a graph with Tarjan's algorithm.
type sorter struct {
	uses       [][]int
	index, low []int // from 1 on, in the order of visits
	group      []int // from 1 on; 0 while unknown
	stack      []int
	visits     int
	groups     int
}

// levels returns for each of the first nodes the length of the longest chain of nodes that use it.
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
	for g := s.groups; g > 0; g-- { // groups are numbered from those that use no other group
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
