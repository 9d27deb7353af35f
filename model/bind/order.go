package bind

import (
	"slices"

	"github.com/roboconf/workbench/model"
)

// Order groups instance paths by the wave in which they can start if nothing fails. never holds the instances that
// cannot start because of missing providers or cycles. Both are sorted.
//
// An instance starts after its parent, and after one exporter of each prefix that it must import (MOD-147). External
// imports count as satisfied, because their exporters are in another application.
func Order(app *model.Application) (waves [][]string, never []string) {
	q := newStartQueue(app.Graph, listInstances(app))
	for len(q.ready) > 0 {
		waves = append(waves, q.startWave())
	}

	for k, o := range q.instances {
		if !q.started[k] {
			never = append(never, o.path)
		}
	}

	slices.Sort(never)
	return waves, never
}

// startQueue computes the start order by counting the conditions that each instance still waits for. Instances are
// identified by their index in the field instances.
type startQueue struct {
	graph     *model.Graph
	instances []instanceInfo
	// unmetConditions holds, for each instance, the number of conditions that are not met yet.
	unmetConditions []int
	started         []bool
	// ready lists the instances whose conditions are all met.
	ready []int
	// waitingByPrefix maps a prefix to the instances that still wait for an exporter of it.
	waitingByPrefix map[string][]int
	children        map[string][]int
}

// newStartQueue returns a queue in which each instance waits for its parent and its mandatory imports. Instances that
// wait for nothing are ready immediately. An instance of an unknown component never becomes ready.
func newStartQueue(g *model.Graph, all []instanceInfo) *startQueue {
	q := &startQueue{
		graph:           g,
		instances:       all,
		unmetConditions: make([]int, len(all)),
		started:         make([]bool, len(all)),
		waitingByPrefix: make(map[string][]int),
		children:        make(map[string][]int),
	}

	for k, o := range all {
		if o.parent != "" {
			q.unmetConditions[k]++
			q.children[o.parent] = append(q.children[o.parent], k)
		}

		for _, need := range o.needs {
			if !need.Optional {
				q.unmetConditions[k]++
				q.waitingByPrefix[need.Prefix] = append(q.waitingByPrefix[need.Prefix], k)
			}
		}

		if !o.componentExists {
			q.unmetConditions[k]++ // its component does not exist, so it cannot start
		}
		if q.unmetConditions[k] == 0 {
			q.ready = append(q.ready, k)
		}
	}

	return q
}

// startWave starts the ready instances and returns their paths. It then marks the conditions that these instances meet.
func (q *startQueue) startWave() (wave []string) {
	now := q.ready
	q.ready = nil
	for _, k := range now {
		q.started[k] = true
		wave = append(wave, q.instances[k].path)
	}

	for _, k := range now {
		q.meetCondition(q.children[q.instances[k].path])
		for _, prefix := range q.instances[k].prefixes {
			q.publish(prefix, q.instances[k].consumers)
		}
	}

	slices.Sort(wave)
	return wave
}

// publish marks a prefix as available to the waiting instances that the list of consumers allows.
func (q *startQueue) publish(prefix string, consumers []string) {
	var served, left []int
	for _, k := range q.waitingByPrefix[prefix] {
		if q.graph.Admits(consumers, q.instances[k].component) {
			served = append(served, k)
		} else {
			left = append(left, k)
		}
	}

	q.waitingByPrefix[prefix] = left
	q.meetCondition(served)
}

// meetCondition marks one condition of each listed instance as met. An instance becomes ready when its last condition
// is met.
func (q *startQueue) meetCondition(list []int) {
	for _, k := range list {
		q.unmetConditions[k]--
		if q.unmetConditions[k] == 0 {
			q.ready = append(q.ready, k)
		}
	}
}
