// Package removal takes a deployment apart.
//
// An Undeployment does that through the manager, with recipes. Remains then finds the rest by its label, also without a
// manager. Volumes come last, and only on request.
package removal

import (
	"sync"

	"github.com/roboconf/workbench/internal/i18n"
	"github.com/roboconf/workbench/runtime/api"
)

func unclean(what i18n.Text) api.Report {
	return api.Report{Text: i18n.Textf("not undeployed cleanly: %s", what), Unclean: what}
}

// Progress receives the reports of a removal.
type Progress func(api.Report)

// Report reports a text.
func (p Progress) Report(text i18n.Text) { p(api.Report{Text: text}) }

// State says how far the removal of a running application is. Its methods may be called from any goroutine.
//
// Invariants: it only goes from running to requested to finished, and each operation is cancelled once.
type State struct {
	requested, finished chan struct{}
	request, finish     sync.Once

	mu         sync.Mutex
	operations []string // ids
}

// NewState returns the state of an application that runs.
func NewState() *State { return &State{requested: make(chan struct{}), finished: make(chan struct{})} }

// Request marks the begin of the removal, which ends updates and rollbacks.
func (s *State) Request() { s.request.Do(func() { close(s.requested) }) }

// Requested is closed by Request.
func (s *State) Requested() <-chan struct{} { return s.requested }

// Finish marks the end of the removal of an application while others stay.
func (s *State) Finish() {
	s.Request()
	s.finish.Do(func() { close(s.finished) })
}

// Finished is closed by Finish.
func (s *State) Finished() <-chan struct{} { return s.finished }

// AddOperation notes an operation that the removal has to cancel.
func (s *State) AddOperation(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	const limit = 1000 // earlier ones have ended long ago
	s.operations = append(s.operations[max(0, len(s.operations)-limit):], id)
}

func (s *State) takeOperations() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.operations
	s.operations = nil
	return all
}
