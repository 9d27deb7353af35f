// Package removal removes a deployment.
//
// An Undeployment does that through the manager, and runs the recipes. Remains then finds the rest by its label, even
// without a manager. Volumes are removed last, and only on request.
package removal

import (
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

// uncleanReport says that a service did not shut down cleanly. Programs get the path of the instance instead.
func uncleanReport(service, path string, reason i18n.Text) api.Report {
	return api.Report{
		Text:    i18n.Textf("%s did not shut down cleanly: %s", service, reason),
		Unclean: i18n.Textf("%s: %s", path, reason),
	}
}

// Progress receives the reports of a removal.
type Progress func(api.Report)

// Report sends a progress message.
func (p Progress) Report(text i18n.Text) { p(api.Report{Text: text}) }

// State tracks the removal of a running application. Its methods may be called from any goroutine.
//
// Invariants: it only goes from running to requested to finished, and each operation is cancelled once.
type State struct {
	requested, finished     chan struct{}
	requestOnce, finishOnce sync.Once

	mu         sync.Mutex
	operations []string // the ids of the operations to cancel
}

// NewState returns the state of an application whose removal has not been requested.
func NewState() *State { return &State{requested: make(chan struct{}), finished: make(chan struct{})} }

// Request marks the start of the removal, which cancels updates and rollbacks.
func (s *State) Request() { s.requestOnce.Do(func() { close(s.requested) }) }

// Requested returns a channel that Request closes.
func (s *State) Requested() <-chan struct{} { return s.requested }

// Finish marks the end of the removal of an application whose deployment stays.
func (s *State) Finish() {
	s.Request()
	s.finishOnce.Do(func() { close(s.finished) })
}

// Finished returns a channel that Finish closes.
func (s *State) Finished() <-chan struct{} { return s.finished }

// AddOperation records an operation that the removal has to cancel.
func (s *State) AddOperation(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	const limit = 1000 // Earlier operations have finished long ago.
	s.operations = append(s.operations[max(0, len(s.operations)-limit):], id)
}

func (s *State) takeOperations() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.operations
	s.operations = nil
	return all
}
