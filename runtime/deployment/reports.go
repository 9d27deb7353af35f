package deployment

import (
	"cmp"
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/target"
)

// linkReports holds what a platform.Connection has reported about the links of agents. The zero value is ready to use.
type linkReports struct {
	mu       sync.Mutex
	problems map[target.Key]i18n.Text
	arrived  map[target.Key]bool
}

// report records the problem of a machine's link, or clears it if problem is nil. It implements
// platform.Manager.Report.
func (r *linkReports) report(key target.Key, problem error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if problem == nil {
		delete(r.problems, key)
		return
	}

	if r.problems == nil {
		r.problems = map[target.Key]i18n.Text{}
	}

	r.problems[key] = i18n.FromError(problem)
}

// markArrived records that a machine has asked for its settings or for the broker.
func (r *linkReports) markArrived(key target.Key) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.arrived == nil {
		r.arrived = map[target.Key]bool{}
	}

	r.arrived[key] = true
}

// lookup returns the problem that keeps the agent of a machine from connecting, and whether the machine has ever
// reached this process.
func (r *linkReports) lookup(key target.Key) (problem i18n.Text, arrived bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	arrived = r.arrived[key]
	if arrived {
		return r.problems[key], true
	}

	return cmp.Or(r.problems[key], r.problems[target.Key{}]), false
}
