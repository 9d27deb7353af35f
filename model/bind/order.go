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
	q := newQueue(app.Graph, occurrences(app))
	for len(q.ready) > 0 {
		waves = append(waves, q.start())
	}

	for k, o := range q.all {
		if !q.started[k] {
			never = append(never, o.path)
		}
	}

	slices.Sort(never)
	return waves, never
}

// startQueue computes the start order by counting the conditions that each instance still waits for. Instances are
// identified by their index in the field instances.
type queue struct {
	graph *model.Graph
	all   []occurrence
	// unmetConditions holds, for each instance, the number of conditions that are not met yet.
	missing []int
	started []bool
	// ready lists the instances whose conditions are all met.
	ready []int
	// waitingByPrefix maps a prefix to the instances that still wait for an exporter of it.
	waiting  map[string][]int
	children map[string][]int
}

func newQueue(g *model.Graph, all []occurrence) *queue {
	q := &queue{
		graph:    g,
		all:      all,
		missing:  make([]int, len(all)),
		started:  make([]bool, len(all)),
		waiting:  make(map[string][]int),
		children: make(map[string][]int),
	}

	for k, o := range all {
		if o.parent != "" {
			q.missing[k]++
			q.children[o.parent] = append(q.children[o.parent], k)
		}

		for _, need := range o.needs {
			if !need.Optional {
				q.missing[k]++
				q.waiting[need.Prefix] = append(q.waiting[need.Prefix], k)
			}
		}

		if !o.known {
			q.missing[k]++ // its component does not exist, so it cannot start
		}
		if q.missing[k] == 0 {
			q.ready = append(q.ready, k)
		}
	}

	return q
}

// startWave starts the ready instances and returns their paths. It then marks the conditions that these instances meet.
func (q *queue) start() (wave []string) {
	now := q.ready
	q.ready = nil
	for _, k := range now {
		q.started[k] = true
		wave = append(wave, q.all[k].path)
	}

	for _, k := range now {
		q.release(q.children[q.all[k].path])
		for _, prefix := range q.all[k].prefixes {
			q.publish(prefix, q.all[k].consumers)
		}
	}

	slices.Sort(wave)
	return wave
}

// publish marks a prefix as available to the waiting instances that the list of consumers allows.
func (q *queue) publish(prefix string, consumers []string) {
	var served, left []int
	for _, k := range q.waiting[prefix] {
		if q.graph.Admits(consumers, q.all[k].component) {
			served = append(served, k)
		} else {
			left = append(left, k)
		}
	}

	q.waiting[prefix] = left
	q.release(served)
}

// meetCondition marks one condition of each listed instance as met. An instance becomes ready when its last condition
// is met.
func (q *queue) release(list []int) {
	for _, k := range list {
		q.missing[k]--
		if q.missing[k] == 0 {
			q.ready = append(q.ready, k)
		}
	}
}
