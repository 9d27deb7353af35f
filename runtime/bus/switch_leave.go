package bus

import (
	"errors"

	"github.com/roboconf/workbench/runtime/message"
)

// PublishEverywhere publishes a message through both transports during a switch (MS-90), so that other clients learn of
// the new broker whichever broker they use. They recognise the second copy by its id. Outside of a switch, it works
// like Publish.
func (s *Switch) PublishEverywhere(to message.Target, msg *message.Envelope) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.closed {
		return ErrClosed
	}

	var problem error
	for _, g := range s.transports {
		own := *msg // each transport confirms its own copy
		if err := g.publish(to, &own); err != nil {
			problem = errors.Join(problem, err)
		}
	}

	return problem
}
